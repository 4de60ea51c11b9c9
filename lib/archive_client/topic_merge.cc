#include "archive_client/topic_merge.h"

#include <algorithm>
#include <utility>

namespace fulmar::archive_client {
namespace {

constexpr std::size_t kSlicesKept = 1024;

}  // namespace

void RunTimes::on_answer(const archive::RunFacts& run, std::int64_t read_to, std::int64_t now_ms) {
    const std::int64_t known_to = known_.empty() ? read_to : std::max(read_to, known_.back().until);
    const std::int64_t from = std::exchange(answered_taken_, run.taken);
    const std::int64_t since_ms = std::exchange(answered_ms_, now_ms);
    if (known_to >= from && known_to < run.taken && run.latest_ms <= since_ms + archive::kSliceMsMax &&
        known_.size() < kSlicesKept) {
        known_.push_back({run.taken, since_ms});
    }
}

std::int64_t RunTimes::earliest(const archive::RunFacts& run, std::int64_t read_to, std::int64_t now_ms) {
    for (; !known_.empty() && known_.front().until <= read_to; known_.pop_front()) {
        passed_ms_ = known_.front().earliest_ms;
    }
    if (read_to >= run.taken) {
        return run.is_open() ? now_ms : kNever;
    }
    // A clock that was ahead has left times in the future.
    const std::int64_t last_ms = std::min(run.latest_ms, now_ms);
    for (auto slice = known_.rbegin(); slice != known_.rend() && slice->earliest_ms > last_ms; ++slice) {
        slice->earliest_ms = last_ms;
    }
    return known_.empty() ? std::min(std::max(passed_ms_, run.began_ms), last_ms)
                          : known_.front().earliest_ms;
}

std::int64_t RunTimes::limit(
    const archive::RunFacts& run, std::int64_t others_ms, std::int64_t clock_ms) const {
    if (run.is_open() && clock_ms - archive::kSliceMsMax <= others_ms) {
        return INT64_MAX;
    }
    if (run.latest_ms <= others_ms) {
        return run.taken;
    }
    std::int64_t until = 0;
    for (auto slice = known_.begin(); slice != known_.end() && slice->earliest_ms <= others_ms; ++slice) {
        until = slice->until;
    }
    return until;
}

}  // namespace fulmar::archive_client
