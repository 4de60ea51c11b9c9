/// Keeps a permanent learner able to take over while it catches up (lib/decisions/0154).
///
/// A log is *usable* up to the last position at which the directory has a start for each required
/// application. A learner that is beyond that position removes nothing. One that must begin a new log keeps
/// the former as its *old copy*, until the new one is usable.
/// threads: the member's.  errors: told to on_error.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "cluster/directory_marks.h"
#include "cluster/name_changes.h"
#include "cluster/state_machine.h"
#include "cluster_member/options.h"
#include "health/zone_health.h"
#include "raft/node.h"

namespace fulmar::cluster {

class StandbyCopy {
  public:
    /// All of these outlive this object.
    struct Parts {
        const MemberOptions& options;
        archive::StorageHub& storage;
        const raft::Node& node;
        const StateMachine& state;
    };
    enum class Install : std::uint8_t { kReplaceLog, kKeepLog, kWait };

    StandbyCopy(const Parts& parts, DirectoryMarks marks) : parts_(parts), marks_(std::move(marks)) {}

    /// Call it when the state is loaded. `awaited_bytes` is the length of a new log that the member needs, or
    /// 0.
    void look(std::int64_t disk_free, std::int64_t awaited_bytes);
    /// Another member of the zone has a newer usable copy. This one then gives its own up when it lacks room.
    void set_outranked(bool is_so) { is_outranked_ = is_so; }

    /// No log or snapshot may be removed now.
    [[nodiscard]] bool holds_files() const;
    /// A member's snapshot beyond this position would make the usable part of the log unreachable.
    [[nodiscard]] std::int64_t snapshots_until() const { return is_guarding() ? usable_until_ : INT64_MAX; }
    [[nodiscard]] Install how_to_install() const;
    /// It keeps its copy although the newer one has no room.
    [[nodiscard]] bool waits_for_room() const { return lacks_room_ && is_guarding(); }
    /// More log would take the room that a recovery needs.
    [[nodiscard]] bool is_full() const { return waits_for_room() && is_nearly_full_; }
    [[nodiscard]] UsableCopy report() const;

  private:
    [[nodiscard]] bool is_standby() const;
    [[nodiscard]] bool is_guarding() const { return is_standby() && !(lacks_room_ && is_outranked_); }
    void drop_old_copy();

    const Parts parts_;
    DirectoryMarks marks_;
    std::unique_ptr<NameChanges> dropping_;
    std::int64_t usable_until_ = -1;  // in the present log
    std::int64_t first_usable_ = INT64_MAX;
    bool is_current_ = false;
    bool lacks_room_ = false;
    bool is_nearly_full_ = false;
    bool is_outranked_ = false;
};

}  // namespace fulmar::cluster
