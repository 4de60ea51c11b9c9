// The table of the driver's settings. source: names and, unless a row says otherwise, defaults of Aeron's
// driver.
#include <array>

#include "config/protocol_limits.h"
#include "config/type_of_service.h"
#include "drivers/driver_runtime/driver_settings.h"
#include "drivers/memory_map/user_path.h"

namespace fulmar::drivers {
namespace {

using config::Bytes;
using config::CongestionControlKind;
using config::Count;
using config::FlowControlKind;
using config::Maybe;
using config::SettingTable;
using config::Switch;
using config::Text;
using config::ThreadingMode;
using config::Time;
using config::Word;
using config::Words;
using Shape = config::LengthShape;

constexpr std::int64_t kKib = 1024;
constexpr std::int64_t kMib = 1024 * kKib;
/// Ten years: who means for ever can say so, and no sum of such times leaves 63 bits of nanoseconds.
constexpr Duration kVeryLong = seconds(3650LL * 24 * 3600);

constexpr Bytes kTerm{config::kTermLengthMin, config::kTermLengthMax, Shape::kPowerOfTwo};
constexpr Bytes kMtu{config::kMtuMin, config::kMtuMax, Shape::kMultipleOf32};
constexpr Bytes kWindow{0, config::kTermLengthMax / 2};
constexpr Bytes kSharedBuffer{kMib, 256 * kMib, Shape::kPowerOfTwo};
constexpr Count kCpu{-1, 4095};
constexpr Count kSessionId{INT32_MIN, INT32_MAX};
constexpr Time kTimeout{milliseconds(1), kVeryLong};
constexpr Time kTimeoutOrNone{{}, kVeryLong};
constexpr Time kThreshold{{}, config::kTimeMax};

constexpr std::array kThreadingWords{Word<ThreadingMode>{"auto", ThreadingMode::kAuto},
    Word<ThreadingMode>{"dedicated", ThreadingMode::kDedicated},
    Word<ThreadingMode>{"shared-network", ThreadingMode::kSharedNetwork},
    Word<ThreadingMode>{"shared", ThreadingMode::kShared},
    Word<ThreadingMode>{"invoker", ThreadingMode::kInvoker},
    Word<ThreadingMode>{"inline", ThreadingMode::kInvoker}};

constexpr std::array kValidatorWords{Word<bool>{"allow", true}, Word<bool>{"deny", false},
    Word<bool>{"io.aeron.driver.DefaultAllowTerminationValidator", true},
    Word<bool>{"io.aeron.driver.DefaultDenyTerminationValidator", false}};

constexpr std::array kFlowControlWords{Word<FlowControlKind>{"max", FlowControlKind::kMax},
    Word<FlowControlKind>{"min", FlowControlKind::kMin},
    Word<FlowControlKind>{"tagged", FlowControlKind::kTagged},
    Word<FlowControlKind>{"multicast_max", FlowControlKind::kMax},
    Word<FlowControlKind>{"multicast_min", FlowControlKind::kMin},
    Word<FlowControlKind>{"multicast_tagged", FlowControlKind::kTagged},
    Word<FlowControlKind>{"aeron_max_multicast_flow_control_strategy_supplier", FlowControlKind::kMax},
    Word<FlowControlKind>{"aeron_min_flow_control_strategy_supplier", FlowControlKind::kMin},
    Word<FlowControlKind>{"aeron_tagged_flow_control_strategy_supplier", FlowControlKind::kTagged},
    Word<FlowControlKind>{"io.aeron.driver.DefaultMulticastFlowControlSupplier", FlowControlKind::kMax},
    Word<FlowControlKind>{"io.aeron.driver.MaxMulticastFlowControlSupplier", FlowControlKind::kMax},
    Word<FlowControlKind>{"io.aeron.driver.MinMulticastFlowControlSupplier", FlowControlKind::kMin},
    Word<FlowControlKind>{"io.aeron.driver.TaggedMulticastFlowControlSupplier", FlowControlKind::kTagged}};

constexpr std::array kCongestionWords{Word<CongestionControlKind>{"default", CongestionControlKind::kDefault},
    Word<CongestionControlKind>{"static", CongestionControlKind::kStatic},
    Word<CongestionControlKind>{"cubic", CongestionControlKind::kCubic},
    Word<CongestionControlKind>{
        "aeron_congestion_control_default_strategy_supplier", CongestionControlKind::kDefault},
    Word<CongestionControlKind>{
        "aeron_static_window_congestion_control_strategy_supplier", CongestionControlKind::kStatic},
    Word<CongestionControlKind>{
        "aeron_cubic_congestion_control_strategy_supplier", CongestionControlKind::kCubic},
    Word<CongestionControlKind>{
        "io.aeron.driver.DefaultCongestionControlSupplier", CongestionControlKind::kDefault},
    Word<CongestionControlKind>{
        "io.aeron.driver.ext.CubicCongestionControlSupplier", CongestionControlKind::kCubic}};

using Hugepages = pmd_glue::EalOptions::Hugepages;
constexpr std::array kHugepageWords{Word<Hugepages>{"auto", Hugepages::kAuto},
    Word<Hugepages>{"on", Hugepages::kOn}, Word<Hugepages>{"off", Hugepages::kOff}};

constexpr std::array kResolverWords{
    Word<bool>{"default", false}, Word<bool>{"driver", false}, Word<bool>{"csv-table", true}};

/// `20000 20100` as Aeron has it, or `20000-20100`.
struct Ports {
    [[nodiscard]] Result<agent::PortRange> parse(std::string_view text) const {
        if (text == kNone) {
            return agent::PortRange();
        }
        const std::size_t separator = text.find_first_of(" -");
        const auto port = [](std::string_view digits) {
            return config::parse_int32(config::trimmed(digits)).value_or(-1);
        };
        const std::int32_t low = port(text.substr(0, separator));
        const std::int32_t high = separator == std::string_view::npos ? -1 : port(text.substr(separator + 1));
        if (low < 0 || high > UINT16_MAX || low > high || (low == 0 && high != 0)) {
            return fail(ErrorCode::kGeneric, "must be two ports such as 20000-20100, or none");
        }
        return agent::PortRange{static_cast<std::uint16_t>(low), static_cast<std::uint16_t>(high)};
    }
    [[nodiscard]] std::string show(const agent::PortRange& ports) const {
        return ports.empty() ? std::string(kNone)
                             : std::to_string(ports.low) + "-" + std::to_string(ports.high);
    }
    [[nodiscard]] std::string limits() const { return {}; }

