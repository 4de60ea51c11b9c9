/// A leader's changes of who counts, one at a time and each by way of the log.
///
/// - The first membership names no disks, and a leader needs everybody. It names them at once; from then on a
///   quorum is enough, and a member that comes back with another disk has forgotten what it promised and does
///   not count.
/// - Such a one, when an operator says so (or by itself where nothing survives a restart anyway), is taken in
///   again: as a learner first, as a voter when it has caught up and has all that the layer keeps.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "cluster_member/log_appender.h"
#include "cluster_member/options.h"
#include "raft/node.h"

namespace fulmar::cluster {

class MembershipSteps {
  public:
    MembershipSteps(
        const MemberOptions& options, const raft::Node& node, LogAppender& log, const raft::DiskId& own_disk)
        : options_(options), node_(node), log_(log) {
        disks_[options.id] = own_disk;
    }

    /// A member speaks, and has this disk.
    void on_heard(raft::MemberId member, const raft::DiskId& disk) {
        if (raft::DiskId& known = disks_[member]; known != disk) [[unlikely]] {
            on_other_disk(member, known, disk);
            known = disk;
        }
    }

    // errors: one line saying why not.
    [[nodiscard]] Status replace(raft::MemberId member);
    [[nodiscard]] Status remove(raft::MemberId member);

    /// As a leader that serves: takes the next step that is due, if the last one is committed.
    /// `layer` may be null.
    void poll(const Layer* layer);
    /// As any member: tells once when it has waited for long to be taken in, or when its disk has lost
    /// something, as nothing else would show.
    void watch(Instant now);

  private:
    void on_other_disk(raft::MemberId member, const raft::DiskId& known, const raft::DiskId& disk);
    [[nodiscard]] bool propose(const raft::Membership& next);
    [[nodiscard]] bool name_disks();
    [[nodiscard]] bool take_in();
    [[nodiscard]] bool promote(const Layer* layer);
    void watch_disk();
    void watch_admission(Instant now);

    const MemberOptions& options_;
    const raft::Node& node_;
    LogAppender& log_;
    std::map<raft::MemberId, raft::DiskId> disks_;
    std::map<raft::MemberId, raft::DiskId> former_disks_;
    std::set<raft::MemberId> replaced_;  // by an operator's word, until they are voters again
    raft::Term proposed_in_ = -1;        // the last change: its term
    std::int64_t proposed_end_ = -1;     // and where it ends in the log
    std::int64_t missing_told_ = 0;
    std::optional<Instant> outside_since_;
    bool is_told_ = false;
};

}  // namespace fulmar::cluster
