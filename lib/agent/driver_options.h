/// What the driver's agents need to know: plain values, no parsing, no origin. The driver's settings land
/// here (drivers/driver_runtime/driver_settings.h), and what a member holds by itself is the setting's
/// default.
/// threads: immutable once the driver is built.  source: Aeron driver context defaults; where ours differ the
/// table of settings says why.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/crowd.h"
#include "config/channel_params.h"
#include "fulmar/time.h"
#include "layout/cnc.h"
#include "layout/history.h"
#include "layout/loss_report.h"

namespace fulmar::agent {

/// UDP ports, both ends included; none while `high` is 0.
struct PortRange {
    std::uint16_t low = 0;
    std::uint16_t high = 0;

    bool operator==(const PortRange&) const = default;
    [[nodiscard]] bool empty() const { return high == 0; }
    [[nodiscard]] std::uint32_t size() const { return std::uint32_t{high} - low + 1; }
};

struct DriverOptions {
    std::string dir;      ///< where cnc.dat lives
    std::string log_dir;  ///< parent of publications/ and images/; empty: dir
    bool dir_delete_on_start = false;
    bool dir_delete_on_shutdown = false;
    std::int64_t pid = 0;
    std::string version;  ///< shown by the error counter and the version counter
    std::int32_t version_number = 0;
    std::string threading = "INVOKER";  ///< Aeron's name of the mode, shown by the counters of duty cycles

    layout::CncLengths cnc_lengths;
    std::int32_t page_size = layout::kCncPageSizeDefault;  ///< of cnc.dat
    std::int32_t log_page_size = 4096;                     ///< of logs; 2 MiB on hugetlbfs
    std::int32_t loss_report_length = static_cast<std::int32_t>(layout::kLossReportLengthDefault);
    std::int32_t history_length = static_cast<std::int32_t>(layout::kHistoryLengthDefault);

    std::int32_t term_length = 16 * 1024 * 1024;
    std::int32_t ipc_term_length = 64 * 1024 * 1024;
    bool sparse_terms = false;
    bool check_storage = true;
    std::int32_t mtu = 1408;
    std::int32_t ipc_mtu = 1408;
    std::int32_t publication_window = 0;      ///< 0: half a term
    std::int32_t ipc_publication_window = 0;  ///< 0: half a term
    std::int32_t initial_window = 0;          ///< 0: by port, see images.cc
    /// Unless it is kDefault, it replaces each channel's `cc`.
    config::CongestionControlKind congestion_control = config::CongestionControlKind::kDefault;
    std::int32_t so_sndbuf = 0;
    static constexpr std::int32_t kRcvbufUsual = 128 * 1024;
    std::int32_t so_rcvbuf = kRcvbufUsual;
    std::int32_t multicast_ttl = 0;  ///< 0: as the system has it
    std::int32_t socket_tos = 0;
    bool connect_sockets = true;
    PortRange sender_ports;             ///< for control addresses without a port; none: the system chooses
    PortRange receiver_ports;           ///< likewise for endpoints
    std::int32_t retransmits_max = 64;  ///< ranges of one publication under way at once
    std::int32_t packets_per_send = 0;  ///< 0: by the port and the MTU
    CrowdOptions crowd;
    std::int32_t send_to_status_poll_ratio = 6;  ///< cycles that send, per look for status messages
    std::int32_t resource_free_limit = 1;        ///< logs deleted at a time
    std::int32_t stream_session_limit = 0x7FFFFFFF;
    std::int32_t reserved_session_low = -1;
    std::int32_t reserved_session_high = 1000;
    std::int64_t low_storage_warning = 160 * 1024 * 1024;

    bool reliable = true;
    bool rejoin = true;
    bool tether = true;
    bool spies_simulate_connection = false;
    bool strict_uri = false;
    bool allow_terminate = false;
    bool allows_raw = false;  ///< raw publications; with sealed links required, raw subscriptions too

    // Of a driver with sealed links:
    std::string
        link_peer{};  ///< the port::PeerRule of channels without `peer=`; empty: a reader only receives
    bool allows_plain_channels = false;  ///< with `ats=false`

    /// Of publications to several receivers, where the channel does not say.
    config::FlowControlKind group_flow_control = config::FlowControlKind::kMax;
    std::int64_t flow_control_group_tag = -1;  ///< whom `tagged` waits for
    std::int32_t flow_control_group_min_size = 0;
    std::optional<std::int64_t> receiver_group_tag;  ///< what our receivers say of themselves
    std::optional<bool> receiver_group;              ///< nothing: by the sender's address and flags

    Duration client_liveness_timeout = seconds(10);
    Duration image_liveness_timeout = seconds(10);
    Duration publication_linger_timeout = seconds(5);
    Duration publication_unblock_timeout = seconds(15);
    Duration publication_connection_timeout = seconds(5);
    Duration flow_control_receiver_timeout = seconds(5);
    Duration reresolution_check_interval = seconds(1);  ///< of names whose peer is silent
    Duration status_message_timeout = milliseconds(200);
    Duration setup_interval = milliseconds(100);
    Duration heartbeat_interval = milliseconds(100);
    Duration nak_delay = microseconds(1);
    Duration nak_retry = microseconds(100);
    Duration nak_group_backoff = milliseconds(10);
    std::int64_t nak_group_size = 10;
    Duration retransmit_delay;
    Duration retransmit_linger = microseconds(500);
    Duration untethered_window_limit_timeout = seconds(5);
    std::optional<Duration> untethered_linger_timeout;  ///< nothing: the window limit's
    Duration untethered_resting_timeout = seconds(10);
    Duration timer_interval = seconds(1);
    Duration driver_timeout = seconds(10);
    Duration counter_reuse_timeout = seconds(1);
    Duration conductor_cycle_threshold = milliseconds(100);
    Duration sender_cycle_threshold = milliseconds(100);
    Duration receiver_cycle_threshold = milliseconds(100);
    Duration name_resolver_threshold = seconds(5);
    /// Our own process was not running for longer than this: deadlines that others keep are re-based.
    Duration stall_threshold = seconds(1);

    bool operator==(const DriverOptions&) const = default;
};

}  // namespace fulmar::agent
