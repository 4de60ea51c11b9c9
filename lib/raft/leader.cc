// What a leader does.
#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "raft/node.h"

namespace fulmar::raft {

void Node::become_leader(Instant now) {
    role_ = Role::kLeader;
    leader_ = options_.id;
    leads_ = false;
    commit_told_ = commit_;
    pledged_ = 0;
    progress_.clear();
    for (const Member& member : membership().members) {
        progress_[member.id].heard = now;
    }
    send_heartbeats();
}

void Node::resign() {
    for (const Read& read : reads_) {
        read_answers_.push_back({read.id, -1});
    }
    reads_.clear();
    transfer_to_ = kNobody;
    progress_.clear();
}

void Node::drive_leader() {
    if (!leads_ && log_ == Log::kStill && !order_) {
        leads_ = true;
        base_ = log_end_;
        log_ = Log::kAppending;
        give({.kind = Order::Kind::kLead, .term = state_.term, .leader = options_.id, .position = base_});
    }
    advance_commit();
    advance_transfer();
    const bool read_waits =
        std::any_of(reads_.begin(), reads_.end(), [this](const Read& read) { return read.round > round_; });
    if (read_waits) {
        send_heartbeats();
    } else if (is_notice_due()) {
        tell_commit();
    }
    answer_reads();
    // Removed, and everybody can know: it led until here, by the others' acknowledgements.
    if (!counts() && membership_position() <= commit_) {
        become_follower(state_.term, kNobody, now_);
    }
}

void Node::send_heartbeats() {
    ++round_;
    heartbeat_due_ = now_ + options_.heartbeat_interval;
    if (now_ >= old_commit_until_) {
        old_commit_ = std::exchange(next_old_commit_, commit_);
        old_commit_until_ = now_ + options_.election_timeout;
    }
    tell_commit();
}

/// A learner that lags has no use for the newest positions, and they would take the log's room on its line.
bool Node::takes_heartbeat(Progress& learner) {
    if (learner.position < 0 || learner.position >= old_commit_) {
        return true;
    }
    const bool is_due = now_ >= learner.told + options_.election_timeout / 4;
    learner.told = is_due ? now_ : learner.told;
    return is_due;
}

/// Followers answer the first heartbeat of each round. Further ones only carry positions.
void Node::tell_commit() {
    commit_told_ = commit_;
    const Heartbeat heartbeat{.log_end = log_end_, .commit = commit_, .round = round_, .pledged = pledge()};
    for (const Member& member : membership().members) {
        if (member.id != options_.id && (member.is_voter || takes_heartbeat(progress_[member.id]))) {
            send(member.id, heartbeat);
        }
    }
}

void Node::check_quorum(Instant now) {
    // A follower answers when it has stored the term, and counts when this member has recorded as much.
    const Duration patience = disks_patience();
    std::size_t heard = 0;
    for (const Member& member : membership().members) {
        const auto found = progress_.find(member.id);
        const bool is_self = member.id == options_.id;
        heard +=
            member.is_voter && (is_self || (found != progress_.end() && now < found->second.heard + patience))
                ? 1
                : 0;
    }
    if (heard >= membership().quorum()) {
        return;
    }
    // The others may still hear this member. One of them then campaigns now, and not after a second timeout.
    MemberId successor = kNobody;
    for (const Member& member : membership().members) {
        if (member.is_voter && acknowledged_by(member.id) > acknowledged_by(successor)) {
            successor = member.id;
        }
    }
    if (successor != kNobody) {
        send(successor, TimeoutNow{});
    }
    become_follower(state_.term, kNobody, now);
}

std::int64_t Node::acknowledged() {
    positions_.clear();
    for (const Member& member : membership().members) {
        if (!member.is_voter) {
            continue;
        }
        const auto found = progress_.find(member.id);
        if (member.id == options_.id) {
            positions_.push_back(counts() ? own_position() : -1);
        } else {
            const bool known =
                found != progress_.end() && membership().is_voter(member.id, found->second.disk);
            positions_.push_back(known ? found->second.position : -1);
        }
    }
    std::sort(positions_.begin(), positions_.end(), std::greater<>());
    return options_.durability == Durability::kAll ? positions_.back()
                                                   : positions_[membership().quorum() - 1];
}

void Node::advance_commit() {
    if (!leads_) {
        return;
    }
    const std::int64_t position = std::min(acknowledged(), log_end_);
    // Beyond the base: what a quorum has of earlier terms alone may yet be cut (Raft, figure 8).
    const bool covers_own_term = position > base_ || FULMAR_PLANTED(kCommitOfEarlierTerm);
    if (covers_own_term && position > commit_) {
        commit_ = position;
    }
}

void Node::advance_transfer() {
    if (transfer_to_ == kNobody) {
        return;
    }
    if (now_ >= transfer_until_ || !membership().find(transfer_to_)) {
        transfer_to_ = kNobody;
    } else if (!is_transfer_told_ && acknowledged_by(transfer_to_) >= log_end_) {
        // Nothing may be appended from here on either: an election is lost by who lacks it.
        send(transfer_to_, TimeoutNow{});
        is_transfer_told_ = true;
    }
}

Status Node::may_propose(const Membership& next) const {
    if (role_ != Role::kLeader || !leads_) {
        return fail(ErrorCode::kGeneric,
            "not the leader: the leader is " +
                (leader_ == kNobody ? std::string("not known") : "member " + std::to_string(leader_)));
    }
    if (commit_ <= base_ || membership_position() > commit_) {
        return fail(
            ErrorCode::kGeneric, "the last change of membership is not committed yet: try again when it is");
    }
    return membership().may_become(next);
}

Status Node::transfer(MemberId to) {
    has_news_ = true;
    const Member* member = membership().find(to);
    if (role_ != Role::kLeader) {
        return fail(ErrorCode::kGeneric, "not the leader");
    }
    if (member == nullptr || !member->is_voter || to == options_.id) {
        return fail(ErrorCode::kGeneric, "member " + std::to_string(to) + " is not another voter");
    }
    transfer_to_ = to;
    is_transfer_told_ = false;
    transfer_until_ = now_ + disks_patience();
    return Done{};
}

void Node::step_down() {
    has_news_ = true;
    if (role_ == Role::kLeader) {
        become_follower(state_.term, kNobody, now_);
    }
}

void Node::read(std::uint64_t id, std::int64_t published) {
    has_news_ = true;
    if (role_ != Role::kLeader) {
        read_answers_.push_back({id, -1});
        return;
    }
    // Confirmed by a round that begins after this.
    reads_.push_back({id, round_ + 1, commit_ > base_ && leads_ ? committed_at_most(published) : -1});
}

bool Node::is_round_confirmed(std::uint64_t round) const {
    std::size_t confirmed = 0;
    for (const Member& member : membership().members) {
        const auto found = progress_.find(member.id);
        const bool by_other = found != progress_.end() && found->second.round >= round &&
                              membership().is_voter(member.id, found->second.disk);
        confirmed += member.is_voter && (member.id == options_.id || by_other) ? 1 : 0;
    }
    return confirmed >= membership().quorum() || FULMAR_PLANTED(kStaleRead);
}

void Node::answer_reads() {
    auto next = reads_.begin();
    for (; next != reads_.end() && leads_ && commit_ > base_ && commit_ >= next->position &&
           is_round_confirmed(next->round);
         ++next) {
        read_answers_.push_back({next->id, next->position >= 0 ? next->position : commit_});
    }
    reads_.erase(reads_.begin(), next);
}

std::int64_t Node::acknowledged_by(MemberId id) const {
    const auto found = progress_.find(id);
    const bool is_known = found != progress_.end() && membership().admits(id, found->second.disk);
    return is_known ? found->second.position : -1;
}

void Node::on(const Ack& ack, const Message& message, Instant now) {
    if (message.term > state_.term) {
        return become_follower(message.term, kNobody, now);
    }
    if (role_ != Role::kLeader || message.term < state_.term || ack.round > round_) {
        return;
    }
    if (ack.position > log_end_) {
        // It counts when this member has recorded as much. It does not count as hearing the follower, so a
        // leader whose disk stands still steps down.
        if (const auto found = progress_.find(message.from);
            found != progress_.end() && found->second.disk == message.disk) {
            found->second.early = ack.position;
        }
        return;
    }
    if (Progress* progress = progress_of(message, now)) {
        progress->position = std::max(progress->position, ack.position);
        progress->round = std::max(progress->round, ack.round);
    }
}

/// Of the sender, who was heard, by the disk it has now; nullptr: that one is not admitted.
Node::Progress* Node::progress_of(const Message& message, Instant now) {
    if (!membership().admits(message.from, message.disk)) {
        return nullptr;
    }
    Progress& progress = progress_[message.from];
    if (progress.disk != message.disk) {
        progress = {.disk = message.disk};
    }
    progress.heard = now;
    return &progress;
}

void Node::on(const MatchRequest& request, const Message& message, Instant now) {
    // While it may grow by what an earlier leader sent, its end is not known.
    if (role_ != Role::kLeader || !leads_ || message.term != state_.term) {
        return;
    }
    std::int64_t kept = 0;
    if (Progress* progress = progress_of(message, now)) {
        // Who asks has to acknowledge anew: the disk may not hold any more what it once did.
        progress->kept = std::max(progress->kept, std::min(progress->position, commit_));
        progress->position = progress->early = -1;
        kept = progress->kept;
    }
    const TermTable::Reach reach = terms_.reach(request.log_term, log_end_);
    // One without a log of its own gets a snapshot.
    lacks_terms_ = lacks_terms_ || (request.log_term > 0 && request.log_term < terms_.first().term);
    send(message.from, MatchReply{.question = request.question,
                           .log_term = reach.term,
                           .end = reach.end,
                           .begin = terms_.first().base,
                           .kept = kept});
}

}  // namespace fulmar::raft
