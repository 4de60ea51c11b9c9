#include "cluster_member/membership/peer_histories.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "cluster/export_advice.h"
#include "cluster/history_notice.h"
#include "cluster/level_schema.h"
#include "cluster/state_machine.h"
#include "cluster/visit_schema.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/membership/former_members.h"
#include "cluster_member/membership/return_advice.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kLevelReportInterval = milliseconds(250);
/// A member that has not reported for so long counts as silent. If it was of another history, it stays
/// unheard.
constexpr Duration kLevelReportLife = seconds(2);
/// A member that others have given up hears so within this time, and ends with that advice instead.
constexpr Duration kOutnumberedMax = seconds(1);
/// A member cannot found another cluster so soon after its last report.
constexpr Duration kReportFreshFor = milliseconds(350);
/// So many fit into a message between members.
constexpr std::size_t kReportedBranchesMax = 32;

std::string lineage_text(const Lineage& lineage) {
    return (lineage.history.id().is_set() ? "history " + to_string(lineage.history.id())
                                          : std::string("a log of level 1")) +
           " up to position " + std::to_string(lineage.used_until);
}

/// Whether an operator has recovered this log from the other one's history, and so has given the other up.
bool is_recovered_from(const Lineage& own, const Lineage& other) {
    const std::vector<Branch>& branches = own.history.branches;
    return !branches.empty() && branches.back().cause == BranchCause::kRecovered &&
           std::ranges::find(branches.begin(), branches.end() - 1, other.history.id(), &Branch::id) !=
               branches.end() - 1;
}

/// Without a majority on its side, a member cannot know that the other one has the wrong directory.
std::string stranger_text(raft::MemberId member, bool has_majority) {
    const std::string id = std::to_string(member);
    return "member " + id + " has the directory of another cluster or history, and is not heard: " +
           (has_majority ? "start it with its own `dir`, or " + export_first() +
                               "start it with an empty one and run `fulmar cluster replace " + id + "`"
                         : "either of the two may be the wrong one, so check `dir` and [members] on both");
}

std::string left_behind_text(raft::MemberId recovered, const MemberOptions& own, std::int64_t branch) {
    return "member " + std::to_string(recovered) +
           " was recovered without this member, and is not heard: " + export_first(branch) +
           "start this one with an empty directory, and run `" + return_command(own, own.id) +
           " --dir DRIVER-DIR` on the leader's host" +
           (own.zone.empty() ? "" : ", or `replace` in place of `add` if the recovery has kept it");
}

std::string kept_in_vain_text(raft::MemberId member, std::int64_t branch) {
    const std::string id = std::to_string(member);
    return "member " + id + " was kept by the recovery, but has gone beyond the branch, and is not heard: " +
           export_first(branch) + "start it with an empty directory, and run `fulmar cluster replace " + id +
           "`";
}

/// Returns whether following the sender would cut what this member has committed, or may have. The sender's
/// history branches at `branch`.
bool would_cut_committed(
    const raft::Node& node, const raft::Message& message, std::int64_t branch, std::int64_t used_until) {
    if (is_term_after_cut(node.term(), message.term)) {
        return node.commit() > branch;
    }
    // The recovered log may be longer than this one, and yet lack its last term.
    const auto* reply = std::get_if<raft::MatchReply>(&message.body);
    if (reply == nullptr || reply->end != branch) {
        return false;
    }
    const raft::TermTable::Reach own = node.terms().reach(reply->log_term, node.log_end());
    return own.term > reply->log_term || own.end < std::max(used_until, node.commit());
}

}  // namespace

std::optional<std::int64_t> recovered_at(const History& history, const HistoryId& from) {
    const auto end = history.branches.end();
    auto next = std::ranges::find(history.branches, from, &Branch::id);
    if (next == end || ++next == end) {
        return std::nullopt;
    }
    const auto is_recovery = [](const Branch& each) { return each.cause == BranchCause::kRecovered; };
    return std::all_of(next, end, is_recovery) ? std::optional(next->position) : std::nullopt;
}

std::optional<std::int64_t> parted_at(const History& one, const History& other) {
    const auto shared =
        std::find_if(one.branches.rbegin(), one.branches.rend(), [&other](const Branch& each) {
            return std::ranges::count(other.branches, each.id, &Branch::id) > 0;
        });
    if (shared == one.branches.rend()) {
        return std::nullopt;
    }
    const std::optional<std::int64_t> own = recovered_at(one, shared->id);
    const std::optional<std::int64_t> theirs = recovered_at(other, shared->id);
    return own && theirs ? std::min(own, theirs) : std::nullopt;
}

bool PeerHistories::has_applied_all() const {
    return parts_.state.position() >= stored_.used_until &&
           parts_.state.history().branches.size() >= stored_.history.branches.size();
}

