/// A leader's changes of who counts, one at a time and each by way of the log.
///
/// - The first membership names no disks, and a leader needs everybody. It names them at once; from then on a
///   quorum is enough, and a member that comes back with another disk has forgotten what it promised and does
///   not count.
/// - Such a one, when an operator says so (or by itself where nothing survives a restart anyway), is taken in
///   again: as a learner first, as a voter when it has caught up and has all that the layer keeps. Clients
///   are slowed for one that cannot catch up, if the cluster bears no further failure.
/// - A member whose record (cluster/member_record.h) says so gets no vote, loses it, or is removed.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "cluster/member_record.h"
#include "cluster_member/log_appender.h"
#include "cluster_member/membership/learner_pace.h"
#include "cluster_member/options.h"
#include "health/member_health.h"
#include "raft/node.h"

namespace fulmar::cluster {

class StateMachine;

class MembershipSteps {
  public:
    /// All of these outlive the steps.
    struct Parts {
        const MemberOptions& options;
        const raft::Node& node;
        const StateMachine& state;
        const MemberHealth& health;
        LogAppender& log;
    };
    explicit MembershipSteps(const Parts& parts)
        : options_(parts.options),
          node_(parts.node),
          state_(parts.state),
          health_(parts.health),
          log_(parts.log) {
        disks_[options_.id] = node_.disk();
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
    /// Makes a learner of one that is not in the membership.
    [[nodiscard]] Status add(raft::MemberId member, const raft::DiskId& disk);
    /// Demotes or removes one that is in the membership.
    [[nodiscard]] Status dismiss(raft::MemberId member, MemberRole role);
    /// A step counts as soon as it is in the log, so the voters that remain must be able to commit it. Only
    /// those count that have acknowledged `position`.
    [[nodiscard]] Status check_quorum_without(
        raft::MemberId member, MemberRole role, std::int64_t position = -1) const;
    /// Sets the record's term and position, and appends it.
    [[nodiscard]] Status log_record(MemberRecord& record);

    /// Appends a membership. Returns false if the log or the consensus does not take it now.
    [[nodiscard]] bool propose(const raft::Membership& next);

    /// Returns whether this leader's record takes its vote, and the other voters can go on without it.
    [[nodiscard]] bool should_hand_over() const;

    /// As a leader that serves: takes the next step that is due, if the last one is committed.
    /// `layer` may be null.
    void poll(const Layer* layer, Instant now);
    /// Returns the learner for which this leader slows its clients, or raft::kNobody.
    [[nodiscard]] raft::MemberId slows_for() const {
        return paced_in_ == node_.term() ? slows_for_ : raft::kNobody;
    }
    /// As any member: tells once when it has waited for long to be taken in, or when its disk has lost
    /// something, as nothing else would show.
    void watch(Instant now);

  private:
    void on_other_disk(raft::MemberId member, const raft::DiskId& known, const raft::DiskId& disk);
    [[nodiscard]] bool is_step_on_its_way() const;
    [[nodiscard]] bool is_record_on_its_way() const;
    [[nodiscard]] bool is_dismissal_due(const MemberRecord& record) const;
    [[nodiscard]] bool follow_records();
    [[nodiscard]] bool name_disks();
    [[nodiscard]] bool take_in();
    [[nodiscard]] bool awaits_vote(const raft::Member& member) const;
    void pace_learners(Instant now);
    [[nodiscard]] bool promote(const Layer* layer);
    void watch_disk();
    void watch_admission(Instant now);

    const MemberOptions& options_;
    const raft::Node& node_;
    const StateMachine& state_;
    const MemberHealth& health_;
    LogAppender& log_;
    std::map<raft::MemberId, raft::DiskId> disks_;
    std::map<raft::MemberId, raft::DiskId> former_disks_;
    std::set<raft::MemberId> replaced_;  // by an operator's word, until they are voters again
    raft::Term proposed_in_ = -1;        // the last change: its term
    std::int64_t proposed_end_ = -1;     // and where it ends in the log
    raft::Term recorded_in_ = -1;        // the same of the last record
    std::int64_t recorded_end_ = -1;
    std::map<raft::MemberId, LearnerPace> paces_;  // of those that await their vote
    raft::Term paced_in_ = -1;
    raft::MemberId slows_for_ = raft::kNobody;
    std::int64_t missing_told_ = 0;
    std::optional<Instant> outside_since_;
    bool is_told_ = false;
};

}  // namespace fulmar::cluster
