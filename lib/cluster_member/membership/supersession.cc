#include "cluster_member/membership/supersession.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "cluster/export_advice.h"
#include "cluster/state_machine.h"
#include "cluster_member/membership/return_advice.h"
#include "raft/given_up_disks.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kRivalReportInterval = milliseconds(50);
/// A member that has to end sends no report after this time.
constexpr Duration kTwinTimeout = milliseconds(250);

std::string given_up_text(raft::MemberId by) {
    return "member " + std::to_string(by) +
           " has gone on without this member's disk, which an operator gave up";
}

}  // namespace

void Supersession::poll(Instant now, bool is_serving) {
    had_leader_ = had_leader_ || parts_.node.leader() != raft::kNobody;
    if (const std::optional<raft::MemberId> by = parts_.former.take_refusal()) {
        on_given_up(*by, now);
    }
    if (twin_) {
        end_if_outlasted(*twin_);
    }
    const std::optional<std::int64_t> rival = had_leader_ ? find_rival(now) : std::nullopt;
    const std::optional<std::int64_t> suspended = noted(Note::kSuspended);
    branch_ = suspended && parts_.state.is_suspended() ? suspended : rival;
    parts_.histories.set_resumed(!branch_ && !suspended && is_kept());
    if (is_serving && suspended && !parts_.state.is_suspended()) {
        note_resumption(*suspended);
    } else if (is_serving && rival) {
        suspend(*rival);
    } else if (rival && now >= report_at_) {
        report_at_ = now + kRivalReportInterval;
        parts_.links.send<RivalHeard>(parts_.node.leader(),
            [branch = *rival](sbe::Encoder<RivalHeard>& heard) { heard.set<"branch">(branch); });
    }
}

bool Supersession::on_message(const Direction& way, std::span<const std::byte> message) {
    const auto heard = sbe::Decoder<RivalHeard>::decode(message);
    if (!heard || direction_of(*heard) != way) {
        return false;
    }
    // A sender with an earlier history may mean this very cluster.
    const PeerHistories::Report* sender = parts_.histories.report_of(way.from);
    if (sender != nullptr && sender->lineage.history.id() == parts_.histories.own_history().id() &&
        parts_.node.acknowledged_by(way.from) >= 0) {
        reported_ = heard->get<"branch">();
    }
    return true;
}

/// A recovery or a restore keeps the disks that were given up, but must not inherit a note.
raft::DiskId Supersession::name_of(Note note, std::int64_t branch) const {
    const std::vector<Branch>& branches = parts_.histories.own_history().branches;
    const std::uint64_t history =
        !branches.empty() && branches.back().has_cut() ? branches.back().id.high : 0;
    return {static_cast<std::uint64_t>(note) ^ history, static_cast<std::uint64_t>(branch)};
}

std::optional<std::int64_t> Supersession::noted(Note note) const {
    for (const raft::Member& member : parts_.node.membership().members) {
        if (raft::stands_for_given_up(member) && member.disk.high == name_of(note, 0).high) {
            return static_cast<std::int64_t>(member.disk.low);
        }
    }
    return std::nullopt;
}

std::optional<std::int64_t> Supersession::recovery_of(raft::MemberId member) const {
    // A member that catches up has an earlier history too, but is neither refused nor a stranger.
    const bool is_refused = parts_.former.is_refused_by(member);
    const PeerHistories::Report* report =
        is_refused || !parts_.histories.hears(member) ? parts_.histories.report_of(member) : nullptr;
    if (report == nullptr) {
        return std::nullopt;
    }
    const HistoryId own = parts_.histories.own_history().id();
    const History& theirs = report->lineage.history;
    if (own.is_set()) {
        // An interrupted takeover was repeated from a member that this recovery has kept, and without this
        // one.
        const std::vector<Branch>& branches = parts_.histories.own_history().branches;
        const raft::Member* kept = parts_.node.membership().find(member);
        const bool is_repeated = is_refused && kept != nullptr && !kept->is_voter &&
                                 parts_.former.hears(member) && branches.size() > 1 &&
                                 branches.back().cause == BranchCause::kRecovered &&
                                 std::ranges::count(theirs.branches, own, &Branch::id) == 0;
        return recovered_at(theirs, is_repeated ? branches[branches.size() - 2].id : own);
    }
    const bool was_restored = std::ranges::count(theirs.branches, BranchCause::kRestored, &Branch::cause) > 0;
    return is_refused && !was_restored ? std::optional(kAtFirstLevel) : std::nullopt;
}

std::optional<std::int64_t> Supersession::rivalry_with(raft::MemberId member) const {
    // A recovery that has kept this member was repeated without it. Only that one yields (recovery_of).
    const bool has_kept_this = !parts_.former.hears(member) && !parts_.former.is_refused_by(member);
    const PeerHistories::Report* report =
        has_kept_this || parts_.histories.hears(member) ? nullptr : parts_.histories.report_of(member);
    // One that has never served ends at its start, and must not stop this cluster.
    if (report == nullptr || report->lineage.history.branches.empty() ||
        report->lineage.used_until <= report->lineage.history.branches.back().position ||
        FULMAR_PLANTED(kRivalIgnored)) {
        return std::nullopt;
    }
    return parted_at(parts_.histories.own_history(), report->lineage.history);
}

std::int64_t Supersession::branch() const {
    return branch_ > 0 ? *branch_ - *branch_ % kRoundsMax : branch_.value_or(0);
}

