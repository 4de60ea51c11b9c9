// How a member becomes leader, and whom it lets become one.
#include <algorithm>

#include "base/plant.h"
#include "raft/node.h"

namespace fulmar::raft {
namespace {

/// The others' disks may be so many times slower than this member's.
constexpr std::int64_t kStoresAwaited = 4;
/// One store may have met a pause, so a longer time counts as this.
constexpr Duration kStoreTimeMax = seconds(2);
/// Votes also split on quick disks, so this many elections in a row have the usual timeout.
constexpr int kUsualElections = 2;
constexpr int kDoublingsMax = 12;

}  // namespace

/// All followers miss their leader at about the same time, so they campaign in a fixed order: its successor
/// first, and then the others by their ids.
void Node::take_place() {
    const auto voters = static_cast<std::int64_t>(std::max<std::size_t>(membership().voters(), 1));
    place_ = std::ranges::count_if(membership().members, [this](const Member& member) {
        return member.is_voter && member.id != leader_ && options_.id != successor_ &&
               (member.id == successor_ || member.id < options_.id);
    });
    place_ += campaigns_last_ ? voters : 0;
    silence_timeout_ = options_.election_timeout + options_.election_timeout * place_ / (2 * voters);
}

void Node::on_successor(MemberId from, Term term, MemberId successor) {
    if (role_ != Role::kLeader && from == leader_ && term == state_.term) {
        successor_ = successor;
        take_place();
    }
}

Term Node::term_in_sight() const {
    if (role_ == Role::kCandidate) {
        return state_.term;
    }
    const bool is_next = role_ != Role::kLeader && leader_ != kNobody && place_ == 0 && may_campaign();
    // After two timeouts an election has failed, or this member is cut off.
    const bool is_silent = (is_leader_gone_ || now_ >= leader_silent_at()) &&
                           now_ < leader_heard_ + options_.election_timeout * 2;
    return is_next && is_silent ? state_.term + 1 : 0;
}

/// The time is drawn, so that members whose attempts have collided do not collide again.
void Node::restart_election_timer(Instant now) {
    // The others may learn a little later that the leader is gone, so the first request is repeated soon.
    const bool is_hurried = is_leader_gone_ && now < leader_heard_ + options_.election_timeout;
    const Duration timeout = is_hurried ? options_.heartbeat_interval : options_.election_timeout;
    const auto jitter = prng_.below(static_cast<std::uint64_t>(timeout.ns) / 2);
    const Duration delay = campaigns_last_ ? timeout * 3 / 2 : timeout;
    election_due_ = now + delay + Duration{static_cast<std::int64_t>(jitter)};
}

Duration Node::disks_patience() const {
    const Duration wanted =
        std::min(std::min(store_time_, kStoreTimeMax) * kStoresAwaited, options_.patience_max);
    return std::max(options_.election_timeout, wanted);
}

/// A member cannot measure the others' disks, so the time also doubles with each election that fails. A term
/// begins only after a quorum has answered, so it does not grow while members are down.
Duration Node::election_patience() const {
    const int doublings = std::clamp(unsettled_terms_ - kUsualElections, 0, kDoublingsMax);
    const Duration wanted = options_.election_timeout * (std::int64_t{1} << doublings);
    return std::max(disks_patience(), std::min(wanted, options_.patience_max));
}

/// This member's vote is stored. The others have yet to store theirs.
void Node::await_votes(Instant now) {
    if (const Duration patience = election_patience(); patience > options_.election_timeout) {
        const auto jitter = prng_.below(static_cast<std::uint64_t>(patience.ns) / 2);
        election_due_ = now + patience + Duration{static_cast<std::int64_t>(jitter)};
    }
}

/// A leader has held its own when it has committed, or has outlasted any election that was under way.
void Node::forget_failed_elections(Instant now) {
    if (unsettled_terms_ > 0 && hears_a_leader(now) &&
        ((terms_.last_term() == state_.term && commit_ > terms_.last().base) ||
            now - term_since_ > election_patience() * 2)) {
        unsettled_terms_ = 0;
    }
}

void Node::on_leader_unreachable() {
    if (!is_leader_late()) {
        return;
    }
    is_leader_gone_ = true;
    election_due_ = std::min(election_due_, now_ + options_.heartbeat_interval / 4 * place_);
}

void Node::ask_for_votes(bool pre, bool transfer, Instant now) {
    votes_.clear();
    is_leader_gone_ = is_leader_gone_ && pre;
    restart_election_timer(now);
    if (pre) {
        // The leader may be well yet: it is followed until somebody else is.
        role_ = Role::kPreCandidate;
    } else {
        stop_log();
        change_state(state_.term + 1, options_.id);
        own_vote_number_ = state_number_;
        role_ = Role::kCandidate;
        leader_ = kNobody;
    }
    const Term term = pre ? state_.term + 1 : state_.term;
    for (const Member& member : membership().members) {
        if (member.is_voter && member.id != options_.id) {
            send(member.id,
                VoteRequest{.is_pre = pre,
                    .is_transfer = transfer,
                    .log_term = terms_.last_term(),
                    .log_end = log_end_},
                term);
        }
    }
    if (pre) {
        count_vote(options_.id, now);
    }
}

void Node::count_vote(MemberId id, Instant now) {
    const bool is_own = id == options_.id;
    if (std::find(votes_.begin(), votes_.end(), id) != votes_.end() || (is_own && !counts())) {
        return;
    }
    votes_.push_back(id);
    if (votes_.size() < membership().quorum()) {
        return;
    }
    if (role_ == Role::kPreCandidate) {
        ask_for_votes(false, false, now);
    } else {
        become_leader(now);
    }
}

void Node::on(const VoteRequest& request, const Message& message, Instant now) {
    // Whoever asks, and whether or not our own log says that we count: it may not have come to the membership
    // that the candidate counts by. What a vote is worth is for the candidate to say, by the voter's disk.
    if (request.is_pre) {
        const bool granted = message.term > state_.term && is_log_enough(request) && !hears_a_leader(now);
        if (granted && role_ != Role::kCandidate) {
            // Who encourages another does not stand against it: with two left, both would vote for
            // themselves.
            election_due_ = std::max(election_due_, now + options_.election_timeout);
            if (role_ == Role::kPreCandidate && yields_to(request, message.from)) {
                role_ = resting_role();
            }
        }
        return send(message.from, VoteReply{.is_pre = true, .is_granted = granted},
            granted ? message.term : state_.term);
    }
    if (message.term < state_.term) {
        return send(message.from, VoteReply{});
    }
    if (!request.is_transfer && hears_a_leader(now) && message.term > state_.term) {
        return;
    }
    if (message.term > state_.term) {
        become_follower(message.term, kNobody, now);
    }
    if (owes_tail_ && !FULMAR_PLANTED(kVoteBeforeTail)) {
        unjudged_ = message;  // A follower may have committed more than this log has recorded so far.
        return;
    }
    // A candidate asks once in a term. Who asks again under its id may have another disk, and another log.
    const bool granted = state_.voted_for == kNobody && leader_ == kNobody && is_log_enough(request);
    if (granted) {
        change_state(state_.term, message.from);
        restart_election_timer(now);
    }
    send(message.from, VoteReply{.is_granted = granted});
    if (FULMAR_PLANTED(kVoteNotPersisted)) {
        messages_.back().after = {};
    }
}

void Node::on(const VoteReply& reply, const Message& message, Instant now) {
    if (message.term > state_.term && !(reply.is_pre && reply.is_granted)) {
        return become_follower(message.term, kNobody, now);
    }
    const Role asking = reply.is_pre ? Role::kPreCandidate : Role::kCandidate;
    const Term asked = reply.is_pre ? state_.term + 1 : state_.term;
    if (reply.is_granted && role_ == asking && message.term == asked && is_voter(message)) {
        count_vote(message.from, now);
    } else if (reply.is_pre && !reply.is_granted && role_ == Role::kPreCandidate && leader_ != kNobody &&
               now < leader_heard_ + silence_timeout_ + options_.heartbeat_interval) {
        // The other may have heard the leader a moment longer than this member has.
        election_due_ = std::min(election_due_, now + options_.heartbeat_interval / 16);
    }
}

void Node::on(const TimeoutNow& /*request*/, const Message& message, Instant now) {
    if (message.term == state_.term && message.from == leader_ && may_campaign() && !stands_aside_) {
        ask_for_votes(false, true, now);
    }
}

/// A log that has lost bytes cannot tell whether the candidate lacks them too.
bool Node::is_log_enough(const VoteRequest& request) const {
    if (missing_until_ > 0) {
        return false;
    }
    return request.log_term > terms_.last_term() ||
           (request.log_term == terms_.last_term() && request.log_end >= log_end_);
}

/// When two members' requests cross, exactly one of them withdraws. Otherwise they would split the vote.
bool Node::yields_to(const VoteRequest& request, MemberId candidate) const {
    return request.log_term != terms_.last_term() || request.log_end != log_end_ || candidate < options_.id;
}

bool Node::hears_a_leader(Instant now) const {
    return role_ == Role::kLeader ||
           (leader_ != kNobody && !is_leader_gone_ && now < leader_heard_ + options_.election_timeout);
}

}  // namespace fulmar::raft
