/// The whole snapshots in a member's directory: new ones get their names, those that nobody needs go.
///
/// Of those that count, for a quorum holds them or later ones, the last two stay, and whatever is newer.
/// Where claims keep older log, the snapshot at its start stays too, and a few between.
/// threads: one owner, which polls the hub too.  errors: error(): of the last change; the directory is what
/// it was, or what it was to be.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/name_changes.h"

namespace fulmar::cluster {

class SnapshotShelf {
  public:
    /// `positions`: of those that are there, in order.
    SnapshotShelf(archive::StorageHub& hub, std::vector<std::int64_t> positions);
    ~SnapshotShelf();

    /// Names are being changed: nothing else can be done.
    [[nodiscard]] bool is_busy() const { return changes_ != nullptr; }
    /// Gives a file that is whole and durable its name. It is there when that is done.
    void put(const std::string& unfinished_name, std::int64_t position);
    /// Removes what is of no use when all up to `counted` counts. Of the older snapshots, the one at `start`
    /// stays, and at most `between_max` after it, as evenly spread as they can be.
    void tidy(std::int64_t counted, std::int64_t start = INT64_MAX, std::size_t between_max = 0);
    void poll();

    /// Of the newest; -1: there is none.
    [[nodiscard]] std::int64_t newest() const { return positions_.empty() ? -1 : positions_.back(); }
    // These two return the position of the nearest snapshot, or -1.
    [[nodiscard]] std::int64_t at_or_before(std::int64_t position) const;
    [[nodiscard]] std::int64_t at_or_after(std::int64_t position) const;
    /// What lies before it in the log is needed no more when all up to `counted` counts.
    [[nodiscard]] std::int64_t log_begin(std::int64_t counted) const;
    [[nodiscard]] const std::vector<std::int64_t>& positions() const { return positions_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// Of the first that stays.
    [[nodiscard]] std::size_t first_kept(std::int64_t counted) const;

    archive::StorageHub& hub_;
    std::vector<std::int64_t> positions_;
    std::unique_ptr<NameChanges> changes_;
    std::int64_t coming_ = -1;
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
