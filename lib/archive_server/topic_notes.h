/// The file `archive.topics`: which recordings are a topic's runs, and which streams are to stay recorded.
///
/// Shapes: lines of text, the last with the CRC-32C of the others. The file has the version 2 once a topic
/// has had a plain publisher, which adds the line `plain` and runs without a recording. It has the version 3
/// once a raw run has had a loss, which adds the line `gaps` after that run.
///
/// A short file is replaced whole. A long one gets changes appended, each with the lines of its topics and
/// runs and a CRC of its own. It is replaced when it has doubled, after a failure, and at the archive's end.
/// threads: the conductor's.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "archive/file_replacement.h"
#include "archive/topic_state.h"
#include "archive_server/context.h"

namespace fulmar::archive {

inline constexpr const char* kTopicsFileName = "archive.topics";

/// A clock that goes back by less is not corrected for.
inline constexpr std::int64_t kClockStepMs = 500;

struct TopicRun : RunFacts {
    std::int64_t image_id = -1;
    std::int64_t earlier = -1;  ///< the run that it continues
    std::int64_t gaps = 0;      ///< the marks of a raw subscription's losses
    std::int64_t last_gap = 0;  ///< the position of the last one

    // These are not stored, and neither are `start`, `taken`, `successor` and the damage.
    bool is_deleted = false;
    std::int32_t term_length = 1;
    std::int32_t segment_length = 1;
    std::int64_t first_ms = -1;  ///< when its oldest message came; -1: not looked up yet
    std::int64_t head_ms = -1;   ///< No message of its first segment came later. -1: not known yet.
    std::int64_t newest_ms =
        -1;  ///< when its last message came, which a crash hides from `latest_ms`; -1: not looked up yet
    Instant ended_by = Instant::never();  ///< when this process first saw it ended

    /// Returns the earlier of a time of its messages and of its end. A clock that was ahead has left later
    /// ones.
    [[nodiscard]] std::int64_t at_most_its_end(std::int64_t time_ms, const ServerContext& context) const {
        return ended_by == Instant::never()
                   ? time_ms
                   : std::min(time_ms,
                         context.clock.epoch_ms() - (context.now - ended_by).ns / 1'000'000 + kClockStepMs);
    }
    [[nodiscard]] std::int64_t base_of(std::int64_t position) const {
        return segment_base(join, position, term_length, segment_length);
    }
    /// An open run has its next segment ready. The last segment of another has given back what it lacks.
    [[nodiscard]] std::int64_t bytes() const {
        const std::int64_t until = is_open() ? base_of(end) + std::int64_t{2} * segment_length : end;
        return is_deleted || (!is_open() && end == start) ? 0 : until - base_of(start);
    }
};

struct TopicNote {
    std::uint64_t id = 0;  ///< It is random, so that a cursor fits no other topic.
    std::int32_t own_stream_id = 0;
    std::int64_t run_count = 0;
    bool has_had_plain = false;               ///< A publisher that is no writer by name has had a run.
    std::map<std::int64_t, TopicRun> runs{};  ///< by number; old ones that were deleted are forgotten
};

/// A stream that stays recorded.
struct StreamNote {
    std::string channel;
    std::int32_t stream_id = 0;
    SourceLocation source = SourceLocation::kLocal;
    std::string sender{};

    bool operator==(const StreamNote&) const = default;
};

struct Notes {
    std::map<std::string, TopicNote> topics;
    std::list<StreamNote> detached;

    [[nodiscard]] std::string text() const;
    /// Returns the text that is appended for the difference to `stored`, and updates that. Forgotten runs
    /// stay in it. Returns nothing if the difference needs a whole file.
    [[nodiscard]] std::optional<std::string> change_from(Notes& stored) const;
    /// It ignores a last change that is not whole.
    [[nodiscard]] static std::optional<Notes> parse(std::string_view text);
};

class NotesFile {
  public:
    using Ticket = std::uint64_t;

    explicit NotesFile(ServerContext& context);
    ~NotesFile();

    /// errors: the file cannot be read, so the archive cannot start.
    [[nodiscard]] Result<int> poll();
    [[nodiscard]] bool is_read() const { return reading_ == nullptr; }
    [[nodiscard]] Notes& notes() { return notes_; }

    /// Has the notes written. After a failure, that is tried again until it works.
    Ticket save() { return ++wanted_; }
    /// Leaves the file without appended changes, so that 0.5.0 reads it.
    void close() {
        is_closing_ = true;
        wanted_ += length_ > whole_length_ ? 1 : 0;
    }
    [[nodiscard]] bool is_saved(Ticket ticket) const { return ticket <= saved_; }
    [[nodiscard]] const std::optional<Error>& failure() const { return failure_; }
    [[nodiscard]] bool is_idle() const {
        return is_read() && writing_ == nullptr && (saved_ == wanted_ || failure_);
    }

  private:
    class Reading;
    class Writing;

    [[nodiscard]] Result<int> poll_reading();
    void begin_writing();

    ServerContext& context_;
    Notes notes_;
    Notes stored_;
    std::size_t whole_length_ = 0;  // of the file when this process last replaced it
    std::size_t length_ = 0;
    bool is_closing_ = false;
    std::unique_ptr<Reading> reading_;
    std::unique_ptr<Writing> writing_;
    Ticket wanted_ = 0;
    Ticket under_way_ = 0;
    Ticket saved_ = 0;
    std::optional<Error> failure_;
    Instant next_try_;
};

}  // namespace fulmar::archive
