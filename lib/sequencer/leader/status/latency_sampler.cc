#include "sequencer/leader/status/latency_sampler.h"

#include <algorithm>
#include <iterator>

#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/status/stall_watch.h"
#include "sequencer/order/batch.h"

namespace fulmar::sequencer {
namespace {

static_assert(kLatencyPartNames.size() == kLatencyParts);

/// An application's samples begin at least so far apart, and those of all applications on average.
constexpr Duration kSampleGap = milliseconds(1);
constexpr Duration kSampleGapOfAll = microseconds(100);
constexpr int kSkipsMax = 32;

constexpr std::size_t part_index(LatencyPart part) {
    return static_cast<std::size_t>(part);
}

}  // namespace

void LatencySampler::restart(Instant now) {
    *this = LatencySampler();
    advanced_at_ = now;
    marked_at_.fill(now);
}

// ---- a sample's way

void LatencySampler::on_requests(std::span<const std::byte> messages, std::uint64_t index, Instant now) {
    for (BatchReader reader(messages); const auto message = reader.next(); ++index) {
        if (message->to == kEverybody) {
            any_due_ = Instant::never();
            for (Track* each : tracks_) {
                begin(*each, index, false, now);
                any_due_ = earlier(any_due_, each->due);
            }
            if (now < any_due_) {
                return;
            }
        } else if (Track* track = find(message->to)) {
            begin(*track, index, true, now);
        }
    }
}

void LatencySampler::begin(Track& track, std::uint64_t index, bool is_addressed, Instant now) {
    if (now < track.due) {
        return;
    }
    if (track.skips > 0) {
        --track.skips;
        return;
    }
    track.due = Instant::never();
    track.request = track.commit = index;
    track.began_at = now;
    track.committed_at.reset();
    track.passing.reset();
    track.is_addressed = is_addressed;
    any_commit_ = std::min(any_commit_, index);
}

void LatencySampler::on_output(const Output& output, Instant now) {
    Track& track = *find(output.application);
    for (BatchReader reader(output.messages); const auto message = reader.next();) {
        const std::uint64_t cause = output.cause + message->cause;
        if (cause > track.request) {
            // Causes never decrease.
            track.skips = track.passed = track.passed % kSkipsMax + 1;
            return end_unanswered(track);
        }
        if (cause == track.request && !output.is_of_timers) {
            track.passed = 0;
            track.request = kNoIndex;
            track.commit = output.last_index;
            track.answered_at = now;
            if (output.is_eager) {
                track.committed_at.reset();
            }
            any_commit_ = std::min(any_commit_, track.commit);
            return;
        }
    }
}

void LatencySampler::on_commit(std::uint64_t index, Instant now) {
    any_commit_ = kNoIndex;
    for (Track* track : tracks_) {
        if (index < track->commit) {
            any_commit_ = std::min(any_commit_, track->commit);
        } else if (track->request != kNoIndex) {
            track->commit = kNoIndex;
            track->committed_at = now;
        } else {
            record(*track, now);
            end(*track);
        }
    }
}

/// A replica sends its report before its outputs, on the same stream. So only its next report shows that no
/// answer follows, and only if no backlog of outputs has moved between the two.
void LatencySampler::on_report(
    SourceId application, cluster::SessionId replica, std::uint64_t handled, std::uint64_t written) {
    Track* track = find(application);
    if (track == nullptr || handled < track->request || track->request == kNoIndex) {
        return;
    }
    if (!track->passing || track->passing->written != written) {
        track->passing = Passing{replica, written};
    } else if (track->passing->replica == replica) {
        end_unanswered(*track);
    }
}

void LatencySampler::record(Track& track, Instant now) {
    track.pace.on_begin(track.began_at);
    const auto add = [&track](LatencyPart part, Duration time) {
        track.tally.times[part_index(part)].record(time, track.pace);
    };
    track.last_total = now - track.began_at;
    add(LatencyPart::kTotal, track.last_total);
    if (track.committed_at) {
        add(LatencyPart::kRequestCommit, *track.committed_at - track.began_at);
    }
    add(LatencyPart::kHandling, track.answered_at - track.committed_at.value_or(track.began_at));
    add(LatencyPart::kAnswerCommit, now - track.answered_at);
}

void LatencySampler::end_unanswered(Track& track) {
    ++track.tally.omitted.unanswered;
    end(track);
}

void LatencySampler::end(Track& track) {
    track.request = track.commit = kNoIndex;
    track.due = track.began_at + std::max(kSampleGap, kSampleGapOfAll * std::ssize(tracks_));
    any_due_ = earlier(any_due_, track.due);
}

// ---- chores

void LatencySampler::observe(SourceId application, const Condition& condition, Instant now) {
    Track* track = find(application);
    if (track == nullptr) {
        if (tracks_.size() < kApplicationsMax) {
            by_source_.resize(std::max(by_source_.size(), application + std::size_t{1}));
            by_source_[application] = std::make_unique<Track>();
            tracks_.push_back(find(application));
            any_due_ = {};
        }
        return;
    }
    if (track->is_addressed ? condition.holds_addressed : condition.holds_broadcast) {
        Duration& held = track->tally.omitted.held;
        held = held + (now - advanced_at_);
    }
    if (track->request != kNoIndex && condition.holds_answers) {
        end(*track);
    } else if (track->request != kNoIndex && (condition.is_away || now - track->began_at >= kAnswerWaitMax)) {
        end_unanswered(*track);
    }
}

void LatencySampler::forget(SourceId application) {
    if (Track* track = find(application)) {
        std::erase(tracks_, track);
        by_source_[application].reset();
    }
}

void LatencySampler::advance(Instant now) {
    advanced_at_ = now;
    const Instant newest = marked_at_[(oldest_mark_ + kMarks - 1) % kMarks];
    if (now - newest >= kWindow / std::int64_t{kMarks - 1}) {
        for (Track* track : tracks_) {
            track->marks[oldest_mark_] = track->tally;
        }
        marked_at_[oldest_mark_] = now;
        oldest_mark_ = (oldest_mark_ + 1) % kMarks;
    }
}

// ---- results

/// The wait is only a lower bound, so it would falsify the figures of an application that is always so slow.
void LatencySampler::add_stall(const Track& track, Instant now, Times& times) {
    const Duration waited = now - track.began_at;
    if (track.due != Instant::never() || waited <= std::max(StallWatch::kStallTime, track.last_total)) {
        return;
    }
    cluster::SamplePace pace = track.pace;
    pace.on_begin(track.began_at);
    times[part_index(LatencyPart::kTotal)].record(waited, pace);
    if (track.request == kNoIndex) {
        times[part_index(LatencyPart::kAnswerCommit)].record(now - track.answered_at, pace);
    } else if (track.committed_at) {
        times[part_index(LatencyPart::kHandling)].record(now - *track.committed_at, pace);
    } else {
        times[part_index(LatencyPart::kRequestCommit)].record(waited, pace);
    }
}

std::optional<LatencySampler::Summary> LatencySampler::summary_of(SourceId application, Instant now) const {
    const Track* track = find(application);
    if (track == nullptr) {
        return std::nullopt;
    }
    const Tally& all = track->tally;
    const Tally& oldest = track->marks[oldest_mark_];
    Summary summary{.in_window = {all.omitted.unanswered - oldest.omitted.unanswered,
                        all.omitted.held - oldest.omitted.held},
        .since_restart = all.omitted};
    Times recent = all.times;
    add_stall(*track, now, recent);
    for (std::size_t part = 0; part < kLatencyParts; ++part) {
        recent[part].subtract(oldest.times[part]);
        summary.parts[part] = {.samples = recent[part].count(),
            .quantiles = recent[part].quantiles(kLatencyQuantiles),
            .count = all.times[part].count(),
            .sum = all.times[part].sum()};
    }
    return summary;
}

}  // namespace fulmar::sequencer
