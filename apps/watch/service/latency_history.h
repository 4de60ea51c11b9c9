/// Keeps the applications' latency of the last ten minutes, so that the live page's chart begins full. It
/// reads the leader's counters and asks the member nothing, so it has only the times in which that one led.
/// threads: it reads on a thread of its own. Any thread may ask.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <thread>

#include "metrics/look.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::watch {

class LatencyHistory {
  public:
    /// The leader's quantiles change as often.
    static constexpr Duration kInterval = seconds(3);
    static constexpr Duration kKept = seconds(600);

    /// Begins to read the counters of the driver in `dir`. Call it at most once.
    void follow(std::string dir);
    void add(const metrics::Look& look);
    /// The answer to `/api/latency`.
    [[nodiscard]] nlohmann::ordered_json json() const;

  private:
    using Quantiles = std::array<std::int64_t, sequencer::kLatencyQuantiles.size()>;
    struct Sample {
        std::int64_t time_ms = 0;
        std::map<std::string, std::array<Quantiles, sequencer::kLatencyParts>> applications{};
    };

    mutable std::mutex mutex_;
    std::deque<Sample> samples_;
    std::jthread thread_;  // It comes last, so that it ends before anything that it uses.
};

}  // namespace fulmar::watch
