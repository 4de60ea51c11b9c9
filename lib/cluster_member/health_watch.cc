#include "cluster_member/health_watch.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include "cluster/state_machine.h"
#include "cluster_member/former_members.h"
#include "cluster_member/snapshot_keeper.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kHealthInterval = milliseconds(20);

/// Returns a length of time such as "12 ms" or "3600 s".
std::string rounded_time(Duration time) {
    const std::int64_t ms = (std::abs(time.ns) + 500'000) / 1'000'000;
    return ms < 10'000 ? std::to_string(ms) + " ms" : std::to_string((ms + 500) / 1'000) + " s";
}

}  // namespace

bool HealthWatch::Lasting::is_due(bool is_troubled, Instant now) {
    if (!is_troubled) {
        *this = {};
        return false;
    }
    since_ = since_.value_or(now);
    return now - *since_ >= seconds(1) && !std::exchange(is_reported_, true);
}

HealthWatch::HealthWatch(const Parts& parts)
    : parts_(parts), vitals_(parts.options, parts.links, parts.clock), disk_(parts.storage) {
    on_members();
}

void HealthWatch::on_members() {
    std::vector<PeerHealth> peers;
    for (const MemberAddress& member : parts_.options.members) {
        if (member.id != parts_.options.id) {
            peers.push_back(health_.peer(member.id));
        }
    }
    health_.peers = std::move(peers);
    look_at_ = {};
}

bool HealthWatch::on_message(const Direction& way, std::span<const std::byte> message) {
    if (!vitals_.on_message(way, message, {health_.standing, !parts_.snapshots.failure().empty()})) {
        return false;
    }
    if (!time_.is_known()) {
        look_at_ = {};
    }
    return true;
}

void HealthWatch::on_failed_query(const Error& error) {
    if (health_.failed_queries++ == 0) {
        warn("a query has failed, and its client got the reason; further failures are only counted: " +
             error.message);
    }
}

void HealthWatch::set_lost_clients(bool has_lost) {
    if (!std::exchange(health_.has_lost_clients, has_lost) && has_lost) {
        warn(std::string(kLostClients) +
             "; start them, or let another member lead with `fulmar cluster transfer ID`");
    }
}

void HealthWatch::warn(std::string line) const {
    if (parts_.options.on_error) {
        parts_.options.on_error({ErrorCode::kGeneric, std::move(line)});
    }
}

void HealthWatch::look(Instant now) {
    look_at_ = now + (time_.is_known() ? kHealthInterval : parts_.options.heartbeat_interval / 4);
    vitals_.poll(now, !time_.is_known());
    look_at_members(now);
    look_at_seats();
    look_at_clocks(now);
    look_at_disk(now);
    look_at_backups(now);
    health_.is_suspended = parts_.state.is_suspended();
    health_.snapshot_time_ns = parts_.snapshots.newest_time_ns();
    health_.snapshot_failure = parts_.snapshots.failure();
    // A leader takes no snapshots. It copies those of its followers, so their failures are its own.
    if (health_.snapshot_failure.empty() && parts_.node.role() == raft::Role::kLeader) {
        for (const PeerHealth& peer : health_.peers) {
            const auto told = vitals_.told(peer.id);
            if (told && told->is_snapshot_failing && vitals_.answers(peer.id, now)) {
                health_.snapshot_failure = "member " + std::to_string(peer.id) +
                                           " could not take it, and that member's status and output say why";
            }
        }
    }
}

void HealthWatch::look_at_members(Instant now) {
    const raft::Node& node = parts_.node;
    const raft::Membership& membership = node.membership();
    const bool leads = node.role() == raft::Role::kLeader;
    // A follower that asks for votes still names the leader that it has lost.
    health_.has_leader = node.leader() != raft::kNobody && (leads || node.hears_leader());

    // A new leader's commit position is an old one until its term's first event is committed.
    const std::int64_t leader_commit = leads ? node.commit() : node.leader_commit();
    const bool has_term = node.terms().last_term() == node.term();
    const bool is_current = !has_term || leader_commit > node.terms().entries().back().base;
    catching_up_.look({.leader_commit = health_.has_leader && is_current ? leader_commit : 0,
                          .commit = node.commit(),
                          .applied = has_term ? parts_.state.position() : 0},
        now);
    const bool is_sound = catching_up_.is_caught_up() && node.missing_until() == 0;
    const SeatPart own_part = part_in(parts_.state.seats(), parts_.options.id);
    health_.standing = standing_of({.id = parts_.options.id,
                                       .disk = node.disk(),
                                       .told = is_sound ? Standing::kVoter : Standing::kCatchingUp,
                                       .stays_learner = own_part == SeatPart::kLearner},
        membership);
    // The leader may stop sending before the membership without this member has arrived.
    if ((own_part == SeatPart::kRemoved || was_removed_) && !health_.has_leader) {
        health_.standing = Standing::kRemoved;
    }

    std::size_t sound_peers = 0;
    std::size_t silent_peers = 0;
    for (PeerHealth& peer : health_.peers) {
        const bool lags = leads && node.acknowledged_by(peer.id) < 0;
        const Standing told = vitals_.told(peer.id)
                                  .value_or(PeerVitals::Told{lags ? Standing::kCatchingUp : Standing::kVoter})
                                  .standing;
        peer.answers = vitals_.answers(peer.id, now);
        peer.standing = standing_of({peer.id, peer.answers, parts_.former.disk_of(peer.id), told,
                                        part_in(parts_.state.seats(), peer.id) == SeatPart::kLearner},
            membership);
        peer.clock_difference = vitals_.clocks().difference(peer.id, now);
        sound_peers += peer.answers && told == Standing::kVoter ? 1 : 0;
        silent_peers += peer.answers ? 0 : 1;
    }
    count_failures(health_, parts_.options.id, membership, parts_.options.durability);
    // A member that joins with an old snapshot knows only the disks of that time. A quorum of voters knows
    // better. Its peers answer one after the other, so one that is still silent may complete that quorum.
    if (health_.standing == Standing::kOtherDisk && sound_peers > 0 &&
        sound_peers + silent_peers >= membership.majority()) {
        health_.needs_recovery = false;
    }
    // A second recovery would start a second cluster.
    if (health_.needs_recovery && is_left_behind_) {
        health_.needs_recovery = false;
        health_.standing = Standing::kRemoved;
    }
    // A member that has just installed a snapshot may judge by an old membership until it hears the leader.
    if (lost_quorum_.is_due(health_.needs_recovery, now)) {
        warn(
            std::string(
                health_.is_in_memory
                    ? "too many members have restarted under durability `memory` to elect a leader: "
                    : "too many members have other disks than this member's log names, so it can elect no leader: ") +
            "if `fulmar cluster status --members ID=HOST:PORT,...` shows a leader, this directory is of another cluster; "
            "if not, stop all members and run `fulmar cluster recover DIR` on the directory that has the "
            "longest log");
    }
    health_.needs_recovery = lost_quorum_.has_lasted();
}

