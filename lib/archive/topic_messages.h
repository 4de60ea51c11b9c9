/// Fulmar's own requests in an archive's control session: topics, times and lasting recordings.
#pragma once

#include <cstddef>
#include <cstdint>

#include "archive/control_schema.h"

namespace fulmar::archive {

struct TopicSchema : sbe::Schema<"fulmar.archive.topics", 7181, 2> {};

/// An archive that knows this schema gives this as its protocol's version. Aeron's clients ignore the patch.
inline constexpr std::int32_t kTopicsProtocolVersion = kControlProtocolVersion | 101;
[[nodiscard]] constexpr bool knows_topics(std::int32_t protocol_version) {
    return (protocol_version & 0xff) >= 100;
}
[[nodiscard]] constexpr bool knows_fetches(std::int32_t protocol_version) {
    return (protocol_version & 0xff) >= 101;
}

/// An answer with this many runs, and with the few that follow them, fits a control stream's message.
inline constexpr std::size_t kOpenRunsMax = 64;
inline constexpr std::size_t kNextRunsMax = 6;
inline constexpr std::size_t kTopicChannelMax = 512;

/// A reader fetches a run of up to this length, and needs no replay for it.
inline constexpr std::int64_t kShortRunMax = 64 * 1024;
/// A reader fetches so many runs ahead.
inline constexpr std::size_t kFetchesAhead = 16;

/// Returns how many slices fit an answer beside so many runs.
[[nodiscard]] constexpr std::size_t slices_max(std::size_t runs) {
    return 4 + 6 * (kOpenRunsMax + kNextRunsMax - runs);
}

/// A writer by name takes its id as the initial term id, and this as the session id. So the archive knows
/// each stream that can be sent again, also after a restart.
[[nodiscard]] constexpr std::int32_t writer_session_id(std::uint64_t topic_id, std::int32_t writer_id) {
    return static_cast<std::int32_t>(
        ((topic_id ^ static_cast<std::uint32_t>(writer_id)) * 0x9e37'79b9'7f4a'7c15) >> 32);
}

enum class TopicPurpose : std::uint8_t {
    kList,  ///< The answer is about the first topic whose name comes after the given one.
    kWrite,
    kRead,
};

enum class RunState : std::uint8_t {
    kOpen,
    kUndecided,  ///< It has stopped, and another run may yet continue its stream.
    kWhole,      ///< It has ended with its stream.
    kBrokenOff,
    kContinued,
    kOutage,  ///< It has no recording, and stands for what was published while the archive was away.
};

/// Asks about a topic, and about the given runs and those from `nextRun` on. With a `topicId` of 0, the
/// archive chooses the runs and their positions for a start at `timeNs`. While the topic has `seenVersion`,
/// the archive holds the answer for a second, or until `awaitedRun` is recorded up to `awaitedPosition`. A
/// session's next request replaces one that is held.
/// witness: that of the run before `nextRun`, or 0.  slicesRun: the run whose slices from `slicesFrom` on are
/// wanted, or -1.  writerId: see writer_session_id().
/// seenTurn: from a reader of the one order, else -1. It sets its TurnGate, on which it relies if `isFree`.
/// Unless that gate is at the present turn, the archive answers once it has other than `seenCommits`.
struct TopicRequest
    : sbe::Message<TopicSchema, "TopicRequest", 1, ControlSessionId, CorrelationId,
          sbe::Field<"topicId", 3, std::uint64_t>, sbe::Field<"timeNs", 4, std::int64_t>,
          sbe::Field<"nextRun", 5, std::int64_t>, sbe::Field<"seenVersion", 6, std::int64_t>,
          sbe::Field<"awaitedRun", 7, std::int64_t>, sbe::Field<"awaitedPosition", 8, std::int64_t>,
          sbe::Field<"purpose", 9, std::uint8_t>, sbe::Field<"witness", 13, std::uint32_t, sbe::Since<1>>,
          sbe::Field<"slicesRun", 14, std::int64_t, sbe::Since<1>>,
          sbe::Field<"slicesFrom", 15, std::int64_t, sbe::Since<1>>,
          sbe::Field<"writerId", 16, std::int32_t, sbe::Since<1>>,
          sbe::Field<"seenTurn", 17, std::int64_t, sbe::Since<2>>,
          sbe::Field<"seenCommits", 18, std::int64_t, sbe::Since<2>>,
          sbe::Field<"isFree", 19, std::uint8_t, sbe::Since<2>>,
          sbe::Group<"runs", 10, sbe::Field<"number", 11, std::int64_t>>,
          sbe::Data<"name", 12, sbe::VarAscii>> {};

/// The fields are those of TopicState and RunFacts (topic_state.h).
struct TopicAnswer
    : sbe::Message<TopicSchema, "TopicAnswer", 2, ControlSessionId, CorrelationId,
          sbe::Field<"topicId", 3, std::uint64_t>, sbe::Field<"version", 4, std::int64_t>,
          sbe::Field<"nextRun", 5, std::int64_t>, sbe::Field<"runCount", 6, std::int64_t>,
          sbe::Field<"bytes", 7, std::int64_t>, sbe::Field<"oldestMs", 8, std::int64_t>,
          sbe::Field<"newestMs", 9, std::int64_t>, sbe::Field<"readers", 10, std::int64_t>,
          sbe::Field<"gaps", 11, std::int64_t>, sbe::Field<"streamId", 12, std::int32_t>,
          sbe::Field<"isRemote", 13, std::uint8_t>, sbe::Field<"isRecorded", 14, std::uint8_t>,
          sbe::Field<"isTimePurged", 15, std::uint8_t>, sbe::Field<"lacksMarks", 16, std::uint8_t>,
          sbe::Field<"witness", 35, std::uint32_t, sbe::Since<1>>,
          sbe::Field<"nowMs", 36, std::int64_t, sbe::Since<1>>,
          sbe::Field<"heldNs", 37, std::int64_t, sbe::Since<1>>,
          sbe::Field<"writerId", 38, std::int32_t, sbe::Since<1>>,
          sbe::Field<"resendStreamId", 39, std::int32_t, sbe::Since<1>>,
          sbe::Field<"resendUntil", 40, std::int64_t, sbe::Since<1>>,
          sbe::Field<"turn", 42, std::int64_t, sbe::Since<2>>,
          sbe::Field<"commits", 43, std::int64_t, sbe::Since<2>>,
          sbe::Group<"runs", 17, sbe::Field<"number", 18, std::int64_t>,
              sbe::Field<"recordingId", 19, std::int64_t>, sbe::Field<"entry", 20, std::int64_t>,
              sbe::Field<"join", 21, std::int64_t>, sbe::Field<"start", 22, std::int64_t>,
              sbe::Field<"end", 23, std::int64_t>, sbe::Field<"taken", 24, std::int64_t>,
              sbe::Field<"beganMs", 25, std::int64_t>, sbe::Field<"latestMs", 26, std::int64_t>,
              sbe::Field<"successor", 27, std::int64_t>, sbe::Field<"sessionId", 28, std::int32_t>,
              sbe::Field<"initialTermId", 29, std::int32_t>, sbe::Field<"state", 30, std::uint8_t>,
              sbe::Field<"damageFrom", 31, std::int64_t>, sbe::Field<"damageTo", 32, std::int64_t>>,
          sbe::Data<"name", 33, sbe::VarAscii>, sbe::Data<"channel", 34, sbe::VarAscii>,
          sbe::Data<"slices", 41, sbe::VarBytes, sbe::Since<1>>> {};

/// Asks where a replay from this time begins. The ControlResponse has -1 for a recording without marks.
struct TimeRequest : sbe::Message<TopicSchema, "TimeRequest", 3, ControlSessionId, CorrelationId, RecordingId,
                         sbe::Field<"timeNs", 4, std::int64_t>> {};

/// Has a recording subscription return after a restart or a failure, until it is stopped.
struct KeepRecordingRequest : sbe::Message<TopicSchema, "KeepRecordingRequest", 4, ControlSessionId,
                                  CorrelationId, sbe::Field<"subscriptionId", 3, std::int64_t>> {};

/// Asks for the frames of a stopped recording of up to kShortRunMax bytes, which come as FetchedParts. The
/// archive may send only its first frames, or none. The reader replays the rest, and learns of errors there.
struct FetchRequest
    : sbe::Message<TopicSchema, "FetchRequest", 5, ControlSessionId, CorrelationId, RecordingId> {};

/// position: where the first part begins.  slices: their ranks are turns as the checksums have them.
struct FetchedPart : sbe::Message<TopicSchema, "FetchedPart", 6, ControlSessionId, CorrelationId,
                         sbe::Field<"position", 3, std::int64_t>, sbe::Field<"termLength", 4, std::int32_t>,
                         sbe::Field<"isLast", 5, std::uint8_t>, sbe::Data<"frames", 6, sbe::VarBytes>,
                         sbe::Data<"slices", 7, sbe::VarBytes>> {};

}  // namespace fulmar::archive
