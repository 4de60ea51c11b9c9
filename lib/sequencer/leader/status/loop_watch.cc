#include "sequencer/leader/status/loop_watch.h"

#include <algorithm>

#include "sequencer/order/batch.h"

namespace fulmar::sequencer {
namespace {

/// A loop has lasted this long, and has come back to an application this often.
constexpr Duration kLoopTime = seconds(3);
constexpr std::uint64_t kLoopReturns = 50;
/// An application that works off a queue may consult another one this often for each gateway's request.
constexpr std::uint64_t kReturnsPerRequest = 16;
/// A loop whose messages multiply fills the log long before it has come back often.
constexpr std::uint32_t kGrowingDepths = 3;
constexpr std::uint64_t kFloodMessages = 100'000;
/// A probe ends after this time without an answer, or without a return.
constexpr Duration kProbeSilence = seconds(1);
constexpr Duration kProbeTimeout = seconds(30);
/// A timer's output has whichever message made it due as its cause. Reports of deadlines are 10 ms apart.
constexpr Duration kTimerNear = milliseconds(20);

}  // namespace

void LoopWatch::clear() {
    roots_ = {};
    runs_.clear();
    messages_at_depth_ = {};
    followed_until_ = to_gateways_ = 0;
    for (auto& each : returns_) {
        each.second = {};
    }
}

void LoopWatch::check(Instant now) {
    now_ = now;
    const Duration silence_max = returned_at_ - began_at_ >= kProbeSilence ? kLoopTime : kProbeSilence;
    if (now - answered_at_ < silence_max && now - returned_at_ < kProbeTimeout) {
        return;
    }
    clear();
    began_at_ = answered_at_ = returned_at_ = now;
    int answering = 0;
    for (const SourceState& application : applied_.applications()) {
        answering += application.answers() ? 1 : 0;
    }
    if (answering > 1) {
        followed_until_ = roots_.last = applied_.index();
    }
}

const LoopWatch::Run* LoopWatch::find(std::uint64_t index) const {
    if (index <= roots_.last) {
        return &roots_;
    }
    const auto run = std::ranges::lower_bound(runs_, index, {}, &Run::last);
    return run != runs_.end() && run->first <= index ? &*run : nullptr;
}

void LoopWatch::on_output(const Output& output, Instant now) {
    const ReplicaReport* report = reports_.find(output.session);
    const bool may_be_timer = report != nullptr && report->deadline_ns != 0 &&
                              report->deadline_ns <= output.time_ns + kTimerNear.ns;
    BatchReader reader(output.messages);
    for (std::uint64_t index = output.index; const auto message = reader.next(); ++index) {
        const Run* cause = find(output.cause + message->cause);
        // Only a timer makes an application write at its own message.
        if (cause == nullptr || cause->path.front() == output.source) {
            continue;
        }
        answered_at_ = now;
        const SourceState* recipient = applied_.find(message->to);
        if (recipient != nullptr && recipient->kind == SourceKind::kGateway) {
            to_gateways_ += cause->depth > 1 ? 1 : 0;
            continue;
        }
        Run run{index, index, cause->depth + 1, {output.source}};
        if (!may_be_timer) {
            std::copy_n(cause->path.begin(), kPathLength - 1, run.path.begin() + 1);
            note_return(output.source, *cause, now);
        }
        add(run);
    }
}

void LoopWatch::add(const Run& run) {
    followed_until_ = run.last;
    if (run.depth < kDepthsCounted) {
        ++messages_at_depth_[run.depth];
    }
    if (!runs_.empty() && runs_.back().last + 1 == run.first && runs_.back().depth == run.depth &&
        runs_.back().path == run.path) {
        runs_.back().last = run.last;
        return;
    }
    if (runs_.size() == kRunsMax) {
        runs_.erase(runs_.begin(), runs_.begin() + kRunsMax / 2);
    }
    runs_.push_back(run);
}

void LoopWatch::note_return(SourceId application, const Run& cause, Instant now) {
    const std::span path(cause.path);
    const auto own = std::ranges::find(path, application);
    if (own == path.end()) {
        return;
    }
    Returns& returns = returns_[application];
    returned_at_ = returns.last_at = now;
    // Many short conversations at once count as one.
    if (cause.depth > returns.depth) {
        ++returns.count;
        returns.depth = cause.depth;
        returns.loop = {*std::min_element(path.begin(), own + 1), path.front()};
    }
}

bool LoopWatch::is_multiplying(std::uint32_t depth) const {
    std::uint32_t growing = 0;
    for (std::size_t at = 2; at <= depth && at < kDepthsCounted; ++at) {
        // It may be that only one of two applications multiplies.
        growing = at > 2 && messages_at_depth_[at] >= 2 * messages_at_depth_[at - 2] ? growing + 1 : 0;
        if (growing >= kGrowingDepths && messages_at_depth_[at] >= kFloodMessages) {
            return true;
        }
    }
    return false;
}

std::uint64_t LoopWatch::requests_served() const {
    std::uint64_t requests = 0;
    for (const SourceState& source : applied_.sources()) {
        requests += source.kind == SourceKind::kGateway ? source.sequence + source.previous : 0;
    }
    return std::min(requests, to_gateways_);
}

LoopWatch::Loop LoopWatch::loop_of(SourceId application) const {
    const auto found = returns_.find(application);
    if (found == returns_.end()) {
        return {};
    }
    const Returns& returns = found->second;
    if (returns.count == 0 || returns.last_at - began_at_ < kLoopTime) {
        return {};
    }
    const bool is_circling = now_ - returns.last_at < kLoopTime &&
                             returns.count >= kLoopReturns + kReturnsPerRequest * requests_served();
    return is_circling || is_multiplying(returns.depth + 1) ? returns.loop : Loop{};
}

}  // namespace fulmar::sequencer
