#include "cluster_member/health/health_watch.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "client/shortage_state.h"
#include "cluster/state_machine.h"
#include "cluster_member/membership/former_members.h"
#include "cluster_member/snapshot_keeper.h"
#include "health/space_trouble.h"
#include "health/trouble_list.h"
#include "port/endpoint.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kHealthInterval = milliseconds(20);
/// It takes a pass over all counters of the driver.
constexpr Duration kLinkLookPause = milliseconds(500);
/// What is left of a message between members.
constexpr std::size_t kLinkTroublesBytesMax = 1050;

/// Clocks are set one after another, and members answer one after another. Some troubles count only after
/// this time.
constexpr Duration kTroubleSettles = seconds(1);
constexpr Duration kJavaStarts = seconds(5);

/// Returns after how long the member's output names a trouble. It leaves out what every election or restart
/// brings, and what another part reports with its cause.
std::optional<Duration> warning_delay(const health::Trouble& trouble, const MemberHealth& own) {
    using health::Kind;
    const bool is_own = trouble.subject == std::to_string(own.id);
    switch (trouble.kind) {
        case Kind::kSuperseded:
        case Kind::kNeedsRecovery:
        case Kind::kClientsLost:
        case Kind::kMayFoundAlone: return Duration{};
        case Kind::kSessionsFull:
        case Kind::kFeedFull:
        case Kind::kDiskLow: return is_own ? std::optional(Duration{}) : std::nullopt;
        case Kind::kIngressLost: return is_own ? std::optional(kTroubleSettles) : std::nullopt;
        // A new leader takes over a stall, and usually ends it at once.
        case Kind::kNoCommits: return own.leads ? std::optional(kTroubleSettles / 2) : std::nullopt;
        case Kind::kZoneNotReady:
        case Kind::kZoneBehind:
        case Kind::kAnswersLost: return Duration{};
        case Kind::kRestarted: return own.is_in_memory ? std::nullopt : std::optional(kTroubleSettles);
        case Kind::kLostDisk:
        case Kind::kWaitsForRoom:
        case Kind::kZonesSimilar:
        case Kind::kTimeAhead:
        case Kind::kClaimHigh:
        case Kind::kClaimNearLimit:
        case Kind::kClaimLost: return kTroubleSettles;
        case Kind::kNoContainer: return own.container == ContainerState::kHangs ? Duration{} : kJavaStarts;
        case Kind::kClockWrong: return own.is_clock_wrong ? std::optional(kTroubleSettles) : std::nullopt;
        case Kind::kNoLeader:
            return own.is_new && (own.caller || !own.may_found) ? std::optional(Duration{}) : std::nullopt;
        default: return std::nullopt;
    }
}

/// The manual's own steps pass through some troubles, and a device may get its link after the member's start.
/// A limit that is reached is no fault of the member.
bool counts_as_error(health::Kind kind) {
    using enum health::Kind;
    return kind != kNoLeader && kind != kMayFoundAlone && kind != kLostDisk && kind != kRestarted &&
           kind != kIngressLost && kind != kNoCommits && kind != kAnswersLost && kind != kSessionsFull &&
           kind != kFeedFull && kind != kZoneNotReady && kind != kZoneBehind && kind != kNoContainer;
}

std::uint8_t signs_for_peers(const MemberHealth& own) {
    return static_cast<std::uint8_t>(
        (own.is_disk_low ? kSignDiskLow : 0) | (own.lacks_ingress ? kSignLacksIngress : 0) |
        (own.is_sought ? kSignSought : 0) | (own.is_stopped ? kSignStopped : 0) |
        (own.stall != Stall::kNone ? kSignStalled : 0) | (own.is_feed_full ? kSignFeedFull : 0) |
        (own.no_space ? kSignNoSpace : 0) | (own.is_in_memory || own.ran_in_memory ? kSignRanInMemory : 0));
}

}  // namespace