Lineage PeerHistories::own() const {
    Lineage lineage =
        has_applied_all() ? Lineage{parts_.state.history(), parts_.state.used_until()} : stored_;
    if (passed_ && passed_->history == lineage.history.id()) {
        lineage.used_until = std::max(lineage.used_until, passed_->branch + 1);
    }
    return lineage;
}

/// The message or this member has a term after a cut, and this member's log has none yet. Members of the old
/// history must not pass such a term on, or they could elect a leader that outranks the recovered one.
bool PeerHistories::admits_before_branch(const raft::Message& message, Instant now) {
    const HistoryId id = own_history().id();
    if (!id.is_set()) {
        return true;
    }
    const auto report = reports_.find(message.from);
    if (report == reports_.end() || report->second.lineage.history.id() == id) {
        return false;
    }
    const std::optional<std::int64_t> branch = report->second.lineage.history.shared_until(id);
    if (!branch) {
        return false;
    }
    if (!would_cut_committed(parts_.node, message, *branch, own().used_until)) {
        return true;
    }
    passed_ = Passed{id, *branch};
    renew(now);
    return false;
}

const History& PeerHistories::own_history() const {
    return has_applied_all() ? parts_.state.history() : stored_.history;
}

std::vector<std::byte> PeerHistories::notice(
    bool has_leader, bool is_superseded, bool is_kept, Instant now) const {
    Lineage lineage = own();
    // A member that has not reached its leader's last branch would seem to be a second cluster.
    const HistoryId id = lineage.history.id();
    const raft::MemberId leader = parts_.node.leader();
    const Report* leaders = has_leader && hears(leader) ? report_of(leader) : nullptr;
    if (leaders == nullptr) {
        has_leader = has_leader && !is_term_after_cut(parts_.state.term(), parts_.node.term());
    } else if (const History& newer = leaders->lineage.history;
               id.is_set() && newer.id() != id && newer.shared_until(id)) {
        lineage = leaders->lineage;
        is_superseded = is_kept = false;
    }
    const std::span<const Branch> all = lineage.history.branches;
    if (all.empty() && lineage.used_until > 0) {
        return {};
    }
    // A member without a leader does not know whether the others serve.
    std::string alike;
    for (const MemberAddress& member : parts_.options.members) {
        const Report* report = report_of(member.id);
        if (has_leader && report != nullptr && now - report->heard <= kReportFreshFor &&
            report->lineage.history.id() == lineage.history.id()) {
            alike += (alike.empty() ? "" : ",") + std::to_string(member.id) + "=" + member.ingress;
        }
    }
    return encode_visit<HistoryNotice>(
        [&](sbe::Encoder<HistoryNotice>& told) {
            told.set<"hasLeader">(has_leader ? 1 : 0).set<"isSuperseded">(is_superseded ? 1 : 0);
            auto histories = told.group<"histories">();
            for (const Branch& branch : all.last(std::min(all.size(), kReportedBranchesMax))) {
                histories.add()
                    .set<"high">(branch.id.high)
                    .set<"low">(branch.id.low)
                    .set<"isRestored">(branch.cause == BranchCause::kRestored ? 1 : 0);
            }
            // A kept cluster counts as a branch of its own, so no client prefers the recovery that it has
            // overridden.
            if (is_kept && !all.empty()) {
                histories.add()
                    .set<"high">(all.back().id.high)
                    .set<"low">(~all.back().id.low)
                    .set<"isRestored">(0);
            }
            told.data<"alike">(alike);
        },
        sbe::encoded_length<HistoryNotice> + (all.size() + 1) * (sizeof(HistoryId) + 1) + alike.size());
}

void PeerHistories::send(raft::MemberId to, const Lineage& lineage) {
    parts_.links.send<LevelReport>(to, [&](sbe::Encoder<LevelReport>& report) {
        report.set<"newestLevel">(static_cast<std::uint16_t>(kNewestLevel))
            .set<"firstLevel">(static_cast<std::uint16_t>(parts_.options.first_level))
            .set<"usedUntil">(lineage.used_until)
            .set<"isResumed">(is_resumed_ ? 1 : 0);
        auto branches = report.group<"branches">();
        const std::span<const Branch> all = lineage.history.branches;
        for (const Branch& branch : all.last(std::min(all.size(), kReportedBranchesMax))) {
            branches.add()
                .set<"historyHigh">(branch.id.high)
                .set<"historyLow">(branch.id.low)
                .set<"branchPosition">(branch.position)
                .set<"cause">(static_cast<std::uint8_t>(branch.cause));
        }
    });
}

void PeerHistories::send_to_all() {
    const Lineage lineage = own();
    for (const MemberAddress& member : parts_.options.members) {
        if (parts_.links.is_connected(member.id)) {
            send(member.id, lineage);
        }
    }
}

