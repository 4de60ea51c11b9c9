#include "cluster_member/membership/level_steps.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "base/plant.h"
#include "cluster/export_advice.h"
#include "cluster/level_schema.h"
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
    if (const PeerHistories::Report* report = parts_.peers.report_of(member)) {
        return report->newest_level;
    }
    const bool is_older = parts_.links.is_connected(member) && parts_.links.has_session(member) &&
                          parts_.links.protocol(member) < LevelSchema::kProtocol;
    return is_older ? std::optional(Level::kFirst) : std::nullopt;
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

bool LevelSteps::begin_history(Level level, BranchCause cause) {
    FULMAR_SIM_ASSERT(
        appended_in_ != parts_.node.term(), "a second history in one term would have the same id");
    std::array<std::byte, sizeof(raft::Term)> term{};
    base::store_le(term.data(), 0, parts_.node.term());
    const MacKey::Code code = draws_.sign(term);
    const HistoryId id{base::load_le<std::uint64_t>(code.data(), 0),
        base::load_le<std::uint64_t>(code.data(), sizeof(std::uint64_t)) | 1};
    if (!parts_.log.append_history(level, id, cause)) {
        return false;
    }
    appended_in_ = parts_.node.term();
    appended_ = level;
    return true;
}

bool LevelSteps::append_newest_level() {
    if (parts_.state.history().branches.empty()) {
        return begin_history(kNewestLevel, BranchCause::kUpgraded);
    }
    if (!parts_.log.append_level(kNewestLevel)) {
        return false;
    }
    appended_in_ = parts_.node.term();
    appended_ = kNewestLevel;
    return true;
}

bool LevelSteps::settle_first_level() {
    if (!parts_.state.is_unused()) {
        return true;
    }
    if (appended_in_ == parts_.node.term()) {
        return false;
    }
    Level level = parts_.options.first_level;
    bool knows_all = !unmatched_member();
    for (const raft::Member& member : parts_.node.membership().members) {
        if (!is_other_member(member, parts_.options.id)) {
            continue;
        }
        const std::optional<Level> known = level_known_by(member.id);
        knows_all = knows_all && known;
        level = std::min(level, known.value_or(level));
        if (const PeerHistories::Report* report = parts_.peers.report_of(member.id)) {
            level = std::min(level, report->first_level);
        }
    }
    if (level < Level::kHistory) {
        return true;
    }
    if (knows_all) {
        (void)begin_history(level, BranchCause::kCreated);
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
    if (!append_newest_level()) {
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
    return knows_level_ && parts_.state.history().level < Level::kCautions;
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
