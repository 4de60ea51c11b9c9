#include "apps/watch/service/latency_history.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "apps/watch/monitor.h"
#include "drivers/workers/periodic.h"
#include "layout/stream_counters.h"
#include "sequencer/leader/control/operator_schema.h"

namespace fulmar::watch {

void LatencyHistory::follow(std::string dir) {
    thread_ = drivers::start_periodic(kInterval, [this, dir = std::move(dir)] {
        const auto driver = DriverView::open(dir);
        // A dead driver's file still has its last counters.
        if (const std::int64_t age = driver ? driver->heartbeat_age_ms() : -1;
            age >= 0 && age <= kDriverSilenceMax) {
            add(look_at(*driver));
        }
    });
}

void LatencyHistory::add(const metrics::Look& look) {
    Sample sample{look.epoch_ms()};
    for (const observe::CounterView& counter : look.counters()) {
        const auto number =
            static_cast<std::size_t>(std::int64_t{counter.type_id} - sequencer::counter_type::kLatencyFirst);
        const std::size_t part = number / sequencer::kLatencyFigures;
        const std::size_t figure = number % sequencer::kLatencyFigures;
        if (part < sequencer::kLatencyParts && figure < sequencer::kLatencyQuantiles.size() &&
            counter.value > 0 && !look.silence_of(counter.owner_id)) {
            const std::string name(layout::channel_in_key(counter.key, sequencer::kNameLengthInKey));
            sample.applications[name].at(part).at(figure) = counter.value;
        }
    }
    const std::lock_guard lock(mutex_);
    // The clock may have been set back, too.
    std::erase_if(samples_, [now_ms = sample.time_ms](const Sample& each) {
        return each.time_ms >= now_ms || now_ms - each.time_ms > kKept.ns / 1'000'000;
    });
    if (!sample.applications.empty()) {
        samples_.push_back(std::move(sample));
    }
}

nlohmann::ordered_json LatencyHistory::json() const {
    auto list = nlohmann::ordered_json::array();
    const std::lock_guard lock(mutex_);
    for (const Sample& sample : samples_) {
        auto applications = nlohmann::ordered_json::object();
        for (const auto& [name, parts] : sample.applications) {
            for (std::size_t part = 0; part < parts.size(); ++part) {
                const auto [p50, p90, p99, p999] = parts.at(part);
                applications[name][std::string(sequencer::kLatencyPartNames.at(part))] =
                    p50 == 0 ? nlohmann::ordered_json()
                             : nlohmann::ordered_json{
                                   {"p50_ns", p50}, {"p90_ns", p90}, {"p99_ns", p99}, {"p999_ns", p999}};
            }
        }
        list.push_back({{"time_ms", sample.time_ms}, {"applications", std::move(applications)}});
    }
    return list;
}

}  // namespace fulmar::watch