HealthWatch::HealthWatch(const Parts& parts)
    : parts_(parts),
      vitals_(parts.options, parts.links, parts.clock),
      disk_(parts.storage),
      counters_(parts.options, parts.client),
      placement_counter_(client::own_placement_counter(parts.client)),
      space_lacking_(client::find_shortage(parts.client.counters(), layout::counter_type::kSpaceLacking)),
      full_control_port_(
          client::find_shortage(parts.client.counters(), layout::counter_type::kFullControlPort)) {
    health_.id = parts.options.id;
    on_members();
}

void HealthWatch::on_members() {
    std::vector<PeerHealth> peers;
    health_.addresses.clear();
    for (const MemberAddress& member : parts_.options.members) {
        health_.addresses +=
            (health_.addresses.empty() ? "" : ",") + std::to_string(member.id) + "=" + member.ingress;
        if (member.id != parts_.options.id) {
            peers.push_back(health_.peer(member.id));
        }
    }
    health_.peers = std::move(peers);
    lags_.clear();
    look_at_ = {};
}

bool HealthWatch::on_message(const Direction& way, std::span<const std::byte> message) {
    if (!vitals_.on_message(way, message,
            {health_.standing, !parts_.snapshots.failure().empty(), signs_for_peers(health_),
                health_.layer_state, placement(health_.id)})) {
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

void HealthWatch::publish(Instant now) {
    health_.set_snapshot_age(time_.at(now));
    counters_.set(health_);
    for (const health::Trouble& trouble : troubles_of(health_)) {
        const std::optional<Duration> delay = warning_delay(trouble, health_);
        if (!delay) {
            continue;
        }
        // An existing cluster's call changes the advice for an empty member, so it is said again.
        const std::string subject = trouble.subject + (trouble.figures.contains("caller") ? " called" : "");
        Episode& episode = episodes_.try_emplace({trouble.kind, subject}, Episode{now}).first->second;
        episode.seen = now;
        if (now - episode.since < *delay || std::exchange(episode.is_reported, true)) {
            continue;
        }
        if (counts_as_error(trouble.kind)) {
            warn(words_for(trouble).text);
        } else if (parts_.options.on_notice) {
            parts_.options.on_notice("warning: " + words_for(trouble, {parts_.client.dir()}).text);
        }
    }
    std::erase_if(episodes_, [now](const auto& each) { return each.second.seen != now; });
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
    look_at_signs();
    look_at_lags(now);
    look_at_member_records();
    look_at_clocks(now);
    look_at_disk(now);
    look_at_limits();
    look_at_backups();
    look_at_links(now);
    health_.is_suspended = parts_.state.is_suspended();
    health_.snapshot_time_ns = parts_.snapshots.newest_time_ns();
    health_.is_snapshot_empty = parts_.snapshots.has_started_empty();
    health_.snapshot_failure = parts_.snapshots.failure();
    // A leader copies the snapshots of its followers, so their failures are its own.
    if (health_.snapshot_failure.empty() && parts_.node.role() == raft::Role::kLeader) {
        for (const PeerHealth& peer : health_.peers) {
            const auto told = vitals_.told(peer.id);
            if (told && told->is_snapshot_failing && vitals_.answers(peer.id, now)) {
                health_.snapshot_failure = "member " + std::to_string(peer.id) +
                                           " could not take it, and that member's status and output say why";
            }
        }
    }
    health_.is_snapshot_failing = !health_.snapshot_failure.empty();
}

void HealthWatch::look_at_members(Instant now) {
    const raft::Node& node = parts_.node;
    const raft::Membership& membership = node.membership();
    const bool leads = node.role() == raft::Role::kLeader;
    health_.leads = leads;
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
    const bool is_sound = catching_up_.is_caught_up() && node.missing_until() == 0 &&
                          health_.container == ContainerState::kFine;
    const MemberRole own_role = role_in(parts_.state.member_records(), parts_.options.id);
    health_.standing = standing_of({.id = parts_.options.id,
                                       .disk = node.disk(),
                                       .told = is_sound ? Standing::kVoter : Standing::kCatchingUp,
                                       .stays_learner = own_role == MemberRole::kLearner},
        membership);
    // The leader may stop sending before the membership without this member has arrived.
    if ((own_role == MemberRole::kRemoved || was_removed_) && !health_.has_leader) {
        health_.standing = Standing::kRemoved;
    }

    // An old membership lists the disks of its time, so a peer that has caught up knows better.
    const bool is_behind = !leads && health_.has_leader && !catching_up_.is_caught_up();
    std::size_t sound_peers = 0;
    std::size_t silent_peers = 0;
    for (PeerHealth& peer : health_.peers) {
        const bool lags = leads && node.acknowledged_by(peer.id) < 0;
        const Standing told = vitals_.told(peer.id)
                                  .value_or(PeerVitals::Told{lags ? Standing::kCatchingUp : Standing::kVoter})
                                  .standing;
        peer.answers = vitals_.answers(peer.id, now);
        peer.is_outdated = parts_.links.is_outdated(peer.id);
        const bool knows_better =
            is_behind && (told == Standing::kVoter || told == Standing::kPermanentLearner);
        peer.standing =
            standing_of({peer.id, peer.answers, knows_better ? std::nullopt : parts_.former.disk_of(peer.id),
                            told, role_in(parts_.state.member_records(), peer.id) == MemberRole::kLearner},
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
    quorum_lost_at_ = health_.needs_recovery ? earlier(quorum_lost_at_, now) : Instant::never();
    health_.needs_recovery = health_.needs_recovery && now - quorum_lost_at_ >= kTroubleSettles;
}

void HealthWatch::look_at_signs() {
    for (PeerHealth& peer : health_.peers) {
        const auto told =
            peer.answers && peer.standing != Standing::kRemoved ? vitals_.told(peer.id) : std::nullopt;
        peer.signs = told ? told->signs : std::uint8_t{0};
        peer.layer_state = told ? told->layer_state : std::uint8_t{0};
    }
}

void HealthWatch::look_at_lags(Instant now) {
    const raft::Node& node = parts_.node;
    const std::int64_t commit = std::max(node.commit(), node.leader_commit());
    health_.behind = lags_[health_.id].look(parts_.state.position(), commit, now);
    for (PeerHealth& peer : health_.peers) {
        const bool is_known = node.role() == raft::Role::kLeader && peer.standing != Standing::kOtherDisk &&
                              peer.standing != Standing::kRemoved;
        peer.behind = lags_[peer.id].look(is_known ? node.acknowledged_by(peer.id) : -1, commit, now);
    }
}

void HealthWatch::look_at_member_records() {
    const std::vector<raft::Member>& members = parts_.node.membership().members;
    const auto leaving = std::ranges::find_if(members, [this](const raft::Member& each) {
        return each.is_voter && role_in(parts_.state.member_records(), each.id) != MemberRole::kVoter;
    });
    // A member that is behind has the member records of an earlier time.
    health_.leaving = leaving != members.end() && health_.is_current() ? leaving->id : raft::kNobody;
}

void HealthWatch::look_at_clocks(Instant now) {
    const QuorumClock::Verdict verdict = vitals_.clocks().judge(parts_.node.membership(), now);
    if (verdict.offset) {
        time_.aim_at(*verdict.offset);
    }
    time_.advance(now, parts_.node.role() == raft::Role::kLeader);
    const bool has_led_in_vain = health_.stall != Stall::kNone && health_.stall != Stall::kOfLeader;
    parts_.node.campaign_last(verdict.is_own_wrong || health_.lacks_ingress || has_led_in_vain);

    health_.is_clock_wrong = verdict.is_own_wrong;
    const std::int64_t cluster_ns = std::max(time_.at(now), parts_.state.time_ns());
    health_.time_ahead = Duration{time_.is_known() ? cluster_ns - time_.quorum_at(now) : 0};
}

void HealthWatch::look_at_disk(Instant now) {
    disk_.poll(now);
    health_.disk_free = disk_.free();
    health_.is_disk_low = health_.disk_free >= 0 && health_.disk_free < parts_.options.disk_reserve();
    // An election takes two votes' time. A quick sync of the log shows that the disk has recovered since.
    const Duration timeout = parts_.options.election_timeout;
    const Duration vote = parts_.node.store_time();
    const bool is_slow =
        vote * 2 > timeout && (!health_.has_leader || counters_.sync_times().last() * 4 > timeout);
    health_.slow_vote = is_slow ? vote : Duration{};
    parts_.links.set_disk_patience(parts_.node.disks_patience() - timeout);
}

void HealthWatch::look_at_limits() {
    const MemberOptions& options = parts_.options;
    const bool has_all_sessions = health_.leads && parts_.state.sessions().size() >= options.sessions_max;
    health_.sessions_full_at = has_all_sessions ? static_cast<std::int64_t>(options.sessions_max) : 0;

    const CountersReader counters = parts_.client.counters();
    const std::int64_t full_port = counters.value(full_control_port_);
    const MemberAddress* own = full_port > 0 ? options.find(options.id) : nullptr;
    health_.is_feed_full = own != nullptr && own->feed.ends_with(":" + std::to_string(full_port));

    health_.no_space.reset();
    if (const std::int64_t length = counters.value(space_lacking_); length > 0) {
        health_.no_space =
            health::space_trouble(length, counters.label(space_lacking_), std::to_string(options.id));
    }
}

void HealthWatch::look_at_backups() {
    health_.backups.clear();
    const LogForBackups log = parts_.snapshots.log_for_backups();
    // A member that catches up has the claims of an earlier time.
    if (!parts_.state.limits_own_log() && health_.standing == Standing::kVoter) {
        for (const BackupClaim& claim : parts_.state.backups()) {
            health_.backups.push_back(judge_backup(claim, log));
        }
    }
}

void HealthWatch::look_at_links(Instant now) {
    std::erase_if(health_.refusals, [this](const auto& each) { return health_.peer(each.first).answers; });
    const bool is_plain_and_whole =
        link_mode_ == layout::LinkMode::kOff && std::ranges::all_of(health_.peers, &PeerHealth::answers);
    if (now < look_at_links_at_ || is_plain_and_whole) {
        return;
    }
    look_at_links_at_ = now + kLinkLookPause;
    const std::int64_t now_ms = parts_.clock.epoch_ms();
    health::LinkFacts links;
    parts_.client.counters().for_each([&](const auto& counter) { links.read(counter, now_ms); });
    link_mode_ = links.mode;

    health_.refusals.clear();
    for (const MemberAddress& member : parts_.options.members) {
        const auto literal = port::parse_endpoint(member.consensus);
        const auto found = links.refused.find(literal ? port::to_string(*literal) : member.consensus);
        if (found != links.refused.end() && !health_.peer(member.id).answers) {
            health_.refusals[member.id] = found->second;
        }
    }
    if (links.mode == layout::LinkMode::kOff) {
        return;
    }
    links.refused.clear();
    health::Troubles told = link_troubles_ = troubles_of(links, now_ms, std::to_string(health_.id));
    for (health::Trouble& trouble : troubles_of(health_)) {
        if (trouble.kind == health::Kind::kMemberRefused) {
            trouble.figures.erase("stops");  // The member that hears it may have its quorum.
            told.push_back(std::move(trouble));
        }
    }
    vitals_.tell_links({links.mode, health::encode_troubles(told, kLinkTroublesBytesMax)});
}

health::Troubles HealthWatch::link_troubles(Instant now) const {
    // This member has its own trouble with one that it cannot reach.
    const auto is_news = [this](const health::Trouble& told) {
        return told.kind != health::Kind::kMemberRefused ||
               std::ranges::any_of(health_.peers, [&told](const PeerHealth& peer) {
                   return peer.answers && std::to_string(peer.id) == told.subject;
               });
    };
    health::Troubles all = link_troubles_;
    for (const PeerHealth& peer : health_.peers) {
        if (const auto told = vitals_.told_links(peer.id, now);
            told && !told->troubles.empty() && peer.standing != Standing::kRemoved) {
            std::ranges::copy_if(health::decode_troubles(told->troubles), std::back_inserter(all), is_news);
        }
    }
    return all;
}

std::optional<layout::LinkMode> HealthWatch::link_mode(raft::MemberId member, Instant now) const {
    const auto told = vitals_.told_links(member, now);
    return member == health_.id ? link_mode_ : told ? std::optional(told->mode) : std::nullopt;
}

}  // namespace fulmar::cluster
