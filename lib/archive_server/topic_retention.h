/// Deletes a topic's oldest segments and runs, one deletion at a time.
/// threads: the conductor's.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "archive_server/segment_ops.h"
#include "archive_server/time_lookups.h"
#include "archive_server/topic_notes.h"

namespace fulmar::archive {

class Topic;
/// When each topic has to be polled next. An idle one thus costs nothing in a round.
using TopicAgenda = std::multimap<Instant, Topic*>;

/// The parts of the archive that a topic uses.
struct TopicParts {
    ServerContext& context;
    Recordings& recordings;
    Replays& replays;
    SegmentOps& segments;
    TimeLookups& times;
    NotesFile& file;
    TopicAgenda& agenda;
};

/// Brings a run up to date with its recording, which an operator may also cut or purge. With `has_stopped`,
/// the recording's stop position becomes the run's end.
void refresh(TopicRun& run, const TopicParts& parts, bool has_stopped = false);

class TopicRetention {
  public:
    TopicRetention(const TopicParts& parts, TopicNote& note) : parts_(parts), note_(note) {}

    /// It leaves runs from `shown` on alone, and deletes nothing without settings.
    int poll(const TopicSettings* settings, std::int64_t shown);
    [[nodiscard]] Instant next_due() const { return lookup_ || deletion_ ? Instant{} : next_survey_; }
    /// A run has begun or ended.
    void look_soon() { next_survey_ = earlier(next_survey_, parts_.context.now + milliseconds(5)); }

  private:
    struct Deletion {
        std::int64_t number = 0;
        std::int64_t until = 0;  ///< a segment's base, or kWholeRun
        bool is_begun = false;
    };
    struct Lookup {
        std::int64_t number = 0;
        std::int64_t position = 0;
        std::int64_t TopicRun::*result = nullptr;
        TimeLookups::Search search{};
    };
    struct Survey {
        std::int64_t bytes = 0;
        std::int64_t reserved = 0;           ///< for the coming messages of open runs
        std::optional<std::int64_t> oldest;  ///< the run whose first segment is
        bool has_open = false;
    };
    static constexpr std::int64_t kWholeRun = INT64_MAX;

    /// It may begin a lookup, and its result is then incomplete.
    [[nodiscard]] Survey survey(std::int64_t shown);
    void choose(const TopicSettings& settings, const Survey& found);
    int poll_lookup();
    int poll_deletion();
    void tidy(bool may_delete, std::int64_t shown);

    const TopicParts parts_;
    TopicNote& note_;
    std::optional<Lookup> lookup_;
    std::optional<Deletion> deletion_;
    Instant next_survey_;
    std::int64_t next_tidied_ = 0;
    bool has_tidied_all_ = false;
};

}  // namespace fulmar::archive