    static constexpr std::string_view kNone = "none";
};

void add_directory(SettingTable& table, DriverSettings& s) {
    table
        .add({"dir", "aeron.dir"}, s.dir, UserPath{},
            "Directory shared with clients; it is recreated at each start.")
        .defaults_to("/dev/shm/aeron-<user>");
    table.add({"log-dir"}, s.log_dir, UserPath{},
        "Directory for the logs, such as a hugetlbfs mount. Empty: below dir.");
    table.add({"dir-warn-if-exists", "aeron.dir.warn.if.exists"}, s.dir_warn_if_exists, Switch{},
        "Warn if dir exists at start.");
    table.add({"dir-delete-on-start", "aeron.dir.delete.on.start"}, s.dir_delete_on_start, Switch{},
        "Remove everything in dir at start, not only what a dead driver left there.");
    table.add({"dir-delete-on-shutdown", "aeron.dir.delete.on.shutdown"}, s.dir_delete_on_shutdown, Switch{},
        "Remove dir at the end.");
}

void add_ports(SettingTable& table, DriverSettings& s) {
    table.add_list({"port"}, s.ports,
        "A network port to send and receive on; may be repeated: "
        "DEVICE[,ip=CIDR][,gw=IP][,vlan=N][,mtu=N][,queues=N][,csum=MODE][,timestamps=off][,probe=off][,capture=FILE][,fault=SPEC]. "
        "With queues=2 sender and receiver have a queue each. DEVICE is udp (kernel sockets), pci:ADDRESS, "
        "pci:[ADDRESS,DRIVER_ARGUMENTS], af_packet:INTERFACE, af_xdp:INTERFACE, memif:server:/PATH, "
        "memif:client:/PATH, tap:NAME, ring:NAME, null:, vdev:[RAW] or bond:[DEVICE,DEVICE]. A bond also "
        "takes mode=active-backup or mode=lacp, and with that lacp-timeout=short or long.");
    table.add({"eal"}, s.eal, Text{}, "Arguments passed unchanged to DPDK's EAL.");
    table.add({"hugepages"}, s.hugepages, Words<Hugepages>{kHugepageWords},
        "Put the buffers of DPDK devices in hugepages: on, off, or auto (if enough are free). Unless this "
        "is off, logs that are not sparse get transparent hugepages.");
    table.add_switch(
        {"strict-uri"}, s.strict_uri, "Refuse channels with unknown keys instead of only counting them.");
    table.add_switch({"allow-raw"}, s.allows_raw,
        "Let clients publish on raw channels, which send plain UDP to any address without a handshake. With "
        "secure=require, raw subscriptions need it too. Leave it off for a driver that serves Aeron's own archive or cluster.");
}

void add_links(SettingTable& table, DriverSettings& s) {
    using layout::LinkMode;
    static constexpr std::array kModeWords{Word<LinkMode>{"accept", LinkMode::kAccept},
        Word<LinkMode>{"send", LinkMode::kSend}, Word<LinkMode>{"require", LinkMode::kRequire}};
    table.add({"secure-dir"}, s.secure_dir, ProtectingPath{"it seals no link"},
        "Folder with key.pem, certificate.pem, authority.pem and roles. With it, all links are authenticated "
        "and encrypted. Changed files take effect within a second.");
    table
        .add({"secure"}, s.link_mode, Maybe<Words<LinkMode>>{{kModeWords}, "auto"},
            "With secure-dir: require refuses plain packets. A running deployment gets there by accept, which "
            "only answers sealed, and then send, which still takes plain packets.")
        .defaults_to("require");
    table
        .add({"secure-peer"}, s.link_peer, Text{},
            "With secure-dir: the role or name that the other end of a channel without peer= must have. Every role "
            "but a tenant counts as a reader.")
        .defaults_to("reader for publications, and !reader for subscriptions");
    table.add_switch({"secure-plain-channels"}, s.allows_plain_channels,
        "With secure-dir: let channels with ats=false, such as multicast, go in the clear.");
    table.add({"secure-key-lifetime"}, s.key_lifetime, Time{milliseconds(10), seconds(24 * 3600)},
        "With secure-dir: a link gets new keys after this time.");
    static constexpr std::array kCipherWords{
        Word<CipherWish>{"auto", CipherWish::kAuto}, Word<CipherWish>{"openssl", CipherWish::kOpenssl}};
    table.add({"secure-cipher"}, s.cipher, Words<CipherWish>{kCipherWords},
        "With secure-dir: auto seals with intel-ipsec-mb where that is installed, and openssl never does. Both "
        "write the same bytes.");
}

/// Settings of Aeron's DPDK driver, whose launchers start ours as well.
void add_bypass(SettingTable& table, DriverSettings& s) {
    table.add({"dpdk-address", "aeron.dpdk.local.ipv4.address"}, s.bypass.address, Text{},
        "Address, such as 10.0.0.1/24, of a device that is bound for DPDK; this makes a port without "
        "naming its PCI address. Empty: use --port.");
    table.add({"dpdk-gateway", "aeron.dpdk.gateway.ipv4.address"}, s.bypass.gateway, Text{},
        "With dpdk-address: the gateway to other networks.");
    table.add({"dpdk-port-id", "aeron.dpdk.port.id"}, s.bypass.device, Count{0, 1023},
        "With dpdk-address: which of the devices that are bound for DPDK, by PCI address.");
    table.add({"dpdk-mtu", "aeron.dpdk.mtu"}, s.bypass.mtu, Count{0, 65'535},
        "With dpdk-address: longest IP packet; 0: the device's MTU.");
    table.add({"user", "aeron.dpdk.user"}, s.identity.user, Text{},
        "User that the process switches to after its ports are open. Empty: no switch.");
    table.add({"group", "aeron.dpdk.group"}, s.identity.group, Text{},
        "Group that the process switches to; only its members may then attach. Empty: the user's own "
        "group.");
}

void add_port_ranges(SettingTable& table, DriverSettings& s) {
    table
        .add({"receiver-port-range", "aeron.receiver.wildcard.port.range"}, s.receiver_ports, Ports{},
            "Ports for endpoints with port 0, such as 20000-20100; none: the system chooses.")
        .takes_what_it_knows();
    table
        .add({"sender-port-range", "aeron.sender.wildcard.port.range"}, s.sender_ports, Ports{},
            "The same range for a publication's control address.")
        .takes_what_it_knows();
}

void add_threads(SettingTable& table, DriverSettings& s) {
    table.add({"threading", "aeron.threading.mode"}, s.threading_mode, Words<ThreadingMode>{kThreadingWords},
        "dedicated, shared-network, shared, invoker, or auto: dedicated if there are spare cores, else "
        "shared.");
    table.add({"cpus"}, s.cpus, Text{},
        "Cores for the agents in the order conductor, sender, receiver, such as 2,4-6. Empty: by topology. "
        "With an inline driver, the first one pins the thread that polls, and auto chooses it.");
    table.add({"conductor-cpu-affinity", "aeron.conductor.cpu.affinity"}, s.conductor_cpu, kCpu,
        "Core of the conductor, and of the only thread in shared mode; -1 for none.");
    table.add({"sender-cpu-affinity", "aeron.sender.cpu.affinity"}, s.sender_cpu, kCpu,
        "Core of the sender, and of the thread that sends and receives in shared-network mode; -1 for none.");
    table.add({"receiver-cpu-affinity", "aeron.receiver.cpu.affinity"}, s.receiver_cpu, kCpu,
        "Core of the receiver; -1 for none.");
    const auto idle = config::driver_idle_words();
    table.add({"conductor-idle-strategy", "aeron.conductor.idle.strategy"}, s.conductor_idle, idle,
        "auto, wake, backoff, yield, spin, noop or sleep. auto: spin on a core of its own, "
        "and wake where no thread spins.");
    table.add({"sender-idle-strategy", "aeron.sender.idle.strategy"}, s.sender_idle, idle,
        "As conductor-idle-strategy.");
    table.add({"receiver-idle-strategy", "aeron.receiver.idle.strategy"}, s.receiver_idle, idle,
        "As conductor-idle-strategy.");
    table.add({"shared-network-idle-strategy", "aeron.sharednetwork.idle.strategy"}, s.shared_network_idle,
        idle, "Idle strategy of the thread that sends and receives in shared-network mode.");
    table.add({"shared-idle-strategy", "aeron.shared.idle.strategy"}, s.shared_idle, idle,
        "Idle strategy of the only thread in shared mode.");
}

void add_lengths(SettingTable& table, DriverSettings& s) {
    table.add({"term-buffer-length", "aeron.term.buffer.length"}, s.term_length, kTerm,
        "Term length of a network publication.");
    table.add({"ipc-term-buffer-length", "aeron.ipc.term.buffer.length"}, s.ipc_term_length, kTerm,
        "Term length of an IPC publication.");
    table.add({"file-page-size", "aeron.file.page.size"}, s.page_size,
        Bytes{4 * kKib, 1024 * kMib, Shape::kPowerOfTwo}, "Lengths of shared files are multiples of this.");
    table.add({"mtu-length", "aeron.mtu.length"}, s.mtu, kMtu,
        "Largest datagram of a publication, without IP and UDP headers.");
    table.add(
        {"ipc-mtu-length", "aeron.ipc.mtu.length"}, s.ipc_mtu, kMtu, "Largest frame of an IPC publication.");
    table.add({"publication-term-window-length", "aeron.publication.term.window.length"},
        s.publication_window, kWindow, "How far producers may run ahead of the sender; 0: half a term.");
    table.add({"ipc-publication-term-window-length", "aeron.ipc.publication.term.window.length"},
        s.ipc_publication_window, kWindow,
        "How far producers may run ahead of IPC subscribers; 0: half a term.");
    table.add({"initial-window-length", "aeron.rcv.initial.window.length"}, s.initial_window, kWindow,
        "Receive window; 0: 128k on udp and 2m elsewhere, and more on a long or fast path; at most half a term.");
    table.add({"so-rcvbuf", "aeron.socket.so_rcvbuf"}, s.so_rcvbuf, Bytes{},
        "Receive buffer of a kernel socket; 128k: up to 4m for subscriptions; 0: the system's default.");
    table.add({"so-sndbuf", "aeron.socket.so_sndbuf"}, s.so_sndbuf, Bytes{},
        "Send buffer of a kernel socket; 0: the system's default.");
    table.add({"multicast-ttl", "aeron.socket.multicast.ttl"}, s.multicast_ttl, Count{0, 255},
        "Time to live of multicast; 0: the system's default.");
    table.add({"socket-tos"}, s.socket_tos, config::TypeOfService{},
        "Type-of-service byte of all packets, which is four times the DSCP: 184 is EF.");
    table.add({"term-buffer-sparse-file", "aeron.term.buffer.sparse.file"}, s.sparse_terms, Switch{},
        "A log allocates its memory on first write (true) or when it is created (false). If true, writers "
        "wait while memory is short.");
    table.add({"perform-storage-checks", "aeron.perform.storage.checks"}, s.check_storage, Switch{},
        "Refuse a log for which there is no space.");
    table.add({"low-storage-warning-threshold", "aeron.low.file.store.warning.threshold"},
        s.low_storage_warning, Bytes{0, INT64_MAX}, "Free space below which a warning is recorded.");
}

void add_shared_buffers(SettingTable& table, DriverSettings& s) {
    table.add({"conductor-buffer-length", "aeron.conductor.buffer.length"}, s.cnc_lengths.to_driver,
        Bytes{64 * kKib + layout::kRingTrailerLength, 256 * kMib + layout::kRingTrailerLength,
            Shape::kPowerOfTwoPlusRingTrailer},
        "Length of the ring of commands from clients, trailer included.");
    table.add({"clients-buffer-length", "aeron.clients.buffer.length"}, s.cnc_lengths.to_clients,
        Bytes{64 * kKib + layout::kBroadcastTrailerLength, 256 * kMib + layout::kBroadcastTrailerLength,
            Shape::kPowerOfTwoPlusBroadcastTrailer},
        "Length of the broadcast of events to clients, trailer included.");
    table.add({"counters-buffer-length", "aeron.counters.buffer.length"}, s.cnc_lengths.counter_values,
        kSharedBuffer, "Length of the counters' values; their metadata takes four times as much.");
    table.add({"error-buffer-length", "aeron.error.buffer.length"}, s.cnc_lengths.error_log, kSharedBuffer,
        "Length of the log of distinct errors.");
    table.add({"loss-report-buffer-length", "aeron.loss.report.buffer.length"}, s.loss_report_length,
        kSharedBuffer, "Length of the report of losses per stream.");
    table.add({"history-length"}, s.history_length, kSharedBuffer,
        "Length of the history of clients' commands and responses, which fulmar history shows.");
}

void add_timeouts(SettingTable& table, DriverSettings& s) {
    table.add({"driver-timeout", "aeron.driver.timeout"}, s.driver_timeout,
        Time{kTimeout.min, kTimeout.max, Time::Bare::kMilliseconds},
        "A driver that is silent for this long counts as dead. A number without a unit counts "
        "milliseconds.");
    table.add({"client-liveness-timeout", "aeron.client.liveness.timeout"}, s.client_liveness_timeout,
        kTimeout, "A client that is silent for this long counts as dead.");
    table.add({"image-liveness-timeout", "aeron.image.liveness.timeout"}, s.image_liveness_timeout, kTimeout,
        "An image that receives no packets for this long is closed.");
    table.add({"publication-unblock-timeout", "aeron.publication.unblock.timeout"},
        s.publication_unblock_timeout, kTimeout,
        "A claim that stays uncommitted for this long becomes padding; must be longer than "
        "client-liveness-timeout.");
    table.add({"publication-connection-timeout", "aeron.publication.connection.timeout"},
        s.publication_connection_timeout, kTimeout,
        "A receiver that is silent for this long counts as gone.");
    table.add({"publication-linger-timeout", "aeron.publication.linger.timeout"},
        s.publication_linger_timeout, kTimeoutOrNone, "How long a drained publication answers NAKs.");
    table.add({"status-message-timeout", "aeron.rcv.status.message.timeout"}, s.status_message_timeout,
        Time{milliseconds(1), seconds(10)}, "Longest time between a receiver's status messages.");
    table.add({"timer-interval", "aeron.timer.interval"}, s.timer_interval,
        Time{milliseconds(1), seconds(60)}, "How often the conductor checks for timeouts.");
    table.add({"counters-free-to-reuse-timeout", "aeron.counters.free.to.reuse.timeout"},
        s.counter_reuse_timeout, kTimeoutOrNone, "How long a freed counter id is not reused.");
    table.add({"untethered-window-limit-timeout", "aeron.untethered.window.limit.timeout"},
        s.untethered_window_limit_timeout, kTimeout,
        "How long an untethered subscriber may hold the window.");
    table.add({"untethered-linger-timeout", "aeron.untethered.linger.timeout"}, s.untethered_linger_timeout,
        Maybe<Time>{kTimeout, "untethered-window-limit-timeout"}, "How long it may still read after that.");
    table.add({"untethered-resting-timeout", "aeron.untethered.resting.timeout"},
        s.untethered_resting_timeout, kTimeout, "How long it rests before it may join again.");
    table.add({"flow-control-receiver-timeout", "aeron.flow.control.receiver.timeout"},
        s.flow_control_receiver_timeout, kTimeout,
        "A receiver that is silent for this long no longer holds a group back.");
    table.add({"reresolution-check-interval", "aeron.driver.reresolution.check.interval"},
        s.reresolution_check_interval, Time{milliseconds(10), kVeryLong},
        "How often the driver looks for names to look up again: those of silent peers after 5 s, and all others every 10 s.");
}

void add_losses(SettingTable& table, DriverSettings& s) {
    constexpr Time kDelay{{}, seconds(10)};
    table
        .add({"congestion-control", "aeron.CongestionControl.supplier"}, s.congestion_control,
            Words<CongestionControlKind>{kCongestionWords},
            "static: receive windows are fixed, which suits a link of your own that always loses packets; "
            "cubic: they adapt; default: each channel's cc decides.")
        .takes_what_it_knows();
    table.add({"nak-unicast-delay", "aeron.nak.unicast.delay"}, s.nak_delay, kDelay,
        "Wait before the first NAK of a gap.");
    table.add({"nak-unicast-retry-delay-ratio", "aeron.nak.unicast.retry.delay.ratio"}, s.nak_retry_ratio,
        Count{1, 1'000'000}, "Wait before a NAK is repeated, in multiples of nak-unicast-delay.");
    table.add({"nak-multicast-group-size", "aeron.nak.multicast.group.size"}, s.nak_group_size,
        Count{1, 1'000'000}, "Receivers expected in a group, for the spread of their NAKs.");
    table.add({"nak-multicast-max-backoff", "aeron.nak.multicast.max.backoff"}, s.nak_group_backoff,
        Time{microseconds(1), seconds(60)}, "Longest wait before a NAK in a group.");
    table.add({"retransmit-unicast-delay", "aeron.retransmit.unicast.delay"}, s.retransmit_delay, kDelay,
        "Wait before a retransmit.");
    table.add({"retransmit-unicast-linger", "aeron.retransmit.unicast.linger"}, s.retransmit_linger, kDelay,
        "How long repeated NAKs of a range just resent are ignored. Aeron has 10ms, which stalls a lossy stream whose "
        "round trip is shorter.");
    table.add({"max-resend", "aeron.max.resend"}, s.retransmits_max, Count{1, 256},
        "Maximum number of ranges that a publication resends at the same time. Aeron has 16, which a "
        "lossy fast stream exceeds.");
}

void add_streams(SettingTable& table, DriverSettings& s) {
    table.add({"send-to-sm-poll-ratio", "aeron.send.to.status.poll.ratio"}, s.send_to_status_poll_ratio,
        Count{1, 255}, "How many times data is sent between two polls for status messages.");
    table.add({"max-messages-per-send", "aeron.network.publication.max.messages.per.send"},
        s.packets_per_send, Count{0, 64},
        "Maximum datagrams that one publication sends in a turn; 0: up to 48 on udp, and 16 elsewhere.");
    table.add({"stream-session-limit", "aeron.driver.stream.session.limit"}, s.stream_session_limit,
        Count{1, INT32_MAX}, "Maximum number of images of one stream on one endpoint.");
    table.add({"resource-free-limit", "aeron.driver.resource.free.limit"}, s.resource_free_limit,
        Count{1, INT32_MAX}, "Logs deleted per duty cycle.");
    table.add({"reserved-session-id-low", "aeron.publication.reserved.session.id.low"},
        s.reserved_session_low, kSessionId,
        "First of the reserved session ids, which the driver never chooses itself.");
    table.add({"reserved-session-id-high", "aeron.publication.reserved.session.id.high"},
        s.reserved_session_high, kSessionId, "Last of the reserved session ids.");
    table.add({"reliable-stream", "aeron.reliable.stream"}, s.reliable, Switch{},
        "Losses are NAKed; false: gaps become padding.");
    table.add({"tether-subscriptions", "aeron.tether.subscriptions"}, s.tether, Switch{},
        "A slow subscriber holds the stream back; false: it is left behind.");
    table.add({"rejoin-stream", "aeron.rejoin.stream"}, s.rejoin, Switch{},
        "A subscriber left behind may join again.");
    table.add({"spies-simulate-connection", "aeron.spies.simulate.connection"}, s.spies_simulate_connection,
        Switch{}, "Spies alone make a publication connected.");
    table.add({"driver-connect", "aeron.driver.connect"}, s.connect_sockets, Switch{},
        "Kernel sockets of unicast publications are connected to their endpoint.");
    table.add({"fast-path"}, s.fast_path, Switch{},
        "An inline driver with one device lets a handler answer before it stores the message.");
}

void add_groups(SettingTable& table, DriverSettings& s) {
    constexpr Count kTag{INT64_MIN, INT64_MAX};
    table
        .add({"multicast-flow-control", "aeron.multicast.FlowControl.supplier"}, s.group_flow_control,
            Words<FlowControlKind>{kFlowControlWords},
            "Which receiver sets the pace of a publication to several, unless its channel has fc=: the "
            "fastest (max), the slowest (min), or the slowest with flow-control-group-tag (tagged).")
        .takes_what_it_knows();
    table.add({"flow-control-group-tag", "aeron.flow.control.group.tag"}, s.flow_control_group_tag, kTag,
        "Tag of the receivers that tagged flow control waits for, unless the channel sets one.");
    table.add({"flow-control-group-min-size", "aeron.flow.control.group.min.size"},
        s.flow_control_group_min_size, Count{},
        "Number of receivers that min and tagged need before they send, unless the channel sets it.");
    table.add({"receiver-group-tag", "aeron.receiver.group.tag"}, s.receiver_group_tag,
        Maybe<Count>{kTag, "none"},
        "Tag that this driver's receivers report to tagged flow control, unless the channel has gtag=.");
    table.add({"receiver-group", "aeron.receiver.group.consideration"}, s.receiver_group,
        Maybe<Switch>{{}, "infer"},
        "Whether receivers spread their NAKs as members of a group; infer: by the sender's address and flags.");
}

void add_names(SettingTable& table, DriverSettings& settings) {
    NameSettings& s = settings.names;
    table.add({"resolver-name", "aeron.driver.resolver.name"}, s.name, Text{},
        "The name by which channels on other drivers may refer to this one's machine.");
    table.add({"resolver-interface", "aeron.driver.resolver.interface"}, s.interface, Text{},
        "Address and port of the kernel at which drivers tell each other their names, such as 0.0.0.0:8050. "
        "Empty: they do not.");
    table.add({"resolver-bootstrap-neighbor", "aeron.driver.resolver.bootstrap.neighbor"}, s.neighbours,
        Text{},
        "The resolver-interface of up to 20 other drivers, as HOST:PORT,HOST:PORT. They tell of the rest.");
    table.add({"resolver-neighbor-timeout", "aeron.driver.resolver.neighbor.timeout"}, s.timeout, kTimeout,
        "The name of a driver that is silent for this long is forgotten.");
    table.add({"resolver-self-resolution-interval", "aeron.driver.resolver.self.resolution.interval"},
        s.own_interval, kTimeout, "How often a driver tells its own name.");
    table.add({"resolver-neighbor-resolution-interval", "aeron.driver.resolver.neighbor.resolution.interval"},
        s.others_interval, kTimeout, "How often it passes the others' names on.");
    table.add({"resolver-bootstrap-neighbor-resolution-interval",
                  "aeron.driver.resolver.bootstrap.neighbor.resolution.interval"},
        s.look_up_interval, kTimeout, "How often it looks up the host of a silent bootstrap neighbor.");
}

/// Aeron's ways to try a driver out. Its own driver loads further resolvers and interceptors from libraries.
void add_trials(SettingTable& table, DriverSettings& s) {
    table
        .add({"name-resolver", "aeron.name.resolver.supplier"}, s.has_name_table, Words<bool>{kResolverWords},
            "default or driver: other drivers' names if there is a resolver-interface, and the system's; csv-table: look in name-table first.")
        .takes_what_it_knows();
    table
        .add({"name-table", "aeron.name.resolver.init.args"}, s.name_table, Text{},
            "NAME,HOST,OTHER-HOST|... for csv-table. A counter for each name selects which host is used.")
        .takes_what_it_knows();
    table
        .add_list({"incoming-interceptors", "aeron.udp.channel.incoming.interceptors"}, s.loss.incoming,
            "loss, fixed-loss and multi-gap-loss: packet loss injected on ports that have no fault= of "
            "their own.")
        .takes_what_it_knows();
    table.add({"loss-args", "aeron.udp.channel.transport.bindings.loss.args"}, s.loss.random_args, Text{},
        "Arguments of loss: rate=0.1|seed=7|recv-msg-mask=0x2, which has a bit for each type of frame.");
    table.add({"fixed-loss-args", "aeron.udp.channel.transport.bindings.fixed.loss.args"}, s.loss.fixed_args,
        Text{}, "Arguments of fixed-loss: term-id=1|term-offset=0|length=4096.");
    table.add({"multi-gap-loss-args", "aeron.udp.channel.transport.bindings.multi.gap.loss.args"},
        s.loss.gaps_args, Text{},
        "Arguments of multi-gap-loss: term-id=1|gap-radix=4096|gap-length=100|total-gaps=7.");
}

void add_watching(SettingTable& table, DriverSettings& s) {
    table.add({"conductor-cycle-threshold", "aeron.driver.conductor.cycle.threshold"},
        s.conductor_cycle_threshold, kThreshold, "Duty cycles longer than this are counted.");
    table.add({"sender-cycle-threshold", "aeron.driver.sender.cycle.threshold"}, s.sender_cycle_threshold,
        kThreshold, "As conductor-cycle-threshold.");
    table.add({"receiver-cycle-threshold", "aeron.driver.receiver.cycle.threshold"},
        s.receiver_cycle_threshold, kThreshold, "As conductor-cycle-threshold.");
    table.add({.name = "name-resolver-threshold",
                  .property = "aeron.name.resolver.threshold",
                  .c_property = "aeron.driver.name.resolver.threshold"},
        s.name_resolver_threshold, kThreshold, "Look-ups of names that take longer are counted.");
    table.add({"termination-validator", "aeron.driver.termination.validator"}, s.allow_terminate,
        Words<bool>{kValidatorWords}, "allow or deny: whether a client may end the driver.");
    table.add_switch({"print-config", "aeron.print.configuration"}, s.print_configuration,
        "Print every setting and where it comes from at start.");
}

}  // namespace

SettingTable driver_setting_table(DriverSettings& settings) {
    SettingTable table;
    for (const auto add : {add_directory, add_ports, add_links, add_bypass, add_port_ranges, add_threads,
             add_lengths, add_shared_buffers, add_timeouts, add_losses, add_streams, add_groups, add_names,
             add_trials, add_watching}) {
        add(table, settings);
    }
    return table;
}

std::string_view to_string(ThreadingMode mode) {
    for (const auto& word : kThreadingWords) {
        if (word.value == mode) {
            return word.text;
        }
    }
    return "?";
}

std::string_view aeron_name(ThreadingMode mode) {
    switch (mode) {
        case ThreadingMode::kAuto: break;  // not a mode to run in
        case ThreadingMode::kDedicated: return "DEDICATED";
        case ThreadingMode::kSharedNetwork: return "SHARED_NETWORK";
        case ThreadingMode::kShared: return "SHARED";
        case ThreadingMode::kInvoker: return "INVOKER";
    }
    return "?";
}

}  // namespace fulmar::drivers
