// What a stream keeps of a bottleneck's rate on a path that delays or loses packets.
#include "layout/loss_report.h"
#include "layout/path_counters.h"
#include "tests/scenario/scenario.h"

using namespace fulmar;
using namespace fulmar::scenario;

namespace {

constexpr std::int64_t kMegabit = 125'000;  ///< units: bytes a second

/// A stream that always has more to send, between drivers with the default time-outs.
class LoadedPath {
  public:
    struct Outcome {
        double of_link = 0;   ///< the share of its rate that was delivered
        double repeated = 0;  ///< packets that were sent again, for each one that was delivered
    };

    LoadedPath(const Bottleneck& link, const LinkFaults& faults,
        config::CongestionControlKind control = config::CongestionControlKind::kDefault)
        : bytes_per_s_(link.bytes_per_s) {
        Stage stage(2);
        const agent::DriverOptions usual;
        for (agent::DriverOptions* driver : {&stage.plan().driver, &stage.driver(0), &stage.driver(1)}) {
            using Options = agent::DriverOptions;
            for (Duration Options::*time :
                {&Options::image_liveness_timeout, &Options::publication_connection_timeout,
                    &Options::status_message_timeout, &Options::setup_interval, &Options::heartbeat_interval,
                    &Options::nak_delay, &Options::nak_retry, &Options::retransmit_linger}) {
                driver->*time = usual.*time;
            }
            driver->congestion_control = control;
            driver->initial_window = control == config::CongestionControlKind::kStatic ? 128 * 1024 : 0;
        }
        const Topic& topic = stage.udp_topic(1, "|term-length=2m|pub-wnd=32k");
        stage.publishes(stage.app(0), topic, true);
        stage.subscribes(stage.app(1), topic, 100);
        world_ = stage.open();
        world_->net().set_bottleneck(1, link);
        set_faults(faults);
        REQUIRE(world_->run_until([&] { return Stage::is_ready(*world_); }, seconds(2)));
    }

    void set_faults(const LinkFaults& faults) {
        world_->net().set_faults(0, 1, faults);
        world_->net().set_faults(1, 0, faults);
    }

    Outcome run(Duration length) {
        constexpr std::int32_t kFrame = 1408;
        const Counts before = world_->counts();
        for (const Instant end = world_->now() + length; world_->now() < end;) {
            while (world_->app(0).publishers()[0].offer(kFrame - wire::kDataHeaderLength)) {
            }
            world_->run_for(milliseconds(1));
            REQUIRE_MESSAGE(!world_->verdict().failed(), world_->verdict().what());
        }
        const auto since = [&](Count count) {
            return static_cast<double>(world_->counts()[count] - before[count]);
        };
        const auto room = static_cast<double>(bytes_per_s_ * length.ns) / 1e9;
        return {since(Count::delivered) * (kFrame + Bottleneck::kHeaders) / room,
            since(Count::retransmit) / std::max(since(Count::delivered), 1.0)};
    }

    /// Returns a counter of the receiving driver, or 0 if it has none of that type.
    [[nodiscard]] std::int64_t shown(std::int32_t type) {
        const auto& cnc = world_->node(1).driver().cnc();
        std::int64_t value = 0;
        observe::for_each_counter(cnc.counter_metadata(), cnc.counter_values(),
            [&](const observe::CounterView& view) { value = view.type_id == type ? view.value : value; });
        return value;
    }

    /// Returns the bytes that the receiving driver has reported as lost.
    [[nodiscard]] std::int64_t reported_lost() {
        sim::Node& node = world_->node(1);
        const std::string path = node.dir() + "/" + std::string(layout::kLossReportFileName);
        const auto file = node.memory().open(path, false).value();
        layout::LossRecord record;
        return layout::LossReportCursor(file->bytes()).next(record) ? record.total_bytes_lost : 0;
    }

  private:
    std::int64_t bytes_per_s_;
    std::unique_ptr<World> world_;
};

LinkFaults late_packets(Duration distance, double share = 0.1) {
    return {.distance = distance, .late = share, .late_by = milliseconds(5)};
}

}  // namespace

TEST_CASE("scenario: a stream keeps a long path on which packets come late, and does not repeat them") {
    for (const double share : {0.1, 0.5}) {
        CAPTURE(share);
        LoadedPath path({5 * kMegabit, 100'000}, late_packets(milliseconds(40), share));
        path.run(seconds(1));
        const std::int64_t lost_before = path.reported_lost();
        const LoadedPath::Outcome outcome = path.run(seconds(2));
        CHECK(path.reported_lost() - lost_before <= 2 * 5 * kMegabit * 3 / 100);
        CHECK(outcome.of_link >= 0.9);
        CHECK(outcome.repeated <= 0.03);
    }
}

TEST_CASE("scenario: a stream keeps a short path on which repairs overtake late packets") {
    LoadedPath path({100 * kMegabit, 32'000}, late_packets(microseconds(100)));
    path.run(milliseconds(200));
    CHECK(path.run(milliseconds(300)).of_link >= 0.75);
}

TEST_CASE("scenario: a stream keeps its rate when packets begin to come late") {
    LoadedPath path({20 * kMegabit, 300'000}, late_packets(milliseconds(40), 0));
    path.run(seconds(1));
    path.set_faults(late_packets(milliseconds(40), 0.3));
    CHECK(path.run(seconds(1)).of_link >= 0.85);
}

TEST_CASE("scenario: late packets do not hide a queue that overflows") {
    LoadedPath path({20 * kMegabit, 16'000}, late_packets(milliseconds(5)));
    path.run(milliseconds(500));
    const LoadedPath::Outcome outcome = path.run(seconds(1));
    CHECK(outcome.of_link >= 0.6);
    CHECK(outcome.repeated <= 0.15);
    CHECK(path.shown(layout::counter_type::kSteadyLoss) == 0);
}

TEST_CASE("scenario: a driver names steady loss, and its setting for a fixed window restores the rate") {
    const Bottleneck link{20 * kMegabit, 256'000};
    const LinkFaults lossy{.loss = 0.2, .distance = milliseconds(5)};
    LoadedPath adapting(link, lossy);
    const double held_back = adapting.run(seconds(3)).of_link;
    CHECK(adapting.shown(layout::counter_type::kSteadyLoss) >= 10);

    LoadedPath fixed(link, lossy, config::CongestionControlKind::kStatic);
    CHECK(fixed.run(seconds(1)).of_link >= 2 * held_back);
    CHECK(fixed.shown(layout::counter_type::kSteadyLoss) == 0);
}