bool Supersession::has_rival() const {
    const std::vector<Branch>& own = parts_.histories.own_history().branches;
    return branch() > 0 && !own.empty() && own.back().cause == BranchCause::kRecovered &&
           branch() <= own.back().position;
}

Status Supersession::check_resumable() const {
    for (const MemberAddress& member : parts_.options.members) {
        if (branch_ && rivalry_with(member.id) && parts_.histories.report_of(member.id)->is_resumed) {
            return fail(ErrorCode::kGeneric,
                "the other cluster was resumed or cannot suspend itself, and its member " +
                    std::to_string(member.id) +
                    " runs: only one may serve, so stop all members of that one first");
        }
    }
    return Done{};
}

std::optional<std::int64_t> Supersession::find_rival(Instant now) const {
    const auto is_news = [this](std::int64_t branch) {
        return !raft::is_given_up(parts_.node.membership(), name_of(Note::kSuspended, branch)) &&
               !raft::is_given_up(parts_.node.membership(), name_of(Note::kResumed, branch));
    };
    if (reported_ && is_news(*reported_)) {
        return reported_;
    }
    if (denied_at_ && denied_in_ == parts_.histories.own_history().id() && is_news(*denied_at_)) {
        return denied_at_;
    }
    for (const MemberAddress& member : parts_.options.members) {
        if (const auto branch = recovery_of(member.id); branch && is_news(*branch)) {
            return branch;
        }
        if (const auto parted = rivalry_with(member.id)) {
            const bool are_both_resumed =
                parts_.histories.report_of(member.id)->is_resumed && !noted(Note::kSuspended);
            for (std::int64_t round = 0; round < (are_both_resumed ? kRoundsMax : 1); ++round) {
                if (is_news(*parted + round)) {
                    return *parted + round;
                }
            }
        }
    }
    return parts_.founding.is_second(now) && is_news(kFoundedSecond) ? std::optional(kFoundedSecond)
                                                                     : std::nullopt;
}

/// The note follows the suspension. A note in a cluster that is not suspended thus proves a `resume`.
void Supersession::suspend(std::int64_t branch) {
    const bool is_on_its_way =
        suspended_in_ == parts_.node.term() && parts_.state.position() < suspended_end_;
    if (parts_.state.is_suspended()) {
        raft::Membership next = parts_.node.membership();
        raft::give_up(next, name_of(Note::kSuspended, branch));
        (void)parts_.steps.propose(next);
    } else if (!is_on_its_way && parts_.log.append_action(ClusterAction::kSuspend)) {
        suspended_in_ = parts_.node.term();
        suspended_end_ = parts_.log.position();
    }
}

void Supersession::note_resumption(std::int64_t branch) {
    raft::Membership next = parts_.node.membership();
    std::ranges::find(next.members, name_of(Note::kSuspended, branch), &raft::Member::disk)->disk =
        name_of(Note::kResumed, branch);
    (void)parts_.steps.propose(next);
}

/// It may be a restored copy, and the voters that it does not replace are still a majority.
bool Supersession::may_be_trial(raft::MemberId member) const {
    const raft::Membership& membership = parts_.node.membership();
    const auto left = std::ranges::count_if(membership.members,
        [this](const raft::Member& each) { return each.is_voter && !parts_.former.is_refused_by(each.id); });
    if (std::cmp_less(left, membership.majority())) {
        return false;
    }
    const PeerHistories::Report* report = parts_.histories.report_of(member);
    if (report == nullptr) {
        return parts_.links.has_met(member);  // Its report follows.
    }
    return std::ranges::count(report->lineage.history.branches, BranchCause::kRestored, &Branch::cause) > 0;
}

void Supersession::on_given_up(raft::MemberId by, Instant now) {
    twin_.reset();
    if (error_ || noted(Note::kSuspended) || noted(Note::kResumed)) {
        return;
    }
    const std::optional<std::int64_t> branch = recovery_of(by);
    const raft::MemberId leader = parts_.node.leader();
    // A copy that was restored for a trial must not end its original, at an election or at a start.
    const bool must_end =
        leader == by || (leader == raft::kNobody && (branch || (!had_leader_ && !may_be_trial(by))));
    if (must_end && !parts_.former.hears(by) && parts_.options.id < by) {
        // Both were recovered. If they have started together, the other one ends.
        twin_ = by;
        twin_ends_by_ = now + kTwinTimeout;
    } else if (must_end) {
        end(by);
    } else if (!branch && (had_leader_ || parts_.histories.report_of(by) != nullptr) &&
               parts_.options.on_error) {
        parts_.options.on_error({ErrorCode::kGeneric,
            given_up_text(by) +
                ", so two clusters are running: stop one of them, or give a restored copy other addresses"});
    }
}

void Supersession::end_if_outlasted(raft::MemberId by) {
    const PeerHistories::Report* report = parts_.histories.report_of(by);
    if (report == nullptr || report->heard <= twin_ends_by_) {
        return;
    }
    twin_.reset();
    // A much later report comes from a restart.
    if (report->heard < twin_ends_by_ + kTwinTimeout * 2 && !parts_.former.hears(by)) {
        end(by);
    }
}

void Supersession::end(raft::MemberId by) {
    error_ = {ErrorCode::kGeneric, given_up_text(by) + ": " + export_first(recovery_of(by).value_or(0)) +
                                       "empty this member's directory, start it, and take it in with `" +
                                       return_command(parts_.options, parts_.options.id) +
                                       " --dir DRIVER-DIR` on the leader's host"};
}

}  // namespace fulmar::cluster
