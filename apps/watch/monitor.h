/// Watches a driver's streams, and the members, recordings and applications that use it. The driver may
/// restart meanwhile. Nothing is read while nobody asks.
/// threads: any. Callers share a lock with each other, and none with the driver.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "apps/watch/driver_view.h"
#include "apps/watch/lone_subscriptions.h"
#include "apps/watch/overview.h"
#include "fulmar/result.h"

namespace fulmar::watch {

/// owner: the result points into the driver's file.
[[nodiscard]] metrics::Look look_at(const DriverView& driver, std::string dir = {});

/// Judges the service from this one look, which is quick. Returns nothing unless a member works on the
/// driver.
[[nodiscard]] std::optional<health::Verdict> verdict_at(const metrics::Look& look);

class Monitor {
  public:
    explicit Monitor(std::string dir) : dir_(std::move(dir)) {}

    /// Reads the counters again if the last reading is about a second old. Rates cover the time between the
    /// last two readings.
    /// errors: there is no driver, or it is dead.
    [[nodiscard]] Result<std::shared_ptr<const Overview>> look();
    [[nodiscard]] const std::string& dir() const { return dir_; }

  private:
    /// What is remembered about one run of the driver.
    struct Watches {
        std::int64_t started_ms = 0;
        metrics::StreamWatch streams{};
        metrics::ClusterWatch clusters{};
        metrics::MemberWatch members{};
        metrics::RecordingWatch recordings{};
        metrics::ApplicationWatch applications{};
        LoneSubscriptions subscriptions{};
    };

    [[nodiscard]] Overview read(const DriverView& driver);

    const std::string dir_;
    std::mutex mutex_;
    Watches watches_;
    Instant looked_;
    std::shared_ptr<const Overview> overview_;
};

}  // namespace fulmar::watch
