#include "perf/e2e/path_trace.h"

#include <nlohmann/json.hpp>

namespace fulmar::perf {

void PathTrace::on_sent(Instant now) {
    stage_ = Stage::kClientsTurn;
    clients_turn_ = now;
    hops_ = 0;
    time_ = {};
}

void PathTrace::on_handled() {
    stage_ = Stage::kClientsTurn;
}

void PathTrace::on_answered(Instant now) {
    all_hops_.record(hops_);
    all_times_.record((time_ + (now - clients_turn_)).ns);
    stage_ = Stage::kReader;
}

/// This turn ends with a packet that carries the message to the next party.
void PathTrace::pass(Duration turn, Stage next) {
    ++hops_;
    time_ = time_ + turn;
    stage_ = next;
}

void PathTrace::on_turn(const InsideMembers::Turn& turn) {
    const bool is_leader = turn.member == 0;
    if (stage_ == Stage::kClientsTurn) {
        pass(turn.begin - clients_turn_, Stage::kAppend);
    }
    if (is_leader) {
        leaders_turn_ = turn.end - turn.begin;
    } else if (stage_ == Stage::kAppend && turn.log_end > log_end_) {
        // The leader has sent the message, and records it only in its next turn.
        log_end_ = turn.log_end;
        pass(leaders_turn_, Stage::kFollower);
    }
    if (stage_ == Stage::kAppend && is_leader && turn.log_end > log_end_) {
        pass(turn.end - turn.begin, Stage::kFollower);
    } else if (stage_ == Stage::kFollower && !is_leader && turn.log_end >= log_end_) {
        pass(turn.end - turn.begin, Stage::kLeadersCommit);
    } else if (stage_ == Stage::kLeadersCommit && is_leader && turn.commit >= log_end_) {
        // The reader has not got it from a follower's feed.
        pass(turn.end - turn.begin, Stage::kReader);
    }
    if (is_leader && stage_ != Stage::kLeadersCommit) {
        log_end_ = turn.log_end;
    }
    clients_turn_ = turn.end;
}

nlohmann::ordered_json PathTrace::medians() const {
    return {
        {"hops", all_hops_.value_at_percentile(50)}, {"worked_out_ns", all_times_.value_at_percentile(50)}};
}

}  // namespace fulmar::perf
