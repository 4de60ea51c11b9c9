// What a member tells its operators, and does for them.
#include <algorithm>

#include "cluster/history_entries.h"
#include "cluster_member/member.h"
#include "health/member_status.h"
#include "health/trouble_list.h"
#include "raft/given_up_disks.h"

namespace fulmar::cluster {
namespace {

/// What is left of an answer for them; the log has all.
constexpr std::size_t kDifferencesBytesMax = 2 * 1024;
/// The differences, the backups and the troubles share this much of an answer.
constexpr std::size_t kListsBytesMax = std::size_t{5} * 1024;

StatusRole status_role(raft::Role role) {
    switch (role) {
        case raft::Role::kLearner: return StatusRole::kLearner;
        case raft::Role::kFollower: return StatusRole::kFollower;
        case raft::Role::kPreCandidate:
        case raft::Role::kCandidate: return StatusRole::kCandidate;
        case raft::Role::kLeader: return StatusRole::kLeader;
    }
    return StatusRole::kFollower;
}

/// The figures say which remedies the members take from another machine.
std::vector<std::byte> cause_for_tools(std::optional<health::Cause> cause, const MemberOptions& options) {
    if (!cause) {
        return {};
    }
    cause->trouble.when("admins", !options.admins.empty()).when("remote", options.remote_commands);
    return encode_cause(*cause);
}

bool is_peer(const MemberHealth& health, raft::MemberId member, Standing standing) {
    const auto peer = std::ranges::find(health.peers, member, &PeerHealth::id);
    return peer != health.peers.end() && peer->standing == standing;
}

}  // namespace

void Member::on_status(sbe::Encoder<StatusAnswer>& answer) {
    answer.set<"memberId">(options_.id)
        .set<"leaderId">(present_leader(node_))
        .set<"term">(node_.term())
        .set<"beginPosition">(log_->begin_position())
        .set<"endPosition">(node_.log_end())
        .set<"durablePosition">(node_.durable())
        .set<"commitPosition">(node_.commit())
        .set<"appliedPosition">(state_.position())
        .set<"snapshotPosition">(snapshots_.newest())
        .set<"stateHash">(state_.hash())
        .set<"sessions">(static_cast<std::uint32_t>(state_.sessions().size()))
        .set<"role">(status_role(node_.role()))
        .set<"durability">(static_cast<std::uint8_t>(options_.durability))
        .set<"isServing">(is_serving() ? 1 : 0);
    auto members = answer.group<"members">();
    for (const raft::Member& member : node_.membership().members) {
        if (raft::stands_for_given_up(member)) {
            continue;
        }
        const MemberAddress* address = options_.find(member.id);
        const bool is_own = member.id == options_.id;
        auto entry = members.add();
        entry.set<"id">(member.id)
            .set<"isVoter">(member.is_voter ? 1 : 0)
            .set<"isConnected">(is_own || links_.is_connected(member.id) ? 1 : 0)
            .set<"acknowledged">(is_own ? node_.durable() : node_.acknowledged_by(member.id))
            .set<"diskHigh">(member.disk.high)
            .set<"diskLow">(member.disk.low)
            .set<"protocol">(static_cast<std::uint16_t>(is_own ? kOwnProtocol : links_.protocol(member.id)));
        const auto link_mode = health_.link_mode(member.id, now_);
        entry.set<"linkMode">(link_mode ? static_cast<std::int8_t>(*link_mode) : std::int8_t{-1});
        entry.set<"placement">(health_.placement(member.id));
        entry.data<"ingress">(address != nullptr ? std::string_view(address->ingress) : std::string_view());
    }
    auto differences = answer.group<"differences">();
    std::size_t room = kDifferencesBytesMax;
    for (const std::vector<std::string>* lines :
        {&membership_.histories.differences(), &comparison_.differences()}) {
        for (const std::string& line : *lines) {
            const std::string_view text = std::string_view(line).substr(0, room);
            room -= text.size();
            if (!text.empty()) {
                differences.add().data<"text">(text);
            }
        }
    }
    MemberHealth current = health();
    current.is_suspended = state_.is_suspended();
    current.set_snapshot_age(clock_ns());
    encode_health(answer, current, is_apart());
    answer.data<"directory">(client_.dir());
    while (!(is_slicing_ && now_ < cause_fresh_until_) && !step_towards_cause()) {
    }
    health::Troubles troubles = own_troubles();
    if (node_.role() == raft::Role::kLeader) {
        add_followers_troubles(troubles);
    }
    answer.data<"layerTrouble">(std::string_view());
    tell_history(answer);
    // The claim that a restore has made stands for no backup yet.
    std::vector<BackupClaim> claims(state_.backups().begin(), state_.backups().end());
    std::erase_if(claims, [this](const BackupClaim& each) {
        return each.head == BackupHead{} && each.is_inherited_by(state_.history().branches.back());
    });
    const auto backups = encode_backup_claims(claims);
    answer.data<"backups">(backups);
    const std::string names = link_names();
    const std::size_t left =
        kListsBytesMax -
        std::min(kDifferencesBytesMax - room + backups.size() + names.size(), kListsBytesMax);
    std::vector<std::byte> cause = cause_for_tools(cause_.cause(), options_);
    cause.resize(cause.size() <= left ? cause.size() : 0);
    std::vector<std::byte> list = encode_troubles(troubles, left - cause.size());
    list.insert(list.end(), cause.begin(), cause.end());
    answer.data<"troubles">(list);
    answer.data<"linkNames">(names);
}

std::string Member::link_names() const {
    constexpr std::size_t kNamesBytesMax = 1024;
    std::string lines;
    for (const MemberAddress& member : options_.members) {
        const std::string name = certificate_name(member.id);
        if (!name.empty() && lines.size() < kNamesBytesMax) {
            lines += std::to_string(member.id) + " " + name + "\n";
        }
    }
    return lines;
}

void Member::tell_history(sbe::Encoder<StatusAnswer>& answer) const {
    const History& history = state_.history();
    const Branch branch = history.branches.empty() ? Branch{} : history.branches.back();
    // The level of a log that nothing was applied of is not known.
    answer.set<"level">(state_.is_unused() ? std::uint16_t{0} : static_cast<std::uint16_t>(history.level))
        .set<"newestLevel">(static_cast<std::uint16_t>(kNewestLevel))
        .set<"historyHigh">(branch.id.high)
        .set<"historyLow">(branch.id.low)
        .set<"branchPosition">(branch.position)
        .set<"branchCause">(static_cast<std::uint8_t>(branch.cause))
        .set<"areReplaysOpen">(0)
        .set<"clusterTime">(health_.time().at(now_));
    answer.data<"upgradeObstacles">(membership_.levels.upgrade_obstacles());
}

void Member::reload(const MemberOptions& fresh) {
    options_.key = fresh.key;
    options_.other_key = fresh.other_key;
    options_.admins = fresh.admins;
    options_.login_digests = fresh.login_digests;
    options_.backup_clients = fresh.backup_clients;
    options_.remote_commands = fresh.remote_commands;
    options_.layer.writers = fresh.layer.writers;
    options_.layer.logins = fresh.layer.logins;
    options_.layer.writers_digest = fresh.layer.writers_digest;
    links_.on_keys();
    if (layer_) {
        layer_->on_reload();
    }
}

void Member::check_logins() {
    requests_.server().tickets().revoke_all();
    clients_.sessions().check_logins();
}

std::string Member::why_not_serving() const {
    if (node_.leader() == raft::kNobody) {
        return "there is no leader now: try again";
    }
    if (node_.leader() == options_.id) {
        return "this member was elected but does not serve yet: see `fulmar cluster status`, and try again";
    }
    return "this member does not lead: ask member " + std::to_string(node_.leader());
}

Status Member::on_add(std::int32_t member, std::string_view address, std::string_view ingress) {
    if (!is_serving()) {
        return fulmar::fail(ErrorCode::kGeneric, why_not_serving());
    }
    return membership_.commands.add(member, address, ingress, now_);
}

Status Member::on_retire_backup(std::string_view name) {
    return is_serving() ? requests_.backups().retire(name)
                        : fulmar::fail(ErrorCode::kGeneric, why_not_serving());
}

Status Member::on_verb(OperatorVerb verb, std::int32_t member) {
    if (verb == OperatorVerb::kShutdown) {
        is_shutdown_asked_ = true;
        return Done{};
    }
    if (verb == OperatorVerb::kFound) {
        return membership_.founding.found(member);
    }
    if (!is_serving()) {
        return fulmar::fail(ErrorCode::kGeneric, why_not_serving());
    }
    const auto append_action = [this](ClusterAction action) -> Status {
        return appender_.append_action(action)
                   ? Status(Done{})
                   : Status(fulmar::fail(
                         ErrorCode::kResourceTemporarilyUnavailable, "the log takes nothing now: try again"));
    };
    switch (verb) {
        case OperatorVerb::kTransfer:
            if (comparison_.is_apart(member)) {
                return fulmar::fail(ErrorCode::kGeneric, "member " + std::to_string(member) +
                                                             " differs from a quorum and cannot lead: see "
                                                             "`fulmar cluster status`");
            }
            if (is_peer(health(), member, Standing::kOtherDisk)) {
                return fulmar::fail(ErrorCode::kGeneric,
                    "member " + std::to_string(member) +
                        (health().has_only_restarted(member) ? " has no vote" : " has lost its disk") +
                        " and cannot lead: see `fulmar cluster status`");
            }
            if (health().peer(member).has(kSignLacksIngress) && !health().lacks_ingress) {
                return fulmar::fail(
                    ErrorCode::kGeneric, "clients cannot reach member " + std::to_string(member) +
                                             ": first repair the interface of its [ingress] address");
            }
            if (is_peer(health(), member, Standing::kPermanentLearner)) {
                return fulmar::fail(ErrorCode::kGeneric,
                    "member " + std::to_string(member) +
                        " is a learner and cannot lead: first run `fulmar cluster promote " +
                        std::to_string(member) + "`");
            }
            for (const health::Trouble& told : views_.followers_troubles(now_)) {
                if (told.kind == health::Kind::kNoContainer && told.subject == std::to_string(member)) {
                    return fulmar::fail(ErrorCode::kResourceTemporarilyUnavailable, words_for(told).text);
                }
            }
            // The log would take nothing while the leader waits for it.
            if (is_peer(health(), member, Standing::kUnreachable)) {
                return fulmar::fail(ErrorCode::kResourceTemporarilyUnavailable,
                    "member " + std::to_string(member) + " does not answer and cannot lead: start it first");
            }
            return node_.transfer(member);
        case OperatorVerb::kSnapshot: return append_action(ClusterAction::kSnapshot);
        case OperatorVerb::kSuspend: return append_action(ClusterAction::kSuspend);
        case OperatorVerb::kResume:
            FULMAR_TRY_VOID(membership_.supersession.check_resumable());
            return append_action(ClusterAction::kResume);
        case OperatorVerb::kUpgrade: return membership_.levels.upgrade();
        case OperatorVerb::kReplace: return membership_.commands.replace(member);
        case OperatorVerb::kAdd: return on_add(member, {}, {});  // It is refused, since it has no address.
        case OperatorVerb::kRetireBackup: return on_retire_backup({});  // This one has no name.
        case OperatorVerb::kPromote: return membership_.commands.promote(member);
        case OperatorVerb::kDemote:
            return membership_.commands.dismiss(member, MemberRole::kLearner, layer());
        case OperatorVerb::kRemove:
            return membership_.commands.dismiss(member, MemberRole::kRemoved, layer());
        default: break;  // Questions change nothing.
    }
    return Done{};
}

}  // namespace fulmar::cluster
