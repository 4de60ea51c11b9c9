// The monitor's counters about the applications' latency.
#include <array>
#include <string>
#include <string_view>

#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/leader.h"
#include "sequencer/leader/status/monitor.h"

namespace fulmar::sequencer {
namespace {

/// Finding the quantiles costs more than all other counters, and they change slowly.
constexpr Duration kLatencyUpdateInterval = milliseconds(500);

constexpr std::array<std::string_view, kLatencyFigures> kLatencyFigureLabels{
    "p50 ns", "p90 ns", "p99 ns", "p99.9 ns", "sum ns", "samples"};

}  // namespace

bool Monitor::begin_latencies(Instant now) {
    if (!leads_) {
        latencies_.clear();
    }
    if (!leads_ || now < latencies_due_) {
        return false;
    }
    latencies_due_ = now + kLatencyUpdateInterval;
    return true;
}

bool Monitor::update_next_latency(Instant now) {
    for (const SourceState& application : applied_.applications()) {
        if (application.id <= pass_.sampled) {
            continue;
        }
        pass_.sampled = application.id;
        const auto summary =
            pass_.latencies < kApplicationsShownMax ? leader_.latency_of(application, now) : std::nullopt;
        if (!summary) {
            latencies_.erase(application.id);
            continue;
        }
        ++pass_.latencies;
        Subject& subject = latencies_[application.id];
        if (subject.name.empty()) {
            subject.name = name_in_counter(application.name);
        }
        set_latency(subject, *summary);
        return true;
    }
    return false;
}

void Monitor::set_latency(Subject& subject, const LatencySampler::Summary& summary) {
    for (std::size_t number = 0; number < kLatencyParts; ++number) {
        const LatencySampler::Part& part = summary.parts[number];
        const auto [p50, p90, p99, p999] = part.quantiles;
        const std::array<std::int64_t, kLatencyFigures> figures{
            p50.ns, p90.ns, p99.ns, p999.ns, part.sum.ns, part.count};
        for (std::size_t figure = 0; figure < kLatencyFigures; ++figure) {
            const std::int32_t type_id = latency_counter_type(number, figure);
            const std::string label = subject.counters.contains(type_id)
                                          ? std::string()
                                          : "latency " + std::string(kLatencyPartNames[number]) + " " +
                                                std::string(kLatencyFigureLabels[figure]);
            set(subject, type_id, label, figures[figure]);
        }
    }
    set(subject, counter_type::kLatencyUnanswered, "latency unanswered", summary.since_restart.unanswered);
    set(subject, counter_type::kLatencyHeld, "latency held ns", summary.since_restart.held.ns);
}

}  // namespace fulmar::sequencer
