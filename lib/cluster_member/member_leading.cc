// How a member begins to lead, serves clients, and stops.
#include "base/plant.h"
#include "cluster_member/member.h"

namespace fulmar::cluster {

void Member::obey(const raft::Order& order) {
    const bool has_led = streams_.is_leading();
    streams_.execute(order, appender_.end(), now_);
    if (order.kind == raft::Order::Kind::kLead) {
        FULMAR_SIM_ASSERT(
            !appender_.is_open() && !is_serving(), "a leader's last term has ended before its next begins");
        has_begun_term_ = false;
    } else if (order.kind == raft::Order::Kind::kTruncate) {
        membership_.histories.on_truncate(order.position);
    } else if (order.kind == raft::Order::Kind::kStop) {
        if (has_led) {
            appender_.close();
            clients_.sessions().clear();
            has_begun_term_ = false;
        }
        health_.counters().commit_times().give_up(now_);
        health_.counters().sync_times().give_up(now_);
    }
}

/// The term begins with its first event, as soon as the log's stream is there.
void Member::begin_term() {
    ExclusivePublication* publication = streams_.publisher().publication();
    if (publication == nullptr || !health_.time().is_known()) {
        return;
    }
    if (!appender_.is_open()) {
        appender_.open(*publication, streams_.order().term);
        // Streams to many clients take the driver a while, so they are asked for after the followers' stream.
        clients_.sessions().prepare(state_.sessions(), now_);
    }
    appender_.set_time(health_.time().at(now_));
    const TermMark mark = external_ != nullptr ? external_->mark() : TermMark{};
    has_begun_term_ =
        appender_.append_new_term(options_.id, streams_.order().position, mark.number, mark.record);
    FULMAR_SIM_ASSERT(!has_begun_term_ || appender_.end() > streams_.order().position,
        "a term's first event follows the log of earlier terms");
}

/// A leader serves clients after it has applied the first event of its term, unless it differs from a quorum.
/// A new cluster's first history, or the raise of an older log's level, comes before that.
void Member::update_leadership() {
    appender_.set_time(health_.time().at(now_));
    appender_.hold(has_begun_term_ && node_.transfer_target() != raft::kNobody);
    if (streams_.is_leading() && !has_begun_term_) {
        begin_term();
    }
    const bool serves = node_.role() == raft::Role::kLeader && has_begun_term_ && streams_.is_leading() &&
                        state_.position() > streams_.order().position && !comparison_.is_apart() &&
                        (is_serving() || membership_.levels.settle_first_level());
    FULMAR_SIM_ASSERT(!serves || appender_.term() == node_.term(), "a leader appends in its present term");
    if (serves && !is_serving()) {
        health_.counters().commit_times().forget();
    }
    clients_.set_leadership({node_.term(), node_.leader(), serves}, now_);
}

/// A new leader has to apply the last leader's uncommitted messages before it serves, and only the files have
/// them by then. It reads them while it waits for the election and for its first commit.
void Member::read_tail_ahead() {
    const bool leads = streams_.is_leading();
    if ((leads || node_.term_in_sight() != 0) && !is_serving() && reader_.position() >= node_.commit()) {
        reader_.read_ahead(now_, leads ? streams_.order().position : node_.log_end());
    }
}

int Member::poll_leadership() {
    if (has_begun_term_) {
        transfer_.if_apart();
    }
    transfer_.if_cut_off(state_.member_records(), now_);
    succession_.poll(now_);
    read_tail_ahead();
    const int work = clients_.do_chores(now_);
    if (is_serving()) {
        node_.allow_follower_commit();
        appender_.append_owed();
        renew_stream();
        membership_.steps.poll(layer_.get(), now_);
        ask_for_snapshot();
    }
    return work;
}

/// The stream waits for as many followers as the quorum had when it began. With a smaller quorum it could
/// stand still, and with a larger one it could leave a needed voter behind. The next leader begins another
/// stream.
void Member::renew_stream() {
    if (node_.membership_position() > node_.commit()) {
        return;
    }
    const std::size_t awaited = streams_.publisher().followers_needed();
    const std::size_t needed = node_.membership().majority() - 1;
    const bool hands_over = !state_.member_records().empty() &&
                            (awaited != needed || membership_.steps.should_hand_over()) &&
                            transfer_.to_another(state_.member_records(), now_);
    if (awaited > needed && !hands_over) {
        node_.step_down();
    }
}

CommitWatch::Work Member::leaders_work() {
    const ExclusivePublication* stream = streams_.publisher().publication();
    const bool is_in_memory = options_.durability == raft::Durability::kMemory;
    return {.is_serving = is_serving(),
        .is_apart = is_apart(),
        .is_held = node_.transfer_target() != raft::kNobody,
        .is_unconnected = stream != nullptr && !stream->is_connected(),
        .is_full = stream != nullptr && stream->available_window() <= 0,
        .appended = std::max(node_.log_end(), appender_.is_open() ? appender_.end() : 0),
        .stored = is_in_memory ? node_.log_end() : node_.durable(),
        .commit = node_.commit(),
        .applied = state_.position()};
}

void Member::watch_outcome() {
    MemberHealth& facts = health_.facts();
    if (facts.leads) {
        commits_.lead(node_.term(), leaders_work(), now_);
    } else if (facts.has_leader) {
        commits_.follow(node_.term(), facts.peer(node_.leader()).has(kSignStalled), now_);
    } else {
        commits_.await_leader(node_.term(), now_);
    }
    facts.stall = commits_.stall();
    facts.are_answers_lost = clients_.are_answers_lost(now_);
    if (facts.is_stalled() && commits_.should_pass_lead(now_) && transfer_.give_up(state_.member_records())) {
        commits_.on_passing(now_);
    }
    transfer_.finish_giving_up();
}

}  // namespace fulmar::cluster
