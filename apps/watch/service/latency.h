/// The applications' latency as the leader has sampled it (lib/decisions/0144).
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "apps/watch/service/status_source.h"
#include "fulmar/time.h"
#include "sequencer/leader/control/operator_schema.h"

namespace fulmar::watch {

/// It has the fields of a LatencyAnswer.
struct ApplicationLatency {
    struct Part {
        std::int64_t samples = 0;
        Duration p50{};
        Duration p90{};
        Duration p99{};
        Duration p999{};
    };

    Duration window{};
    std::int64_t unanswered = 0;
    Duration held{};
    /// By sequencer::LatencyPart. One without samples is empty.
    std::array<std::optional<Part>, sequencer::kLatencyPartNames.size()> parts{};
};

/// By the application's name.
using Latencies = std::map<std::string, ApplicationLatency, std::less<>>;

/// It is empty if the member does not lead.  errors: the line's.
[[nodiscard]] CallResult<Latencies> view_latencies(StatusSource& line);

[[nodiscard]] nlohmann::ordered_json latency_json(const ApplicationLatency& latency);

}  // namespace fulmar::watch
