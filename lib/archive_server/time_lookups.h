/// Finds the positions of times in recordings. Whoever has asked may go away meanwhile.
/// threads: the conductor's.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "archive/mark_listing.h"
#include "archive_server/recordings.h"

namespace fulmar::archive {

class TimeLookups {
  public:
    using Search = std::shared_ptr<MarkSearch>;
    struct Position {
        std::int64_t position = 0;
        bool lacks_marks = false;     ///< The position is the recording's start for that reason.
        bool is_after_a_mark = true;  ///< Otherwise the time may lie before all that is left of it.
    };

    TimeLookups(ServerContext& context, const Recordings& recordings)
        : context_(context), recordings_(recordings) {}

    /// errors: kInvalidPosition for a time in the future.
    [[nodiscard]] ArchiveStatus check(std::int64_t time_ns) const;
    [[nodiscard]] bool has_come(std::int64_t time_ns) const { return context_.clock.epoch_ns() >= time_ns; }
    /// Call it with the same arguments until it has a result. `search` is null before and after.
    [[nodiscard]] std::optional<Position> position_at(
        std::int64_t recording_id, std::int64_t time_ns, Search& search);
    /// The same for the time of the first mark from this position's segment on. The result is -1 without one.
    [[nodiscard]] std::optional<std::int64_t> first_ms_from(
        std::int64_t recording_id, std::int64_t position, Search& search);
    /// The same for the time of the last mark.
    [[nodiscard]] std::optional<std::int64_t> last_ms(std::int64_t recording_id, Search& search);
    /// Begins to list the slices of a run. Returns null while there is no room for that, and for a run that
    /// is gone. With an `origin` of its turns, they end with what is durable.
    [[nodiscard]] std::shared_ptr<const MarkListing> list(
        const RunFacts& run, std::int64_t from, std::int64_t origin);

    int poll();
    [[nodiscard]] bool is_idle() const { return searches_.empty() && listings_.empty(); }

  private:
    static constexpr std::size_t kSearchesMax = 64;

    /// Its time is that of the newest message. It is empty for a recording that does not exist.
    [[nodiscard]] std::optional<MarkSearch::Subject> subject_of(std::int64_t recording_id) const;
    [[nodiscard]] Search finished(const MarkSearch::Subject& subject, Search& search);

    ServerContext& context_;
    const Recordings& recordings_;
    std::vector<Search> searches_;
    std::vector<std::shared_ptr<MarkListing>> listings_;
};

}  // namespace fulmar::archive
