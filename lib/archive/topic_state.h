/// A topic's state as an archive reports it, and its form in a TopicAnswer.
/// threads: values.  units: stream positions, milliseconds since 1970.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "archive/topic_messages.h"
#include "base/bytes.h"
#include "fulmar/archive/topic_summary.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::archive {

struct RunFacts {
    std::int64_t recording_id = -1;
    /// Where a reader stands that comes to this run: where the stream's run before it ended, or 0. For a
    /// start at a time, it is that time's position.
    std::int64_t entry = 0;
    std::int64_t join = 0;   ///< where the recording began
    std::int64_t start = 0;  ///< Retention has deleted what lies before.
    std::int64_t end = 0;    ///< so far, if it is open
    std::int64_t taken = 0;  ///< The archive has the stream up to here, though perhaps not durably.
    std::int64_t began_ms = 0;
    std::int64_t latest_ms = 0;   ///< No message has come later.
    std::int64_t successor = -1;  ///< the run that continues it
    std::int32_t session_id = 0;
    std::int32_t initial_term_id = 0;
    RunState state = RunState::kOpen;
    /// A replay has last found damage in this range. A replay can begin at its end.
    std::int64_t damage_from = 0;
    std::int64_t damage_to = 0;

    [[nodiscard]] bool is_open() const { return state == RunState::kOpen; }
    [[nodiscard]] bool is_short() const { return !is_open() && end - start <= kShortRunMax; }
    [[nodiscard]] bool is_same_stream(const RunFacts& other) const {
        return session_id == other.session_id && initial_term_id == other.initial_term_id;
    }
    /// Returns whether its publisher is a writer that can send its messages again.
    [[nodiscard]] bool is_of_writer(std::uint64_t topic_id) const {
        return session_id == writer_session_id(topic_id, initial_term_id);
    }
    /// Tells it from a run that gets its number after a restore. It is never 0.
    [[nodiscard]] std::uint32_t witness() const {
        const std::uint64_t ids =
            static_cast<std::uint64_t>(session_id) << 32 ^ static_cast<std::uint32_t>(initial_term_id);
        return static_cast<std::uint32_t>(
                   writer_session_id(ids * 31 + static_cast<std::uint64_t>(began_ms), 0)) |
               1;
    }
};

/// A part of a run that begins where the one before it ends. It is a turn, or has arrived within kSliceMsMax.
struct Slice {
    std::int64_t until = 0;
    std::int64_t rank = 0;  ///< its turn (turns.h), or else the time at which it begins

    bool operator==(const Slice&) const = default;
};
inline constexpr std::int64_t kSliceMsMax = 900;

[[nodiscard]] inline std::vector<Slice> slices_of(std::span<const std::byte> bytes) {
    std::vector<Slice> slices;
    for (; bytes.size() >= sizeof(Slice); bytes = bytes.subspan(sizeof(Slice))) {
        slices.push_back({std::max<std::int64_t>(base::load_le<std::int64_t>(bytes.data(), 0), 0),
            std::max<std::int64_t>(base::load_le<std::int64_t>(bytes.data(), 8), 0)});
    }
    return slices;
}

/// The archive lacks the end of a writer's stream up to `until`, and waits for it on another stream.
struct Resend {
    std::int32_t stream_id = 0;  ///< 0: nothing is missing
    std::int64_t until = 0;
};

struct TopicState {
    TopicSummary summary;
    std::uint64_t id = 0;
    std::int64_t version = 0;   ///< It changes when a run begins or ends, or when recording does.
    std::int64_t next_run = 0;  ///< The runs that were asked for and lie before it are forgotten.
    std::int64_t run_count = 0;
    bool is_time_purged = false;  ///< Retention has deleted messages that may be of the start's time.
    bool lacks_marks = false;     ///< A run begins at its start for that reason.
    std::map<std::int64_t, RunFacts> runs;  ///< by number

    std::uint32_t witness = 0;   ///< of the run before `next_run`; 0: there is none, or it is forgotten
    std::int64_t now_ms = 0;     ///< What lies beyond a run's `taken` arrives no earlier.
    std::int64_t held_ns = 0;    ///< between the question and `now_ms`; only clients of 0.5.0 read it
    std::int32_t writer_id = 0;  ///< for a new writer; 0: the topic's channel leaves it no choice of ids
    Resend resend{};
    std::vector<Slice> slices{};

    // An archive of release 0.5.0 leaves these too.
    std::int64_t turn = -1;
    std::int64_t commits = 0;
};

