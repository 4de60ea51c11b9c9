/// Numbered bodies that go somewhere and come back: sent at a rate, or as many as may be on the way at once,
/// then counted and timed. Where they go is said by who derives from this.
/// threads: the measuring thread.
#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/histogram.h"
#include "base/prng.h"
#include "perf/e2e/body.h"
#include "perf/e2e/node.h"
#include "perf/e2e/options.h"

namespace fulmar::perf {

[[nodiscard]] std::int64_t thread_cpu_ns();

class RoundTrips {
  public:
    /// What a measurement found.
    struct Found {
        double rate = 0;       ///< bodies that came back, by the second
        double sent_rate = 0;  ///< those that left, by the second of the planned time
        double cpu_share = 0;  ///< of that time in which this thread ran: others may have had the core
        std::int64_t p50_ns = 0;
    };

    RoundTrips(std::string test, const Options& options, Node& node);
    virtual ~RoundTrips() = default;
    RoundTrips(const RoundTrips&) = delete;
    RoundTrips& operator=(const RoundTrips&) = delete;

    /// One measurement, reported. Whether all came back, once and in order.
    bool measure(double rate);
    /// Of the last measurement.
    [[nodiscard]] const Found& found() const { return found_; }
    /// Measures at several rates, and returns the highest one at which this percentile stays below the limit.
    /// That is 0 if none does, and nothing if a measurement has failed or was interrupted.
    [[nodiscard]] std::optional<double> find_rate(double percentile, Duration limit);

    /// If it is set, it gets the figures of each measurement, and they are not printed.
    std::function<void(const nlohmann::ordered_json&)> on_measured;

  protected:
    /// A round of everything in this process. Returns how much it did.
    virtual int poll() = 0;
    [[nodiscard]] virtual bool send(std::span<const std::byte> body) = 0;
    /// False: nothing more will come back.
    [[nodiscard]] virtual bool is_open() const = 0;
    /// What was counted so far is forgotten.
    virtual void reset() {}
    /// Adds to the figures.
    virtual void describe(nlohmann::ordered_json& extra) = 0;

    /// The first measurement calls it by itself.
    void warm_up();
    /// A body has come back.
    void hear(std::span<const std::byte> body);
    /// Sends one body, and polls until it is back. Returns false if it does not come.
    [[nodiscard]] bool pass_one();

    const Options& options_;
    Node& node_;
    Instant send_due_ = Instant::never();  ///< poll() must not sleep beyond it

  private:
    int poll_timed();
    [[nodiscard]] std::size_t next_size();
    void run(double rate, Duration length);
    /// A name for who counts instructions: perf/micro/cluster_instructions.
    [[gnu::noinline]] void run_measured(double rate, Duration length);

    const std::string test_;
    BodyWriter writer_;
    BodyReader reader_;
    base::Prng sizes_{1};
    base::Histogram rtt_;
    std::vector<std::int64_t> heard_;  // when those were sent that came back in this round
    std::uint64_t sent_ = 0;
    Found found_;
};

}  // namespace fulmar::perf