void HealthWatch::look_at_seats() {
    const std::vector<raft::Member>& members = parts_.node.membership().members;
    const auto leaving = std::ranges::find_if(members, [this](const raft::Member& each) {
        return each.is_voter && part_in(parts_.state.seats(), each.id) != SeatPart::kVoter;
    });
    // A member that is behind has the seats of an earlier time.
    health_.leaving =
        leaving != members.end() && health_.why_not_ready().empty() ? leaving->id : raft::kNobody;
}

void HealthWatch::look_at_clocks(Instant now) {
    const QuorumClock::Verdict verdict = vitals_.clocks().judge(parts_.node.membership(), now);
    if (verdict.offset) {
        time_.aim_at(*verdict.offset);
    }
    time_.advance(now, parts_.node.role() == raft::Role::kLeader);
    parts_.node.campaign_last(verdict.is_own_wrong);

    health_.is_clock_wrong = verdict.is_own_wrong;
    const std::int64_t cluster_ns = std::max(time_.at(now), parts_.state.time_ns());
    health_.time_ahead = Duration{time_.is_known() ? cluster_ns - time_.quorum_at(now) : 0};
    if (wrong_clock_.is_due(health_.is_clock_wrong, now)) {
        warn("this member's clock is " + describe_clocks() +
             ", so it campaigns last: check the time synchronisation of these machines");
    }
    if (time_ahead_.is_due(health_.time_ahead > kTimeAheadMax, now)) {
        warn(
            "the cluster's time is " + rounded_time(health_.time_ahead) +
            " ahead of the members' clocks, which were set back; it never decreases, and loses 1 ms a second "
            "until they agree: check the time synchronisation");
    }
}

std::string HealthWatch::describe_clocks() const {
    std::string text;
    for (const PeerHealth& peer : health_.peers) {
        if (peer.clock_difference && std::abs(peer.clock_difference->ns) > kClockDifferenceMax.ns) {
            text += (text.empty() ? "" : " and ") + rounded_time(*peer.clock_difference) +
                    (peer.clock_difference->ns < 0 ? " ahead of member " : " behind member ") +
                    std::to_string(peer.id) + "'s";
        }
    }
    return text;
}

void HealthWatch::look_at_disk(Instant now) {
    disk_.poll(now);
    health_.disk_free = disk_.free();
    const std::int64_t reserve = parts_.options.disk_reserve();
    const bool is_low = health_.disk_free >= 0 && health_.disk_free < reserve;
    if (!std::exchange(health_.is_disk_low, is_low) && is_low) {
        warn(
            "the member's disk has less than " + std::to_string(reserve >> 20) +
            " MiB free, and the member ends when it is full: first make room for two snapshots and a segment "
            "on every member's disk; then run `fulmar cluster snapshot`, and again when the status shows the "
            "new snapshot, so that old log is removed");
    }
}

void HealthWatch::look_at_backups(Instant now) {
    health_.backups.clear();
    health_.backup_trouble.clear();
    const LogForBackups log = parts_.snapshots.log_for_backups();
    // A member that catches up has the claims of an earlier time.
    if (!parts_.state.limits_own_log() && health_.standing == Standing::kVoter) {
        for (const BackupClaim& claim : parts_.state.backups()) {
            health_.backups.push_back(judge_backup(claim, log));
        }
    }
    const auto worst = std::ranges::max_element(health_.backups, {}, &BackupHealth::state);
    const BackupClaimState state = worst == health_.backups.end() ? BackupClaimState::kFine : worst->state;
    if (state != BackupClaimState::kFine) {
        health_.backup_trouble = describe_backup(*worst, log, parts_.options.members);
    }
    const bool is_lost = state == BackupClaimState::kLost;
    const bool is_newly_high = high_backup_.is_due(state != BackupClaimState::kFine && !is_lost, now);
    if (lost_backup_.is_due(is_lost, now) || is_newly_high) {
        warn(health_.backup_trouble);
    }
}

}  // namespace fulmar::cluster