bool PeerHistories::on_message(const Direction& way, std::span<const std::byte> message, Instant now) {
    const auto told = sbe::Decoder<LevelReport>::decode(message);
    if (!told || direction_of(*told) != way) {
        return false;
    }
    Report& report = reports_[way.from];
    report.newest_level = static_cast<Level>(told->get<"newestLevel">());
    report.first_level = static_cast<Level>(told->get<"firstLevel">());
    report.lineage.used_until = told->get<"usedUntil">();
    report.heard = now;
    report.is_recent = true;
    report.is_resumed = told->get<"isResumed">() != 0;
    report.lineage.history.branches.clear();
    for (const auto branch : told->group<"branches">()) {
        report.lineage.history.branches.push_back(
            {.id = {branch.get<"historyHigh">(), branch.get<"historyLow">()},
                .cause = static_cast<BranchCause>(branch.get<"cause">()),
                .position = branch.get<"branchPosition">()});
    }
    judge(now);
    return true;
}

/// The others hear of it before the acknowledgement which lets a leader begin another history there.
void PeerHistories::on_truncate(std::int64_t position) {
    stored_.truncate(position);
    send_to_all();
}

void PeerHistories::renew(Instant now) {
    due_ = now + kLevelReportInterval;
    reported_ = own_history().id();
    for (auto& [member, report] : reports_) {
        report.is_recent = now - report.heard <= kLevelReportLife;
    }
    send_to_all();
    judge(now);
}

const PeerHistories::Report* PeerHistories::report_of(raft::MemberId member) const {
    const auto found = reports_.find(member);
    return found == reports_.end() || !found->second.is_recent || !parts_.links.has_met(member)
               ? nullptr
               : &found->second;
}

std::string PeerHistories::difference_text(
    raft::MemberId member, const Lineage& lineage, bool has_majority) const {
    const Lineage& other = reports_.at(member).lineage;
    if (is_recovered_from(other, lineage)) {
        return left_behind_text(
            member, parts_.options, recovered_at(other.history, lineage.history.id()).value_or(0));
    }
    const std::optional<std::int64_t> branch = recovered_at(lineage.history, other.history.id());
    const raft::Member* listed = parts_.node.membership().find(member);
    if (branch && listed != nullptr && parts_.former.disk_of(member) == listed->disk) {
        return kept_in_vain_text(member, *branch);
    }
    return stranger_text(member, has_majority || is_recovered_from(lineage, other));
}

void PeerHistories::judge(Instant now) {
    const Lineage lineage = own();
    std::set<raft::MemberId> strangers;
    differences_.clear();
    const auto agreeing = std::ranges::count_if(reports_, [&lineage](const auto& each) {
        return each.second.is_recent && are_related(lineage, each.second.lineage);
    });
    const bool has_majority = 2 * (agreeing + 1) > std::ssize(parts_.options.members);
    for (const auto& [member, report] : reports_) {
        if (are_related(lineage, report.lineage)) {
            continue;
        }
        strangers.insert(member);
        // One whose disk was given up is told that instead.
        if (!report.is_recent || !parts_.former.hears(member)) {
            continue;
        }
        differences_.push_back(difference_text(member, lineage, has_majority));
        if (!strangers_.contains(member) && parts_.options.on_error) {
            parts_.options.on_error({ErrorCode::kGeneric, differences_.back()});
        }
    }
    strangers_ = std::move(strangers);
    is_left_behind_ = std::ranges::any_of(
        reports_, [&lineage](const auto& each) { return is_recovered_from(each.second.lineage, lineage); });
    end_if_outnumbered(lineage, now);
}

void PeerHistories::end_if_outnumbered(const Lineage& lineage, Instant now) {
    const auto against = std::ranges::count_if(strangers_, [&](raft::MemberId member) {
        const Report& report = reports_.at(member);
        // Under `memory` a member that was given up returns with a disk that nobody knows.
        return report.is_recent && parts_.options.find(member) != nullptr && parts_.former.hears(member) &&
               !is_recovered_from(lineage, report.lineage);
    });
    if (2 * against <= std::ssize(parts_.options.members)) {
        outnumbered_since_.reset();
        return;
    }
    outnumbered_since_ = outnumbered_since_.value_or(now);
    if (now - *outnumbered_since_ < kOutnumberedMax || error_) {
        return;
    }
    const raft::MemberId other = *strangers_.begin();
    error_ = {ErrorCode::kGeneric,
        "this member's directory is of another cluster or history than most members': it has " +
            lineage_text(lineage) + ", and member " + std::to_string(other) + " has " +
            lineage_text(reports_.at(other).lineage) + "; check `dir` and [members], or " + export_first() +
            "move the directory aside, start with an empty one, and run "
            "`fulmar cluster replace " +
            std::to_string(parts_.options.id) + " --dir DRIVER-DIR` on the leader's host"};
}

}  // namespace fulmar::cluster
