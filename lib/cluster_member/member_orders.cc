// What the consensus wants of the log.
#include "cluster_member/member.h"

namespace fulmar::cluster {

using Kind = raft::Order::Kind;

void Member::obey(const raft::Order& order) {
    const Kind before = order_.kind;
    order_ = order;
    switch (order.kind) {
        case Kind::kStop:
            is_order_open_ = true;
            if (before == Kind::kLead) {
                stop_leading();
            }
            health_counters_.commit_times().forget();
            health_counters_.sync_times().forget();
            follower_.stop();
            log_->stop();
            break;
        case Kind::kTruncate:
            is_order_open_ = true;
            log_->truncate(order.position);
            break;
        case Kind::kLead:
            log_->begin();
            has_begun_term_ = false;
            publisher_.start(order.term, order.position, node_.membership());
            break;
        case Kind::kFollow:
            log_->begin();
            follower_.follow(order.term, order.leader, now_);
            break;
        case Kind::kInstall: break;  // snapshots_ sees to it
    }
}

/// To stop and to cut take their time.
void Member::answer_order() {
    if (!log_->is_still()) {
        return;
    }
    if (const auto update = log_->update(); update && order_.kind == Kind::kStop) {
        node_.on_log(*update);
    }
    is_order_open_ = false;
    if (order_.kind == Kind::kStop) {
        node_.on_stopped(log_->end());
    } else {
        node_.on_truncated();
    }
}

/// The stream is there: the term begins with its first event, and clients' messages may follow.
void Member::begin_to_lead() {
    ExclusivePublication* publication = publisher_.publication();
    if (publication == nullptr || !health_.time().is_known()) {
        return;
    }
    if (!appender_.is_open()) {
        appender_.open(*publication, order_.term);
        // Not earlier: streams to many clients take the driver a while, and those to the followers come
        // first.
        sessions_.prepare(state_.sessions(), now_);
    }
    appender_.set_time(health_.time().at(now_));
    has_begun_term_ = appender_.append_new_term(options_.id, order_.position);
}

void Member::stop_leading() {
    appender_.close();
    publisher_.stop();
    catchup_.stop_all();
    sessions_.clear();
    has_begun_term_ = false;
}

}  // namespace fulmar::cluster
