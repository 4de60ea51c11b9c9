#include "perf/e2e/round_trips.h"

#include <algorithm>
#include <cmath>
#include <ctime>
#include <nlohmann/json.hpp>
#include <utility>

#include "perf/e2e/pacing.h"
#include "perf/e2e/report.h"

namespace fulmar::perf {

namespace {

/// With nothing coming back for this long the rest counts as lost.
constexpr Duration kSilenceMax = seconds(5);
constexpr int kWarmUpInFlight = 2'000;
constexpr Duration kWarmUpMax = seconds(5);
/// A search ends when a rate that held and one that did not are this close.
constexpr double kSearchRatio = 1.1;
constexpr double kFirstRate = 10'000;
constexpr double kLeastRate = 100;
constexpr double kRateReached = 0.95;

}  // namespace

std::int64_t thread_cpu_ns() {
    timespec t{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return std::int64_t{t.tv_sec} * 1'000'000'000 + t.tv_nsec;
}

RoundTrips::RoundTrips(std::string test, const Options& options, Node& node)
    : options_(options),
      node_(node),
      test_(std::move(test)),
      writer_(options.size_max, options.check),
      reader_(options.check) {}

void RoundTrips::hear(std::span<const std::byte> body) {
    BodyHeader header;
    if (reader_.read(body, header)) {
        heard_.push_back(header.sent_ns);
    }
}

/// One reading of the clock for all that a round brought, at its end: it makes latencies longer, not shorter.
int RoundTrips::poll_timed() {
    const int work = poll();
    if (!heard_.empty()) {
        const std::int64_t now_ns = Node::clock_now().ns;
        for (const std::int64_t sent_ns : heard_) {
            rtt_.record(now_ns - sent_ns);
        }
        heard_.clear();
    }
    return work;
}

std::size_t RoundTrips::next_size() {
    const std::size_t spread = options_.size_max - options_.size_min;
    return options_.size_min + (spread == 0 ? 0 : sizes_.below(spread + 1));
}

void RoundTrips::warm_up() {
    const std::uint64_t last = sent_ + static_cast<std::uint64_t>(options_.warmup);
    const Instant deadline = Node::clock_now() + kWarmUpMax;
    while (is_open() && !stop_requested() && Node::clock_now() < deadline && reader_.next_sequence() < last) {
        while (sent_ < last && sent_ - reader_.next_sequence() < kWarmUpInFlight &&
               send(writer_.write(sent_, Node::clock_now().ns, next_size()))) {
            ++sent_;
        }
        (void)poll_timed();
    }
    while (is_open() && Node::clock_now() < deadline + kSilenceMax && reader_.next_sequence() < sent_) {
        (void)poll_timed();
    }
}

void RoundTrips::run(double rate, Duration length) {
    const Instant start = Node::clock_now();
    const std::int64_t cpu_start = thread_cpu_ns();
    Pacing pacing(rate, start);
    Instant last_answer = start;
    std::uint64_t answered = reader_.next_sequence();
    const std::uint64_t first = answered;
    bool is_sending = true;
    Progress progress(start, "messages", options_.json);
    while (is_sending || reader_.next_sequence() < sent_) {
        (void)poll_timed();
        const Instant now = node_.now();
        if (reader_.next_sequence() != answered) {
            answered = reader_.next_sequence();
            last_answer = now;
        }
        progress.show(now, static_cast<std::int64_t>(answered - first),
            std::llround(rate * static_cast<double>(length.ns) / 1e9));
        is_sending = is_sending && (now - start < length || sent_ == first) && !stop_requested();
        const auto has_room = [&] { return static_cast<int>(sent_ - answered) < options_.in_flight; };
        // One reading for all that leave together, as the clock costs as much as sending one of them. It
        // makes their latencies longer, not shorter.
        const Instant burst = rate == 0 && is_sending && has_room() ? Node::clock_now() : now;
        // At a rate, what is late is late: nothing is held back but by the other side's own window.
        while (is_sending && (rate > 0 || has_room()) && pacing.due(now)) {
            if (!send(writer_.write(sent_, pacing.intended(burst).ns, next_size()))) {
                break;
            }
            ++sent_;
            pacing.sent();
        }
        send_due_ = is_sending && (rate > 0 || has_room()) ? pacing.intended(now) : Instant::never();
        if (!is_open() || now - last_answer > kSilenceMax) {
            break;
        }
    }
    const auto elapsed_ns = static_cast<double>(std::max<std::int64_t>((last_answer - start).ns, 1));
    found_.rate = static_cast<double>(answered - first) / elapsed_ns * 1e9;
    found_.sent_rate = static_cast<double>(sent_ - first) / static_cast<double>(length.ns) * 1e9;
    found_.cpu_share = static_cast<double>(thread_cpu_ns() - cpu_start) /
                       static_cast<double>((Node::clock_now() - start).ns);
}

void RoundTrips::run_measured(double rate, Duration length) {
    run(rate, length);
}

bool RoundTrips::measure(double rate) {
    if (sent_ == 0) {
        warm_up();
    }
    if (!is_open()) {
        return false;
    }
    rtt_.reset();
    reset();
    const BodyCounts before = reader_.counts();
    const double epoch = Node::epoch_s();
    const double length_s = options_.duration_s > 0 ? options_.duration_s : 3;
    run_measured(rate, nanoseconds(static_cast<std::int64_t>(length_s * 1e9)));
    found_.p50_ns = rtt_.value_at_percentile(50);
    Figures figures;
    figures.test = test_;
    figures.device = node_.device();
    figures.start_epoch_s = epoch;
    figures.counts = reader_.counts();
    figures.counts.messages -= before.messages;
    figures.counts.bytes -= before.bytes;
    figures.elapsed_s = static_cast<double>(figures.counts.messages) / std::max(found_.rate, 1.0);
    figures.counts.lost += static_cast<std::int64_t>(sent_ - reader_.next_sequence());
    figures.pass = figures.counts.clean() && figures.counts.messages > 0 && is_open();
    Options shown = options_;
    shown.rate = rate;
    const base::Histogram measured = rtt_;  // describe() may send further bodies.
    figures.rtt = &measured;
    nlohmann::ordered_json extra{{"in_flight", options_.in_flight}, {"cpu_share", found_.cpu_share}};
    describe(extra);
    if (on_measured) {
        nlohmann::ordered_json all = to_json(figures, shown);
        all.update(extra);
        on_measured(all);
        return figures.pass;
    }
    return report(figures, shown, extra) == 0;
}

/// Doubles, then halves the distance.
std::optional<double> RoundTrips::find_rate(double percentile, Duration limit) {
    double good = 0;
    double bad = 0;
    for (double rate = kFirstRate; rate >= kLeastRate && (bad == 0 || bad > good * kSearchRatio);) {
        if (!measure(rate) || stop_requested()) {
            return std::nullopt;
        }
        const bool holds =
            rtt_.value_at_percentile(percentile) < limit.ns && found_.sent_rate > kRateReached * rate;
        (holds ? good : bad) = rate;
        rate = std::round(bad == 0 ? rate * 2 : (good + bad) / 2);
    }
    return good;
}

bool RoundTrips::pass_one() {
    const Instant begin = Node::clock_now();
    if (!send(writer_.write(sent_, begin.ns, next_size()))) {
        return false;
    }
    for (++sent_; reader_.next_sequence() < sent_ && node_.now() - begin < kSilenceMax;) {
        (void)poll_timed();
    }
    return reader_.next_sequence() == sent_;
}

}  // namespace fulmar::perf
