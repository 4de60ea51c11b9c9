#include "apps/watch/monitor.h"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <thread>

#include "apps/watch/recent_losses.h"
#include "drivers/memory_map/system_clock.h"
#include "metrics/delay_probe.h"
#include "metrics/member_reading.h"
#include "metrics/own_streams.h"

namespace fulmar::watch {

metrics::Look look_at(const DriverView& driver, std::string dir) {
    drivers::SystemClock clock;
    const std::int64_t epoch_ms = clock.epoch_ms();
    std::vector<observe::CounterView> counters;
    driver.counters().for_each(
        [&counters](const observe::CounterView& counter) { counters.push_back(counter); });
    return {clock.now(), epoch_ms, std::move(counters), std::move(dir)};
}

std::optional<health::Verdict> verdict_at(const metrics::Look& look) {
    const Overview service{.members = metrics::MemberWatch().rows(look),
        .clusters = metrics::ClusterWatch().rows(look),
        .sources = metrics::source_rows(look),
        .paths = metrics::path_rows(look),
        .links = metrics::link_rows(look)};
    if (service.clusters.empty()) {
        return std::nullopt;
    }
    const std::vector<metrics::MemberReading> members = metrics::read_members(look);
    const auto working =
        std::ranges::find_if(members, [](const auto& each) { return !each.silence && each.id; });
    // A follower's own counters must not overrule its leader.
    if (working->health.has_leaders_verdict) {
        return health::Verdict{working->cause};
    }
    health::Troubles troubles;
    service.for_each_trouble([&](const health::Trouble& each, const auto& row) {
        // Only a leader hears from applications and gateways.
        if (working->leads() || row.kAbout != health::About::kApplication) {
            troubles.push_back(each);
        }
    });
    return verdict_of(std::move(troubles), working->cause);
}

Result<std::shared_ptr<const Overview>> Monitor::look() {
    const std::lock_guard lock(mutex_);
    FULMAR_TRY(driver, DriverView::open(dir_));
    const std::int64_t age = driver.heartbeat_age_ms();
    if (age < 0 || age > kDriverSilenceMax) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            age < 0
                ? fmt::format(
                      "the driver in {} has shut down; start the fulmar-node, fulmar-archive or fulmard that ran it",
                      dir_)
                : fmt::format("the driver in {} has been silent for {} s; look at process {}", dir_,
                      age / 1000, driver.cnc().pid()));
    }
    if (const std::int64_t started_ms = driver.cnc().start_timestamp_ms();
        started_ms != watches_.started_ms) {
        watches_ = {.started_ms = started_ms};
        overview_ = nullptr;
    }
    if (overview_ == nullptr || drivers::SystemClock().now() - looked_ >= metrics::kBehindAfter) {
        overview_ = std::make_shared<const Overview>(read(driver));
    }
    return overview_;
}

Overview Monitor::read(const DriverView& driver) {
    drivers::SystemClock clock;
    Overview overview{.dir = dir_, .pid = driver.cnc().pid(), .time_ms = clock.epoch_ms()};
    const CountersReader reader = driver.counters();
    const metrics::Look look = look_at(driver, dir_);
    looked_ = look.now();

    overview.streams = watches_.streams.rows(look);
    metrics::probe_delays(
        overview.streams, [&reader](std::int32_t id) { return reader.value(id); },
        [&](Duration pause) {
            std::this_thread::sleep_for(std::chrono::nanoseconds(pause.ns));
            return clock.now() - looked_;
        });
    watches_.subscriptions.add_to(overview.streams, dir_, look);
    metrics::name_own_streams(overview.streams, look);
    add_recent_losses(overview, look);
    metrics::sort_by_urgency(overview.streams);
    overview.clusters = watches_.clusters.rows(look);
    overview.sources = metrics::source_rows(look);
    overview.ports = metrics::port_rows(look);
    overview.paths = metrics::path_rows(look);
    overview.links = metrics::link_rows(look);
    overview.archives = metrics::archive_rows(look);
    overview.topics = metrics::topic_rows(look);
    overview.members = watches_.members.rows(look);
    overview.recordings = watches_.recordings.rows(look);
    overview.applications = watches_.applications.rows(look);
    metrics::mark_stopped_readers(overview.applications, overview.streams, look);
    overview.verdict = verdict_at(look);
    return overview;
}

}  // namespace fulmar::watch