inline void put_topic(sbe::Encoder<TopicAnswer>& to, const TopicState& topic) {
    const TopicSummary& summary = topic.summary;
    to.set<"topicId">(topic.id).set<"version">(topic.version).set<"nextRun">(topic.next_run);
    to.set<"runCount">(topic.run_count).set<"bytes">(summary.bytes).set<"streamId">(summary.stream_id);
    to.set<"oldestMs">(summary.oldest_ms).set<"newestMs">(summary.newest_ms);
    to.set<"readers">(summary.readers).set<"gaps">(summary.gaps);
    to.set<"isRemote">(summary.is_remote ? 1 : 0).set<"isRecorded">(summary.is_recorded ? 1 : 0);
    to.set<"isTimePurged">(topic.is_time_purged ? 1 : 0).set<"lacksMarks">(topic.lacks_marks ? 1 : 0);
    to.set<"witness">(topic.witness).set<"nowMs">(topic.now_ms).set<"heldNs">(topic.held_ns);
    to.set<"writerId">(topic.writer_id)
        .set<"resendStreamId">(topic.resend.stream_id)
        .set<"resendUntil">(topic.resend.until);
    to.set<"turn">(topic.turn).set<"commits">(topic.commits);
    auto runs = to.group<"runs">();
    for (const auto& [number, run] : topic.runs) {
        auto added = runs.add();
        added.set<"number">(number).set<"recordingId">(run.recording_id).set<"entry">(run.entry);
        added.set<"join">(run.join).set<"start">(run.start).set<"end">(run.end).set<"taken">(run.taken);
        added.set<"beganMs">(run.began_ms).set<"latestMs">(run.latest_ms).set<"successor">(run.successor);
        added.set<"sessionId">(run.session_id).set<"initialTermId">(run.initial_term_id);
        added.set<"state">(static_cast<std::uint8_t>(run.state));
        added.set<"damageFrom">(run.damage_from).set<"damageTo">(run.damage_to);
    }
    to.data<"name">(summary.name);
    to.data<"channel">(summary.channel);
    to.data<"slices">(std::as_bytes(std::span(topic.slices)));
}

[[nodiscard]] inline TopicState topic_of(const sbe::Decoder<TopicAnswer>& from) {
    TopicState topic{.summary = {.name = std::string(from.data<"name">()),
                         .channel = std::string(from.data<"channel">()),
                         .stream_id = from.get<"streamId">(),
                         .is_remote = from.get<"isRemote">() != 0,
                         .is_recorded = from.get<"isRecorded">() != 0,
                         .bytes = from.get<"bytes">(),
                         .oldest_ms = from.get<"oldestMs">(),
                         .newest_ms = from.get<"newestMs">(),
                         .readers = from.get<"readers">(),
                         .gaps = from.get<"gaps">()},
        .id = from.get<"topicId">(),
        .version = from.get<"version">(),
        .next_run = from.get<"nextRun">(),
        .run_count = from.get<"runCount">(),
        .is_time_purged = from.get<"isTimePurged">() != 0,
        .lacks_marks = from.get<"lacksMarks">() != 0,
        .runs = {}};
    // Readers subtract positions from each other.
    const auto position = [](std::int64_t value) { return std::max<std::int64_t>(value, 0); };
    for (const auto& run : from.group<"runs">()) {
        topic.runs[run.get<"number">()] = {run.get<"recordingId">(), position(run.get<"entry">()),
            position(run.get<"join">()), position(run.get<"start">()), position(run.get<"end">()),
            position(run.get<"taken">()), run.get<"beganMs">(), run.get<"latestMs">(), run.get<"successor">(),
            run.get<"sessionId">(), run.get<"initialTermId">(), static_cast<RunState>(run.get<"state">()),
            run.get<"damageFrom">(), run.get<"damageTo">()};
    }
    constexpr std::int64_t kTimeMax = INT64_MAX / 4;  // Readers add times too.
    topic.witness = from.get<"witness">().value_or(0);
    topic.now_ms = std::clamp<std::int64_t>(from.get<"nowMs">().value_or(0), 0, kTimeMax);
    topic.writer_id = from.get<"writerId">().value_or(0);
    topic.turn = from.get<"turn">().value_or(-1);
    topic.commits = from.get<"commits">().value_or(0);
    topic.resend = {
        from.get<"resendStreamId">().value_or(0), position(from.get<"resendUntil">().value_or(0))};
    topic.slices = slices_of(from.data<"slices">());
    return topic;
}

}  // namespace fulmar::archive
