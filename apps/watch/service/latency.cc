#include "apps/watch/service/latency.h"

#include <nlohmann/json.hpp>
#include <utility>

namespace fulmar::watch {

CallResult<Latencies> view_latencies(StatusSource& line) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kLatency}));
    Latencies all;
    const auto answer = sbe::Decoder<sequencer::LatencyAnswer>::decode(bytes);
    if (!answer) {
        return all;
    }
    for (const auto entry : answer->group<"applications">()) {
        ApplicationLatency latency{.window = nanoseconds(answer->get<"window">()),
            .unanswered = entry.get<"unanswered">(),
            .held = nanoseconds(entry.get<"held">())};
        for (const auto part : entry.group<"parts">()) {
            // A newer member may know further parts.
            if (const std::size_t number = part.get<"part">(); number < latency.parts.size()) {
                latency.parts.at(number) = ApplicationLatency::Part{.samples = part.get<"samples">(),
                    .p50 = nanoseconds(part.get<"p50">()),
                    .p90 = nanoseconds(part.get<"p90">()),
                    .p99 = nanoseconds(part.get<"p99">()),
                    .p999 = nanoseconds(part.get<"p999">())};
            }
        }
        all.emplace(entry.data<"name">(), latency);
    }
    return all;
}

nlohmann::ordered_json latency_json(const ApplicationLatency& latency) {
    nlohmann::ordered_json object{
        {"window_ns", latency.window.ns}, {"unanswered", latency.unanswered}, {"held_ns", latency.held.ns}};
    for (std::size_t number = 0; number < latency.parts.size(); ++number) {
        nlohmann::ordered_json figures;
        if (const auto& part = latency.parts.at(number)) {
            figures = {{"samples", part->samples}, {"p50_ns", part->p50.ns}, {"p90_ns", part->p90.ns},
                {"p99_ns", part->p99.ns}, {"p999_ns", part->p999.ns}};
        }
        object[std::string(sequencer::kLatencyPartNames.at(number))] = std::move(figures);
    }
    return object;
}

}  // namespace fulmar::watch
