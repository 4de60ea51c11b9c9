#include "cluster_member/membership_steps.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/plant.h"
#include "cluster/export_advice.h"
#include "cluster/state_machine.h"
#include "cluster_member/layer.h"

namespace fulmar::cluster {

using raft::Membership;

namespace {

constexpr Duration kTakenInWithin = seconds(10);

raft::Member* find(Membership& membership, raft::MemberId id) {
    const auto found = std::find_if(membership.members.begin(), membership.members.end(),
        [id](const raft::Member& m) { return m.id == id; });
    return found == membership.members.end() ? nullptr : &*found;
}

Status change_in_progress() {
    return fail(ErrorCode::kResourceTemporarilyUnavailable, "another change is in progress: try again");
}

/// The planted bug: a second follower loses its vote in the same entry.
Membership with_second_step(const raft::Node& node, Membership next) {
    for (raft::Member& member : next.members) {
        if (member.id != node.leader() && next.voters() + 1 == node.membership().voters()) {
            member.is_voter = false;
        }
    }
    return next;
}

}  // namespace

/// A disk that comes back after another took its place is no replacement: both are there.
void MembershipSteps::on_other_disk(
    raft::MemberId member, const raft::DiskId& known, const raft::DiskId& disk) {
    const auto former = former_disks_.find(member);
    if (former != former_disks_.end() && former->second == disk && options_.on_error) {
        options_.on_error(
            {ErrorCode::kGeneric, "two members say that they are member " + std::to_string(member) +
                                      ", with a disk each: give one of them another id, or end it"});
    }
    if (known.is_set()) {
        former_disks_[member] = known;
    }
    // The operator's word was for the last disk. It may be months old, if another leader gave the vote.
    replaced_.erase(member);
}

/// The consensus learns of a change when it is recorded, and would agree to another until then.
bool MembershipSteps::is_step_on_its_way() const {
    return proposed_in_ == node_.term() && node_.log_end() < proposed_end_;
}

/// Those of earlier terms are applied before a leader serves.
bool MembershipSteps::is_record_on_its_way() const {
    return recorded_in_ == node_.term() && state_.position() < recorded_end_;
}

bool MembershipSteps::propose(const Membership& next) {
    if (is_step_on_its_way() || !node_.may_propose(next) ||
        !log_.append_membership(FULMAR_PLANTED(kTwoStepsAtOnce) ? with_second_step(node_, next) : next)) {
        return false;
    }
    proposed_in_ = node_.term();
    proposed_end_ = log_.position();
    FULMAR_SIM_ASSERT(log_.term() == proposed_in_ && is_step_on_its_way(),
        "no second change is proposed until the consensus has heard of this one");
    return true;
}

/// All at once, as soon as each is known.
bool MembershipSteps::name_disks() {
    const std::vector<raft::Member>& members = node_.membership().members;
    if (node_.membership().names_disks()) {
        return false;
    }
    if (std::all_of(members.begin(), members.end(),
            [this](const raft::Member& m) { return m.disk.is_set() || disks_.contains(m.id); })) {
        Membership next = node_.membership();
        for (raft::Member& member : next.members) {
            member.disk = member.disk.is_set() ? member.disk : disks_.at(member.id);
        }
        (void)propose(next);
    }
    return true;  // nothing else is changed before
}

bool MembershipSteps::take_in() {
    for (const auto& [id, disk] : disks_) {
        const raft::Member* known = node_.membership().find(id);
        const bool is_wanted =
            replaced_.contains(id) || (options_.durability == raft::Durability::kMemory && known != nullptr);
        if (!is_wanted || id == options_.id || (known != nullptr && known->disk == disk) ||
            role_in(state_.member_records(), id) == MemberRole::kRemoved) {
            continue;
        }
        Membership next = node_.membership();
        if (raft::Member* member = find(next, id)) {
            *member = {id, disk, false};
        } else {
            next.members.push_back({id, disk, false});
        }
        return propose(next);
    }
    return false;
}

bool MembershipSteps::awaits_vote(const raft::Member& member) const {
    if (member.is_voter || role_in(state_.member_records(), member.id) != MemberRole::kVoter) {
        return false;
    }
    const auto known = disks_.find(member.id);
    return known != disks_.end() && known->second == member.disk;
}

void MembershipSteps::pace_learners(Instant now) {
    if (std::exchange(paced_in_, node_.term()) != node_.term()) {
        paces_.clear();
    }
    slows_for_ = raft::kNobody;
    bool holds = false;
    for (const raft::Member& member : node_.membership().members) {
        if (!awaits_vote(member)) [[likely]] {
            if (!paces_.empty()) {
                paces_.erase(member.id);
            }
            continue;
        }
        LearnerPace& pace = paces_[member.id];
        pace.watch(node_.acknowledged_by(member.id), node_.log_end(), now);
        if (health_.failures_bearable > 0 || FULMAR_PLANTED(kLearnerNotAwaited)) {
            pace.stop_slowing();
        } else if (pace.slows_log() && slows_for_ == raft::kNobody) {
            slows_for_ = member.id;
            holds = pace.holds_log();
        }
    }
    log_.hold_clients(holds);
}

bool MembershipSteps::promote(const Layer* layer) {
    for (const raft::Member& member : node_.membership().members) {
        // A learner that has acknowledged nothing may be dead, and its vote would raise the quorum.
        if (!awaits_vote(member) || !paces_.at(member.id).has_caught_up()) {
            continue;
        }
        const auto record = state_.member_records().find(member.id);
        if ((record != state_.member_records().end() &&
                node_.acknowledged_by(member.id) <= record->second.position) ||
            (layer != nullptr && !layer->is_complete(member.id))) {
            continue;
        }
        Membership next = node_.membership();
        find(next, member.id)->is_voter = true;
        if (propose(next)) {
            replaced_.erase(member.id);
            return true;
        }
        return false;
    }
    return false;
}

/// A voter that died just before the command still looks sound, but it has not acknowledged the record.
bool MembershipSteps::is_dismissal_due(const MemberRecord& record) const {
    const raft::Member* listed =
        record.role == MemberRole::kVoter ? nullptr : node_.membership().find(record.id);
    return listed != nullptr && (listed->is_voter || record.role == MemberRole::kRemoved) &&
           check_quorum_without(record.id, record.role, record.position + 1).has_value();
}

bool MembershipSteps::should_hand_over() const {
    const auto own = state_.member_records().find(options_.id);
    return own != state_.member_records().end() && !is_record_on_its_way() && is_dismissal_due(own->second);
}

bool MembershipSteps::follow_records() {
    for (const auto& [id, record] : state_.member_records()) {
        if (id != options_.id && is_dismissal_due(record)) {
            return dismiss(id, record.role).has_value();
        }
    }
    return false;
}

void MembershipSteps::poll(const Layer* layer, Instant now) {
    pace_learners(now);
    (void)(name_disks() || take_in() || is_record_on_its_way() || follow_records() || promote(layer));
}

void MembershipSteps::watch(Instant now) {
    watch_disk();
    watch_admission(now);
}

void MembershipSteps::watch_disk() {
    if (node_.missing_until() <= missing_told_) {
        return;
    }
    missing_told_ = node_.missing_until();
    if (options_.on_error) {
        options_.on_error({ErrorCode::kGeneric,
            "this member's disk has lost what it had acknowledged, up to position " +
                std::to_string(missing_told_) +
                ": it was restored to an older state, or its syncs do nothing; the member has no vote "
                "until its leader has sent that again"});
    }
}

void MembershipSteps::watch_admission(Instant now) {
    const bool is_outside = node_.leader() == raft::kNobody && node_.membership().names_disks() &&
                            !node_.membership().admits(options_.id, node_.disk());
    if (!is_outside) {
        outside_since_.reset();
        is_told_ = false;
        return;
    }
    outside_since_ = outside_since_.value_or(now);
    if (is_told_ || now - *outside_since_ < kTakenInWithin) {
        return;
    }
    is_told_ = true;
    if (options_.on_error) {
        const std::string what = "no leader takes this member in, and the log names another disk for it: ";
        options_.on_error({ErrorCode::kGeneric,
            what +
                (options_.durability == raft::Durability::kMemory
                        ? "under durability `memory` a restart takes a member's vote; start the others, and "
                          "`fulmar cluster status` says whether the cluster needs `fulmar cluster recover`"
                        : "start the others, and run `fulmar cluster replace " + std::to_string(options_.id) +
                              " --dir DIR` with the `driver-dir` of one of them")});
    }
}

Status MembershipSteps::replace(raft::MemberId member) {
    const auto known = disks_.find(member);
    const raft::Member* listed = node_.membership().find(member);
    if (options_.find(member) == nullptr) {
        return fail(ErrorCode::kGeneric,
            "member " + std::to_string(member) +
                " has no address in the leader's configuration: add it to [members] of each member, and restart them one by one");
    }
    if (known == disks_.end()) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "member " + std::to_string(member) +
                " has not been heard yet: if it still has an old directory, " + export_first() +
                "start it with an empty directory");
    }
    if (listed != nullptr && listed->disk == known->second) {
        return fail(ErrorCode::kGeneric,
            "member " + std::to_string(member) +
                " was last heard with the disk that the log knows: nothing is left to do if `fulmar cluster status` "
                "shows it as a voter or a learner; if that disk is lost, start the member with an empty directory first");
    }
    replaced_.insert(member);
    return Done{};
}

