#include "cluster_member/membership/level_steps.h"

#include <algorithm>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/plant.h"
#include "cluster/export_advice.h"
#include "cluster/state_machine.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/log_appender.h"
#include "cluster_member/membership/peer_histories.h"
#include "raft/given_up_disks.h"
#include "raft/node.h"

namespace fulmar::cluster {
namespace {

bool is_other_member(const raft::Member& member, raft::MemberId own) {
    return member.id != own && !raft::stands_for_given_up(member);
}

}  // namespace

std::optional<Level> LevelSteps::level_known_by(raft::MemberId member) const {
    const PeerHistories::Report* report = parts_.peers.report_of(member);
    return report != nullptr ? std::optional(report->newest_level) : std::nullopt;
}

/// Its log may still hold a history that an earlier leader began and never committed. Beside a new one, that
/// would look like the directory of another cluster.
std::optional<raft::MemberId> LevelSteps::unmatched_member() const {
    for (const raft::Member& member : parts_.node.membership().members) {
        if (is_other_member(member, parts_.options.id) && parts_.node.acknowledged_by(member.id) < 0) {
            return member.id;
        }
    }
    return std::nullopt;
}

/// A quorum raises level 1, so a dead leader may hold an id that was never committed. All leaders derive that
/// id from the members' disks, and so their logs stay related. A log that names no disks has needed every
/// voter.
HistoryId LevelSteps::new_history_id(BranchCause cause) const {
    const raft::Membership& membership = parts_.node.membership();
    const bool is_derived = cause == BranchCause::kUpgraded && membership.names_disks();
    std::vector<std::uint64_t> words{is_derived ? 0 : static_cast<std::uint64_t>(parts_.node.term())};
    for (const raft::Member& member :
        is_derived ? std::span(membership.members) : std::span<const raft::Member>()) {
        words.insert(words.end(), {static_cast<std::uint64_t>(member.id), member.disk.high, member.disk.low});
    }
    const MacKey::Code code = (is_derived ? MacKey(Secret{}) : draws_).sign(std::as_bytes(std::span(words)));
    return {base::load_le<std::uint64_t>(code.data(), 0),
        base::load_le<std::uint64_t>(code.data(), sizeof(std::uint64_t)) | 1};
}

bool LevelSteps::raise(Level level) {
    const BranchCause cause = parts_.state.is_unused() ? BranchCause::kCreated : BranchCause::kUpgraded;
    if (!(parts_.state.history().branches.empty()
                ? parts_.log.append_history(level, new_history_id(cause), cause)
                : parts_.log.append_level(level))) {
        return false;
    }
    appended_in_ = parts_.node.term();
    appended_ = level;
    return true;
}

bool LevelSteps::settle_first_level() {
    if (parts_.state.history().level >= kOldestServedLevel) {
        return true;
    }
    if (appended_in_ == parts_.node.term()) {
        return false;
    }
    if (!parts_.state.is_unused()) {
        (void)raise(kOldestServedLevel);
        return false;
    }
    Level level = parts_.options.first_level;
    for (const raft::Member& member : parts_.node.membership().members) {
        if (!is_other_member(member, parts_.options.id)) {
            continue;
        }
        const PeerHistories::Report* report = parts_.peers.report_of(member.id);
        if (report == nullptr) {
            return false;
        }
        level = std::min({level, report->newest_level, report->first_level});
    }
    if (!unmatched_member()) {
        (void)raise(std::max(level, kOldestServedLevel));
    }
    return false;
}

std::string LevelSteps::upgrade_obstacles() const {
    std::string text;
    if (parts_.state.history().level == kNewestLevel) {
        return text;
    }
    for (const raft::Member& member : parts_.node.membership().members) {
        if (!is_other_member(member, parts_.options.id)) {
            continue;
        }
        if (const std::optional<Level> known = level_known_by(member.id); known < kNewestLevel) {
            text += (text.empty() ? "member " : ", and member ") + std::to_string(member.id) +
                    (known ? " runs an older version" : " does not answer");
        }
    }
    return text;
}

Status LevelSteps::upgrade() {
    if (parts_.state.history().level == kNewestLevel ||
        (appended_in_ == parts_.node.term() && appended_ == kNewestLevel)) {
        return Done{};
    }
    if (const std::string obstacles = upgrade_obstacles(); !obstacles.empty()) {
        return fail(ErrorCode::kGeneric,
            "the level stays as it is, since " + obstacles +
                ": run this version on every member, or remove a member that is gone for good");
    }
    if (const auto member = unmatched_member()) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "member " + std::to_string(*member) +
                " does not follow the leader yet: see `fulmar cluster status`, and try again");
    }
    if (!raise(kNewestLevel)) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable, "the log takes nothing now: try again");
    }
    return Done{};
}

Status LevelSteps::check_newcomer(raft::MemberId member) const {
    const std::string name = "member " + std::to_string(member);
    if (!parts_.peers.hears(member)) {
        return fail(ErrorCode::kGeneric, name + " has the directory of another cluster or history: " +
                                             export_first() + "start it with an empty directory");
    }
    const Level level = parts_.state.history().level;
    if (level_known_by(member).value_or(level) < level) {
        return fail(ErrorCode::kGeneric, name + " runs an older version, which cannot read a log of level " +
                                             std::to_string(static_cast<int>(level)) + ": upgrade it first");
    }
    return Done{};
}

bool LevelSteps::has_old_readers() const {
    return knows_level_ && !parts_.state.history().has_cautions();
}

/// A member that starts from an old snapshot has an old level, until it has applied the log.
void LevelSteps::await_level() {
    if (first_commit_ == 0 && parts_.node.leader() != raft::kNobody) {
        first_commit_ = parts_.node.role() == raft::Role::kLeader
                            ? parts_.node.log_end()
                            : std::max(parts_.node.commit(), parts_.node.leader_commit());
    }
    knows_level_ = first_commit_ > 0 && !parts_.state.is_unused() && parts_.state.position() >= first_commit_;
}

}  // namespace fulmar::cluster
