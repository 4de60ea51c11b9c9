/// What the bridge stores. A snapshot has the records in the order of their ids.
#pragma once

#include <array>
#include <vector>

#include "cluster_bridge/messages.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"
#include "fulmar/snapshot_writer.h"

namespace fulmar::bridge {

using cluster::BridgeSchema;

/// timeUnit: a cluster::TimeUnit. mtu: of the stream on which the container wrote its part.
struct HeadRecord : sbe::Message<BridgeSchema, "Head", 1, sbe::Field<"timeUnit", 1, std::uint8_t>,
                        sbe::Field<"mtu", 2, std::int32_t>> {};

/// Whole frames of that stream follow.
struct FramesRecord : sbe::Message<BridgeSchema, "Frames", 2> {};

/// nextTimer: the number of the next ScheduleTimer. loggedMessage: that of the last message in the log.
struct NumbersRecord : sbe::Message<BridgeSchema, "Numbers", 3, sbe::Field<"nextTimer", 1, std::int64_t>,
                           sbe::Field<"loggedMessage", 2, std::int64_t>> {};

/// A pending timer. The leader also appends one to each TimerEvent.  units: ns since 1970
struct TimerRecord
    : sbe::Message<BridgeSchema, "Timer", 4, sbe::Field<"number", 1, std::int64_t>,
          sbe::Field<"correlationId", 2, std::int64_t>, sbe::Field<"deadline", 3, std::int64_t>> {};

/// Precedes the part from `offset` on of a service's message that is not in the log yet.
struct MessageRecord : sbe::Message<BridgeSchema, "Message", 5, sbe::Field<"offset", 1, std::uint64_t>> {};

/// A restore or the service has ended this session, and the log has not told the container.
struct EndedRecord : sbe::Message<BridgeSchema, "Ended", 6, sbe::Field<"clusterSessionId", 1, std::int64_t>> {
};

// The id 7 is taken. In 0.5.0 it follows the event and the HeadRecord of a snapshot that a user has asked
// for.

/// It follows a NewLeadershipTermEvent. appVersion: the one under which the term runs.
struct TermRecord : sbe::Message<BridgeSchema, "Term", 8, sbe::Field<"appVersion", 1, std::int32_t>> {};

/// Returns the record of type M that follows a message, if there is one.
template <class M, class First>
[[nodiscard]] auto record_after(const sbe::Decoder<First>& first, Bytes message) {
    return sbe::Decoder<M>::decode(message.subspan(first.encoded_length()));
}

template <class M, class Fill>
[[nodiscard]] std::array<std::byte, sbe::encoded_length<M>> encoded(Fill&& fill) {
    std::array<std::byte, sbe::encoded_length<M>> bytes{};
    sbe::Encoder<M> encoder(bytes);
    fill(encoder);
    return bytes;
}

/// Returns the record's length.
inline std::size_t write_record(SnapshotWriter& writer, Bytes head, Bytes payload = {}) {
    std::vector<std::byte> record(head.begin(), head.end());
    record.insert(record.end(), payload.begin(), payload.end());
    writer.write(record);
    return record.size();
}

}  // namespace fulmar::bridge
