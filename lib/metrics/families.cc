#include "metrics/families.h"

#include <algorithm>
#include <array>

#include "archive_server/counters.h"
#include "base/bytes.h"
#include "cluster_member/member_counters.h"
#include "health/path_troubles.h"
#include "layout/counters.h"
#include "layout/link_counters.h"
#include "layout/path_counters.h"
#include "layout/placement.h"
#include "layout/port_counters.h"
#include "layout/raw_counters.h"
#include "layout/shortage_counters.h"
#include "sequencer/client/gateway/gateway_trouble_counter.h"
#include "sequencer/client/process_counters.h"

namespace fulmar::metrics {
namespace {

using By = Family::By;
using Kind = Family::Kind;

constexpr Family counter(std::string_view name, std::string_view help, By by = By::kNothing) {
    return {name, help, Kind::kCounter, by};
}
constexpr Family gauge(std::string_view name, std::string_view help, By by = By::kNothing, double unit = 1) {
    return {name, help, Kind::kGauge, by, unit};
}
constexpr Family full_queue(std::string_view agent) {
    return {"fulmar_agent_queue_full_total", "Commands that found the queue to an agent full.",
        Kind::kCounter, By::kNothing, 1, agent};
}
constexpr Family longest_cycle(std::string_view agent) {
    return {"fulmar_agent_longest_cycle_seconds", "Longest duty cycle of an agent.", Kind::kGauge,
        By::kNothing, kNanoseconds, agent};
}
constexpr Family long_cycles(std::string_view agent) {
    return {"fulmar_agent_long_cycles_total", "Duty cycles of an agent that were longer than its threshold.",
        Kind::kCounter, By::kNothing, 1, agent};
}

/// By id.
constexpr std::array<Family, static_cast<std::size_t>(layout::SystemCounter::kCount)> kSystem{{
    counter("fulmar_sent_bytes_total",
        "Bytes of streams that were sent in datagrams, once for each destination."),
    counter("fulmar_received_bytes_total", "Bytes that were received in datagrams."),
    full_queue("receiver"),
    full_queue("sender"),
    full_queue("conductor"),
    counter("fulmar_naks_sent_total", "NAKs (requests for lost data) that were sent."),
    counter("fulmar_naks_received_total", "NAKs (requests for lost data) that were received."),
    counter("fulmar_status_messages_sent_total", "Status messages that were sent."),
    counter("fulmar_status_messages_received_total", "Status messages that were received."),
    counter("fulmar_heartbeats_sent_total", "Heartbeats of streams that were sent."),
    counter("fulmar_heartbeats_received_total", "Heartbeats of streams that were received."),
    counter("fulmar_retransmits_sent_total", "Retransmissions in answer to NAKs."),
    counter("fulmar_flow_control_under_runs_total", "Packets that came from before a receiver's window."),
    counter("fulmar_flow_control_over_runs_total", "Packets that came from beyond a receiver's window."),
    counter("fulmar_invalid_packets_total", "Packets that could not be read."),
    counter("fulmar_errors_total", "Errors in the driver's log, which `fulmar errors` shows."),
    counter("fulmar_short_sends_total", "Sends that the network accepted only in part."),
    counter("fulmar_log_free_failures_total", "Attempts to free a log that failed."),
    counter("fulmar_sender_limits_total", "Times that a sender had to wait for its receivers."),
    counter("fulmar_unblocked_publications_total", "Logs that were unblocked after a publisher had died."),
    counter("fulmar_unblocked_commands_total", "Commands that were unblocked after a client had died."),
    counter("fulmar_ttl_asymmetries_total",
        "Packets whose time to live points to a route that is not symmetric."),
    gauge("fulmar_idle_strategy", "Idle strategy that was chosen while the driver runs."),
    counter(
        "fulmar_loss_gap_fills_total", "Gaps that were filled with padding because a stream is unreliable."),
    counter("fulmar_client_timeouts_total", "Clients that the driver has timed out."),
    counter("fulmar_resolution_changes_total", "Names that were resolved to another address."),
    longest_cycle("conductor"),
    long_cycles("conductor"),
    longest_cycle("sender"),
    long_cycles("sender"),
    longest_cycle("receiver"),
    long_cycles("receiver"),
    gauge("fulmar_name_resolution_longest_seconds", "Longest resolution of a name.", By::kNothing,
        kNanoseconds),
    counter(
        "fulmar_name_resolutions_long_total", "Resolutions of names that were longer than their threshold."),
    gauge(
        "fulmar_software_version", "Version of the driver's software: major, minor and patch, a byte each."),
    gauge("fulmar_mapped_bytes", "Memory that the driver has mapped for logs."),
    counter("fulmar_retransmitted_bytes_total", "Bytes that were sent again."),
    counter("fulmar_retransmit_overflows_total",
        "NAKs that were dropped because too many retransmissions were in progress."),
    counter("fulmar_error_frames_received_total", "Error frames that were received."),
    counter("fulmar_error_frames_sent_total", "Error frames that were sent."),
    counter("fulmar_publications_revoked_total", "Publications that were revoked."),
    counter("fulmar_images_revoked_total", "Images whose publication was revoked."),
    counter("fulmar_images_rejected_total", "Images that a subscriber has rejected."),
    gauge("fulmar_control_protocol_version", "Version of the protocol between clients and the driver."),
    counter("fulmar_status_messages_rejected_total", "Status messages that were rejected."),
    full_queue("resource"),
}};

namespace types = layout::counter_type;

constexpr std::array kLinkModes{link_mode_name(layout::LinkMode::kOff),
    link_mode_name(layout::LinkMode::kAccept), link_mode_name(layout::LinkMode::kSend),
    link_mode_name(layout::LinkMode::kRequire)};

constexpr std::array kTyped{
    Typed{types::kPublisherLimit,
        gauge("fulmar_publisher_limit_bytes", "Position up to which a publisher may write.", By::kStream)},
    Typed{types::kSenderPosition,
        gauge("fulmar_sender_position_bytes", "Position up to which a stream was sent.", By::kStream)},
    Typed{types::kReceiverHwm, gauge("fulmar_receiver_highest_position_bytes",
                                   "Highest position that was received of a stream.", By::kStream)},
    Typed{types::kSubscriberPosition, gauge("fulmar_subscriber_position_bytes",
                                          "Position up to which a subscriber has read.", By::kStream)},
    Typed{types::kReceiverPosition,
        gauge("fulmar_receiver_position_bytes", "Position up to which a stream was received without a gap.",
            By::kStream)},
    Typed{types::kRawOverruns, counter("fulmar_raw_overruns_total",
                                   "Datagrams that found the ring of a raw subscription full.", By::kStream)},
    Typed{types::kRawDropped,
        counter("fulmar_raw_dropped_total",
            "Messages of a raw channel that were too long, or could not reach their destination.",
            By::kStream)},
    Typed{types::kRawMissed,
        counter("fulmar_raw_missed_total",
            "Packets that found the socket or the NIC of a raw subscription full.", By::kStream)},
    Typed{types::kSendChannelStatus,
        gauge("fulmar_send_channel_status",
            "Status of a channel: 1 active, 0 initializing, 2 closing, -1 failed.", By::kChannel)},
    Typed{types::kReceiveChannelStatus,
        gauge("fulmar_receive_channel_status",
            "Status of a channel: 1 active, 0 initializing, 2 closing, -1 failed.", By::kChannel)},
    Typed{types::kSenderLimit,
        gauge("fulmar_sender_limit_bytes", "Position up to which the receivers allow a stream to be sent.",
            By::kStream)},
    Typed{types::kClientHeartbeat, gauge("fulmar_client_heartbeat_timestamp_seconds",
                                       "Time of a client's last heartbeat.", By::kClient, kMilliseconds)},
    Typed{types::kPublisherPosition, gauge("fulmar_publisher_position_bytes",
                                         "Position up to which a publisher has written.", By::kStream)},
    Typed{types::kSenderBackPressure, counter("fulmar_sender_back_pressure_total",
                                          "Times that a stream had to wait for its receivers.", By::kStream)},
    Typed{types::kSenderNaksReceived,
        counter("fulmar_stream_naks_received_total",
            "NAKs (requests for lost data) of a stream that were received.", By::kStream)},
    Typed{types::kReceiverNaksSent,
        counter("fulmar_stream_naks_sent_total", "NAKs (requests for lost data) of a stream that were sent.",
            By::kStream)},
    Typed{types::kImageRoundTrip,
        gauge("fulmar_stream_round_trip_seconds",
            "Round trip between an image and its sender; 0 until it is known.", By::kStream, kNanoseconds)},
    Typed{types::kImageWindow,
        gauge("fulmar_stream_window_bytes", "Data that an image allows to be under way.", By::kStream)},
    Typed{archive::counter_type::kRecordingPosition,
        gauge("fulmar_recording_position_bytes",
            "Position up to which a recording is durable under its archive's sync policy.", By::kRecording)},
    Typed{archive::counter_type::kRecordingWritten,
        gauge("fulmar_recording_written_position_bytes", "Position up to which a recording is written.",
            By::kRecording)},
    Typed{archive::counter_type::kErrors,
        counter("fulmar_archive_errors_total", "Errors of an archive.", By::kArchive)},
    Typed{archive::counter_type::kControlSessions,
        gauge("fulmar_archive_control_sessions", "Clients of an archive.", By::kArchive)},
    Typed{archive::counter_type::kMaxCycleTime,
        gauge("fulmar_archive_longest_cycle_seconds", "Longest duty cycle of an archive.", By::kArchive,
            kNanoseconds)},
    Typed{archive::counter_type::kCycleTimeExceeded,
        counter("fulmar_archive_long_cycles_total",
            "Duty cycles of an archive that were longer than its threshold.", By::kArchive)},
    Typed{archive::counter_type::kMaxWriteTime,
        gauge("fulmar_archive_longest_write_seconds", "Longest write of an archive.", By::kArchive,
            kNanoseconds)},
    Typed{archive::counter_type::kTotalWriteBytes,
        counter("fulmar_archive_written_bytes_total", "Bytes that an archive has written.", By::kArchive)},
    Typed{
        archive::counter_type::kMaxReadTime, gauge("fulmar_archive_longest_read_seconds",
                                                 "Longest read of an archive.", By::kArchive, kNanoseconds)},
    Typed{archive::counter_type::kTotalReadBytes,
        counter("fulmar_archive_read_bytes_total", "Bytes that an archive has read.", By::kArchive)},
    Typed{archive::counter_type::kRecordingSessions,
        gauge("fulmar_archive_recordings_active", "Streams that an archive records.", By::kArchive)},
    Typed{archive::counter_type::kReplaySessions,
        gauge("fulmar_archive_replays_active", "Recordings that an archive replays.", By::kArchive)},
    Typed{archive::counter_type::kFreeSpace,
        {"fulmar_archive_disk_free_bytes", "Free space on an archive's disk.", Kind::kGaugeIfKnown,
            By::kArchive}},
    Typed{archive::counter_type::kDamagedRecordings,
        gauge("fulmar_archive_recordings_damaged", "Recordings in which an archive has found damage.",
            By::kArchive)},
    Typed{archive::counter_type::kUnlistedRecordings,
        gauge("fulmar_archive_recordings_unlisted",
            "Recordings that had segments but no catalog entry when an archive started.", By::kArchive)},
    Typed{archive::counter_type::kTopicUnrecorded,
        gauge("fulmar_topic_unrecorded", "1 while an archive cannot record a topic or a detached recording.",
            By::kTopic)},
    Typed{archive::counter_type::kTopicBytes,
        gauge("fulmar_topic_bytes", "Size of a topic's segments.", By::kTopic)},
    Typed{archive::counter_type::kTopicOldestMs,
        {"fulmar_topic_oldest_message_timestamp_seconds", "When a topic's oldest message arrived.",
            Kind::kGaugeIfKnown, By::kTopic, kMilliseconds}},
    Typed{archive::counter_type::kTopicNewestMs,
        {"fulmar_topic_newest_message_timestamp_seconds", "When a topic's newest message arrived.",
            Kind::kGaugeIfKnown, By::kTopic, kMilliseconds}},
    Typed{archive::counter_type::kTopicReaders,
        gauge("fulmar_topic_readers", "Readers of a topic.", By::kTopic)},
    Typed{archive::counter_type::kTopicGaps,
        gauge("fulmar_topic_gaps", "Gaps within what a topic keeps.", By::kTopic)},
    Typed{cluster::counter_type::kNodeRole,
        gauge("fulmar_cluster_role", "Role of a member: 0 follower, 1 candidate, 2 leader.", By::kCluster)},
    Typed{cluster::counter_type::kCommitPosition,
        gauge("fulmar_cluster_commit_position_bytes", "Position up to which a cluster's log is committed.",
            By::kCluster)},
    Typed{cluster::counter_type::kTerm,
        gauge("fulmar_cluster_term", "Leadership term of a cluster.", By::kCluster)},
    Typed{cluster::counter_type::kLogWritten,
        gauge("fulmar_cluster_written_position_bytes", "Position up to which a member has written the log.",
            By::kCluster)},
    Typed{cluster::counter_type::kLogDurable,
        gauge("fulmar_cluster_durable_position_bytes",
            "Position up to which the log survives a loss of power at a member.", By::kCluster)},
    Typed{cluster::counter_type::kConsensusRefused,
        counter("fulmar_cluster_consensus_refused_total", "Messages from members that failed authentication.",
            By::kCluster)},
    Typed{cluster::counter_type::kIngressRefused,
        counter("fulmar_cluster_ingress_refused_total", "Messages from clients that have no session.",
            By::kCluster)},
    Typed{cluster::counter_type::kDifferences,
        gauge("fulmar_cluster_differences",
            "Differences between members, which `fulmar cluster status` names.", By::kCluster)},
    Typed{cluster::counter_type::kLevel,
        gauge("fulmar_cluster_level", "Level of the log, as far as a member has applied it.", By::kCluster)},
    Typed{cluster::counter_type::kLeaderId,
        gauge("fulmar_cluster_leader", "Id of the leader that a member knows, or -1.", By::kMember)},
    Typed{cluster::counter_type::kApplied,
        gauge("fulmar_cluster_applied_position_bytes", "Position up to which a member has applied the log.",
            By::kMember)},
    Typed{cluster::counter_type::kLeaderCommit,
        gauge("fulmar_cluster_leader_commit_position_bytes",
            "Commit position of the leader, as far as a member has heard.", By::kMember)},
    Typed{cluster::counter_type::kPeerAcknowledged,
        gauge("fulmar_cluster_peer_acknowledged_position_bytes",
            "Position that another member has acknowledged to this leader, or -1.", By::kMember)},
    Typed{cluster::counter_type::kPeerLink,
        gauge("fulmar_cluster_peer_link",
            "1 if another member can be reached, 0 if it cannot, -1 if it was removed.", By::kMember)},
    Typed{sequencer::counter_type::kLastIndex,
        gauge("fulmar_sequencer_last_index", "Last index of the order that a process has handled.",
            By::kProcess)},
    Typed{sequencer::counter_type::kLag,
        gauge("fulmar_sequencer_lag_seconds", "Time since a process was at the end of the order.",
            By::kProcess, kNanoseconds)},
    Typed{sequencer::counter_type::kServiceTime,
        gauge("fulmar_sequencer_service_seconds", "Time that a process takes for a message.", By::kProcess,
            kNanoseconds)},
    Typed{sequencer::counter_type::kGatewayHeld,
        gauge("fulmar_sequencer_gateway_held", "1 while a gateway's messages are held.", By::kProcess)},
    Typed{sequencer::counter_type::kGatewayRefused,
        gauge("fulmar_sequencer_gateway_refused", "1 while a gateway's messages are refused.", By::kProcess)},
    Typed{sequencer::counter_type::kWaiting,
        gauge("fulmar_sequencer_waiting_messages",
            "Messages of a process that are not known to be in the order yet.", By::kProcess)},
    Typed{sequencer::counter_type::kFailedSnapshots,
        gauge("fulmar_sequencer_failed_snapshots",
            "Snapshots of a replica that have failed since it last stored one.", By::kProcess)},
    Typed{types::kPortDeviceRxPackets, counter("fulmar_port_device_received_packets_total",
                                           "Packets that a device has received.", By::kPort)},
    Typed{types::kPortDeviceTxPackets,
        counter("fulmar_port_device_sent_packets_total", "Packets that a device has sent.", By::kPort)},
    Typed{types::kPortRxPackets,
        counter("fulmar_port_received_packets_total", "Packets that a port gave to channels.", By::kPort)},
    Typed{types::kPortTxPackets,
        counter("fulmar_port_sent_packets_total", "Packets that a port took from channels.", By::kPort)},
    Typed{types::kPortRxDropped,
        counter("fulmar_port_dropped_packets_total",
            "Received packets that were malformed, had a bad checksum, or matched no endpoint.", By::kPort)},
    Typed{types::kPortTxRejected,
        counter("fulmar_port_rejected_packets_total", "Packets for which a device had no room.", By::kPort)},
    Typed{types::kPortRxMissed, counter("fulmar_port_missed_packets_total",
                                    "Packets that were lost in a device for lack of buffers.", By::kPort)},
    Typed{types::kPortTxErrors,
        counter("fulmar_port_send_errors_total", "Packets that the kernel has refused to send.", By::kPort)},
    Typed{types::kPortSendErrno,
        gauge("fulmar_port_send_errno", "The error's number while the kernel keeps refusing packets, else 0.",
            By::kPort)},
    Typed{types::kPortExceededMtu,
        gauge("fulmar_port_exceeded_mtu_bytes", "A path's MTU while packets are refused as too long, else 0.",
            By::kPort)},
    Typed{types::kPortNeighbourMisses,
        counter("fulmar_port_neighbour_misses_total",
            "Packets whose receiver's hardware address was not known yet.", By::kPort)},
    Typed{types::kPortHandedOver, counter("fulmar_port_handed_over_packets_total",
                                      "Packets that one queue of a port gave to the other.", By::kPort)},
    Typed{types::kPortHandOverDropped, counter("fulmar_port_hand_over_dropped_packets_total",
                                           "Packets that the other queue did not take in time.", By::kPort)},
    Typed{types::kPortLink, gauge("fulmar_port_link", "1 while a device has a link.", By::kPort)},
    Typed{
        types::kPortGroupsRefused, gauge("fulmar_port_groups_refused",
                                       "1 while a device does not let all multicast groups in.", By::kPort)},
    Typed{types::kPortDeviceGone,
        gauge("fulmar_port_device_gone", "1 while a card is removed, or an interface deleted.", By::kPort)},
    Typed{
        types::kPortLinksUsable, gauge("fulmar_port_links_usable", "Links that a bond can use.", By::kPort)},
    Typed{types::kPortLinksLost, gauge("fulmar_port_links_lost", "Links that a bond has lost.", By::kPort)},
    Typed{types::kWindowLimit,
        gauge("fulmar_window_limit_bytes", "Size of a socket buffer that holds a stream's rate back, or 0.")},
    Typed{types::kLongPacketsLost, gauge("fulmar_long_packets_lost_mtu_bytes",
                                       "MTU of a stream whose long packets are all lost, or 0.")},
    Typed{types::kSteadyLoss,
        gauge("fulmar_steady_loss_percent",
            "Share of its packets that a stream loses however small its window is, or 0.")},
    Typed{
        types::kSpaceLacking, gauge("fulmar_space_lacking_bytes",
                                  "Length of a stream's buffer for which shared memory has no space, or 0.")},
    Typed{types::kPeerLacksSpace, gauge("fulmar_peer_lacks_space",
                                      "1 while a driver to which this one sends has no space for a buffer.")},
    Typed{types::kThrottled,
        gauge("fulmar_throttled_percent",
            "Share of the periods of the last 10 s in which a CPU quota has paused the driver's process, or 0.")},
    Typed{types::kFullControlPort,
        gauge("fulmar_full_control_port",
            "Port of a control address that refuses receivers because it has 256, or 0.")},
    Typed{layout::counter_type::kPlacement,
        gauge("fulmar_placement",
            "Of a party: 1 for DPDK through the kernel or 2 for bypass, plus 4 if it spins, plus 8 if it shares "
            "its core, plus 128, plus 256 times one more than its processor.",
            By::kProcess)},
    Typed{types::kPortAddressConflict,
        gauge("fulmar_port_address_conflict",
            "1 while another machine claims a port's address, and 2 if the port stays silent for that.",
            By::kPort)},
    Typed{types::kPortArpUnanswered,
        gauge("fulmar_port_arp_unanswered",
            "1 while a port asks for neighbours, and none but its router has ever answered. 2 while its router is silent.",
            By::kPort)},
    Typed{types::kPortCaptureDropped,
        counter("fulmar_port_capture_dropped_total", "Frames that a port's capture lacks.", By::kPort)},
    Typed{health::kNoRouterType,
        gauge("fulmar_no_router", "1 if none of a member's ports reaches some other member.", By::kProcess)},
    Typed{health::kReloadFailedType,
        {"fulmar_reload_failed", "1 while a member or an archive could not read its configuration again.",
            Family::Kind::kGauge, Family::By::kProcess}},
    Typed{types::kPortResets,
        counter("fulmar_port_resets_total", "Resets that a device has asked for.", By::kPort)},
    Typed{types::kLinkMode,
        {.name = "fulmar_link_mode",
            .help = "The setting `secure` of a driver that has a `secure-dir`. Only `require` protects.",
            .kind = Kind::kStates,
            .states = kLinkModes}},
    Typed{types::kLinkFolder,
        gauge("fulmar_link_folder", "It is 0. `fulmar stat` shows the `secure-dir` in its label.")},
    Typed{types::kLinksUp, gauge("fulmar_links_up", "Other drivers with which this one has a sealed link.")},
    Typed{
        types::kLinkHandshakes, counter("fulmar_link_handshakes_total", "Handshakes that have given keys.")},
    Typed{types::kLinkRefusals, counter("fulmar_link_refusals_total",
                                    "Packets and handshakes that were refused, by `reason`.", By::kRefusal)},
    Typed{types::kLinkLastRefusal,
        gauge("fulmar_link_last_refusal_timestamp_seconds",
            "Time of the last refusal that the driver's output names, or 0.", By::kNothing, kMilliseconds)},
    Typed{types::kLinkDenials,
        counter("fulmar_link_denials_total", "Times that a peer has told this driver that it is denied.")},
    Typed{types::kLinkHandshakesOpen, gauge("fulmar_link_handshakes_open",
                                          "Handshakes that this driver has begun, and that have not ended.")},
    Typed{types::kLinkHeardNotice, gauge("fulmar_link_notice_heard",
                                       "1 once a member that denies this driver has told it of a recovery.")},
    Typed{types::kLinkRefusedAddress,
        gauge("fulmar_link_address_refused",
            "1 while an address that a channel names gets no link, because either end refuses.",
            By::kAddress)},
    Typed{types::kLinkCertificateExpiry,
        gauge("fulmar_link_certificate_expiry_timestamp_seconds",
            "When the driver's certificate or that of an authority above it expires.")},
    Typed{types::kLinkPeerCertificateExpiry,
        gauge("fulmar_link_peer_certificate_expiry_timestamp_seconds",
            "When the certificate of the linked gateway or reader that is due first expires, or 0 unless it is due before the driver's own.")},
    Typed{types::kLinkCertificateDue,
        gauge("fulmar_link_certificate_due_timestamp_seconds",
            "When the driver's certificate or that of an authority above it has a fifth of its life left, or 30 days if that is less.")},
    Typed{types::kLinkPeerCertificateDue,
        gauge("fulmar_link_peer_certificate_due_timestamp_seconds",
            "When the first certificate of a linked gateway or reader is due, or 0 unless that is before the driver's own.")},
    Typed{types::kLinkFilesRejected, gauge("fulmar_link_files_rejected",
                                         "1 while the changed files of the `secure-dir` are not in force.")},
    Typed{types::kLinkPlainPackets,
        counter("fulmar_link_plain_packets_total",
            "Packets that were sent or taken in the clear, because `secure` is not `require`.")},
    Typed{types::kLinkLastPlainPacket,
        gauge("fulmar_link_last_plain_packet_timestamp_seconds", "Time of the last of those packets, or 0.",
            By::kNothing, kMilliseconds)},
};

constexpr Family kOther =
    gauge("fulmar_other", "Value of a counter that has no name of its own in these metrics.", By::kCounter);

}  // namespace

const Family& family_of(std::int32_t type_id, std::span<const std::byte> key) {
    if (type_id == types::kSystem && key.size() >= sizeof(std::int32_t)) {
        const auto id = base::load_le<std::uint32_t>(key.data(), 0);
        return id < kSystem.size() ? kSystem[id] : kOther;
    }
    for (const std::span<const Typed> table : {std::span<const Typed>(kTyped), service_families()}) {
        if (const auto found = std::ranges::find(table, type_id, &Typed::type); found != table.end()) {
            return found->family;
        }
    }
    return kOther;
}

std::string_view state_name(std::int32_t type_id, std::int64_t value) {
    const auto states = family_of(type_id, {}).states;
    return value >= 0 && value < std::ssize(states) ? states[static_cast<std::size_t>(value)] : "";
}

}  // namespace fulmar::metrics