Status MembershipSteps::add(raft::MemberId member, const raft::DiskId& disk) {
    FULMAR_SIM_ASSERT(node_.membership().find(member) == nullptr, "a membership lists a member once");
    on_heard(member, disk);
    Membership next = node_.membership();
    next.members.push_back({member, disk, false});
    return propose(next) ? Status(Done{}) : change_in_progress();
}

Status MembershipSteps::dismiss(raft::MemberId member, MemberRole role) {
    FULMAR_SIM_ASSERT(role != MemberRole::kVoter && node_.membership().find(member) != nullptr,
        "only a listed member is demoted or removed");
    Membership next = node_.membership();
    if (role == MemberRole::kRemoved) {
        std::erase_if(next.members, [member](const raft::Member& other) { return other.id == member; });
    } else {
        find(next, member)->is_voter = false;
    }
    return propose(next) ? Status(Done{}) : change_in_progress();
}

Status MembershipSteps::check_quorum_without(
    raft::MemberId member, MemberRole role, std::int64_t position) const {
    const raft::Member* listed = node_.membership().find(member);
    if (listed == nullptr || !listed->is_voter) {
        return Done{};
    }
    const std::size_t voters = node_.membership().voters() - 1;
    const auto keeps_vote = [&](const raft::Member& other) {
        return other.is_voter && other.id != member &&
               role_in(state_.member_records(), other.id) == MemberRole::kVoter;
    };
    if (std::ranges::none_of(node_.membership().members, keeps_vote)) {
        return fail(ErrorCode::kGeneric, "no voter would be left: give another member a vote first");
    }
    std::size_t missing = 0;
    std::string names;
    for (const raft::Member& other : node_.membership().members) {
        if (other.is_voter && other.id != member && other.id != options_.id &&
            (health_.peer(other.id).standing != Standing::kVoter ||
                node_.acknowledged_by(other.id) < position)) {
            names += (++missing == 1 ? "member " : " and member ") + std::to_string(other.id);
        }
    }
    if (2 * missing < voters) {
        return Done{};
    }
    return fail(ErrorCode::kResourceTemporarilyUnavailable,
        (role == MemberRole::kRemoved ? "removing member " : "demoting member ") + std::to_string(member) +
            " would stop the cluster, since it cannot count on " + names +
            ": first start, replace or remove what `fulmar cluster status` shows as missing");
}

Status MembershipSteps::log_record(MemberRecord& record) {
    // Under Durability::kAll the last record may wait for the very voter that this one removes.
    const bool waits = is_record_on_its_way() && options_.durability != raft::Durability::kAll;
    if (waits || is_step_on_its_way() || !node_.membership().names_disks() ||
        !node_.may_propose(node_.membership())) {
        return change_in_progress();
    }
    record.term = node_.term();
    record.position = log_.end();
    const std::vector<std::byte> entry = encode_member_record(record);
    const std::span<const std::byte> bytes = entry;
    if (!log_.append_event({&bytes, 1})) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable, "the log takes nothing now: try again");
    }
    recorded_in_ = node_.term();
    recorded_end_ = log_.end();
    FULMAR_SIM_ASSERT(recorded_end_ > record.position, "a record ends after the position that it names");
    return Done{};
}

}  // namespace fulmar::cluster
