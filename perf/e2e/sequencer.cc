#include "perf/e2e/sequencer.h"

#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "perf/e2e/report.h"
#include "perf/e2e/sequencer_flood.h"
#include "perf/e2e/sequencer_ping.h"
#include "perf/e2e/sequencer_replay.h"

namespace fulmar::perf {
namespace {

/// Returns how long so many multiplications take.  units: ns
std::int64_t time_arithmetic(std::int64_t steps) {
    const Instant begin = Node::clock_now();
    for (std::uint64_t value = 1; steps > 0; --steps) {
        value = value * 6364136223846793005U + 1;
        asm volatile("" : "+r"(value));  // The compiler must keep each step.
    }
    return (Node::clock_now() - begin).ns;
}

/// Times arithmetic in place of the round trips. It has their median length, and runs for as long.
void report_floor(const Options& options, const RoundTrips::Found& trips) {
    constexpr std::int64_t kTrialSteps = 10'000;
    base::Histogram times;
    for (int i = 0; i < 1000; ++i) {
        times.record(time_arithmetic(kTrialSteps));
    }
    const std::int64_t steps =
        kTrialSteps * trips.p50_ns / std::max<std::int64_t>(1, times.value_at_percentile(50));
    times.reset();
    const double seconds = options.duration_s > 0 ? options.duration_s : 1;
    const Instant end = Node::clock_now() + nanoseconds(static_cast<std::int64_t>(seconds * 1e9));
    double count = 0;
    for (; Node::clock_now() < end && !stop_requested(); ++count) {
        times.record(time_arithmetic(steps));
    }
    const nlohmann::ordered_json floor{{"test", "arithmetic"}, {"rate_msgs_per_s", count / seconds},
        {"rate_target", "max"}, {"rtt_ns", percentiles(times)}, {"pass", true}};
    fmt::print("{}\n", options.json ? floor.dump()
                                    : fmt::format("plain arithmetic: p50 {}, p99.9 {}",
                                          time_text(times.value_at_percentile(50)),
                                          time_text(times.value_at_percentile(99.9))));
}

}  // namespace

std::string highest_rate_text(double rate, double limit_us) {
    const std::string limit = time_text(static_cast<std::int64_t>(limit_us * 1e3));
    return rate > 0 ? fmt::format("p99.9 stays under {} up to {:.0f} messages a second", limit, rate)
                    : fmt::format("p99.9 is above {} at every rate that was tried", limit);
}

int run_sequencer(const Options& options, const ClusterOptions& cluster) {
    std::optional<RoundTrips::Found> commands;
    if (cluster.has_commands) {
        const auto found = measure_commands(options, cluster);
        if (!found) {
            return cannot_run(found.error());
        }
        commands = *found;
    }
    const auto stage = ClusterStage::open(options, cluster, true);
    if (!stage) {
        return cannot_run(stage.error());
    }
    SequencerOptions sequencer;
    sequencer.members = (*stage)->cluster.ingress;
    if (!cluster.has_memif) {  // With the default channel, each member's feed comes by its own memif.
        sequencer.channel = "aeron:udp?endpoint=" + (*stage)->cluster.egress + ":0";
    }
    sequencer.on_error = [](const Error& error) {
        fmt::print(stderr, "fulmar-perf sequencer: {}\n", error.message);
    };
    if (cluster.replay > 0) {
        const auto is_whole = measure_replay(**stage, sequencer);
        return is_whole ? (*is_whole ? 0 : 1) : cannot_run(is_whole.error());
    }
    if (cluster.has_flood) {
        const auto is_well = measure_flood(**stage, sequencer);
        return is_well ? (*is_well ? 0 : 1) : cannot_run(is_well.error());
    }
    SequencerPing ping(**stage, sequencer, {});
    Status connected = ping.start_application();
    connected = connected ? ping.open_gateway() : connected;
    if (!connected) {
        return cannot_run(connected.error());
    }
    if (commands) {
        ping.set_commands(*commands);
    }
    const bool is_well = ping.measure_all();
    if (is_well && cluster.has_floor) {
        report_floor(options, ping.found());
    }
    if (const auto highest = ping.highest_rate()) {
        const nlohmann::ordered_json best{{"test", "sequencer"}, {"p999_max_us", cluster.limit_us},
            {"highest_rate", *highest}, {"pass", true}};
        fmt::print("{}\n", options.json ? best.dump() : highest_rate_text(*highest, cluster.limit_us));
    }
    if (cluster.limit_us > 0 && stop_requested()) {
        return cannot_run({ErrorCode::kGeneric, "interrupted before the search had ended"});
    }
    return is_well ? 0 : 1;
}

}  // namespace fulmar::perf
