// A cluster's service in a sequencer.
#include "fulmar/service_application.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <map>
#include <memory>
#include <string>

#include <doctest/doctest.h>

#include "fulmar/sequencer_bench.h"

using namespace fulmar;

namespace {

constexpr std::int64_t kTimerDelay_ns = 50'000;

/// Adds up what each session sends, tells it the sum, and once more a while later.
class Sums final : public ClusterService {
  public:
    void on_message(const ClusterMessage& message, ClusterServiceContext& context) override {
        std::uint64_t& sum = sums_[message.session.id];
        sum += message.bytes.size();
        total_ += message.bytes.size();
        context.reply(bytes_of(sum));
        context.schedule_timer(message.session.id, context.time_ns() + kTimerDelay_ns);
    }
    void on_timer(std::int64_t correlation_id, ClusterServiceContext& context) override {
        reminded_ += context.send(correlation_id, bytes_of(sums_[correlation_id])) ? 1 : 0;
        CHECK_FALSE(context.cancel_timer(correlation_id));
    }
    void on_session_open(const ClusterSession& session, ClusterServiceContext&) override {
        CHECK(sums_.emplace(session.id, 0).second);
    }
    void on_session_close(
        const ClusterSession& session, SessionEnd, ClusterServiceContext& context) override {
        total_ -= sums_.at(session.id);
        CHECK(sums_.erase(session.id) == 1);
        context.cancel_timer(session.id);
        CHECK_FALSE(context.send(session.id, {}));
    }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        writer.write(bytes_of(reminded_));
        for (const auto& [session, sum] : sums_) {
            const std::array<std::uint64_t, 2> record{static_cast<std::uint64_t>(session), sum};
            writer.write(bytes_of(record));
        }
        return true;
    }
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> record) override {
        std::array<std::uint64_t, 2> numbers{};
        std::memcpy(numbers.data(), record.data(), std::min(record.size(), sizeof numbers));
        if (record.size() == sizeof numbers) {
            sums_[static_cast<std::int64_t>(numbers[0])] = numbers[1];
            total_ += numbers[1];
        } else {
            reminded_ = numbers[0];
        }
        return Done{};
    }
    [[nodiscard]] std::uint64_t running_hash() const { return total_ + (reminded_ << 32); }

  private:
    std::uint64_t total_ = 0;
    std::map<std::int64_t, std::uint64_t> sums_;
    std::uint64_t reminded_ = 0;
};

}  // namespace

TEST_CASE(
    "service_application: a cluster's service computes the same in all replicas, through snapshots too") {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        SequencerBench bench(seed);
        bench.group("sums", [] { return std::make_unique<ServiceApplication>(std::make_unique<Sums>()); },
            {.replicas = 3});
        std::uint64_t answers = 0;
        bench.watch([&](const Sequenced& message) { answers += message.cause != 0 ? 1 : 0; });
        const auto outcome =
            bench.run([](std::uint64_t number) { return std::vector<std::byte>(1 + number % 7); }, 500);
        CHECK_MESSAGE(outcome.is_equal, outcome.text);
        CHECK(outcome.snapshots > 0);
        CHECK(answers > 500);
    }
}

TEST_CASE("service_application: a service's running hash is the application's, with the sessions") {
    const auto make = [] {
        return std::make_unique<ServiceApplication>(std::make_unique<Sums>(), &Sums::running_hash, 4096);
    };
    CHECK(make()->running_hash());
    CHECK(make()->hash_interval() == 4096);
    CHECK_FALSE(ServiceApplication(std::make_unique<Sums>()).running_hash());
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        SequencerBench bench(seed);
        bench.group("sums", make, {});
        const auto outcome = bench.run([](std::uint64_t) { return std::vector<std::byte>(3); }, 500);
        CHECK_MESSAGE(outcome.is_equal, outcome.text);
    }
}

TEST_CASE("service_application: a snapshot fails if the service writes nothing to it") {
    struct Stub final : ClusterService {
        void on_message(const ClusterMessage& /*message*/, ClusterServiceContext& /*context*/) override {}
        [[nodiscard]] bool take_snapshot(SnapshotWriter& /*writer*/, std::size_t /*bytes_wanted*/) override {
            return true;
        }
        [[nodiscard]] Status load_snapshot(std::span<const std::byte> /*record*/) override { return Done{}; }
    };
    struct Unused final : SnapshotWriter {
        void write(std::span<const std::byte> /*record*/) override { FAIL("it has written a record"); }
    } writer;
    ServiceApplication application(std::make_unique<Stub>());
    CHECK_THROWS_WITH((void)application.take_snapshot(writer, 1), doctest::Contains("wrote nothing"));
}

TEST_CASE("service_application: the running hash changes when the service only sets a timer") {
    struct Alarms final : ClusterService {
        void on_message(const ClusterMessage& message, ClusterServiceContext& context) override {
            context.schedule_timer(message.position, context.time_ns() + kTimerDelay_ns);
        }
        [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
            writer.write(bytes_of(state));
            return true;
        }
        [[nodiscard]] Status load_snapshot(std::span<const std::byte> /*record*/) override { return Done{}; }
        [[nodiscard]] std::uint64_t running_hash() const { return state; }

        std::uint64_t state = 7;
    };
    SequencerBench bench(1);
    bench.group("alarms",
        [] {
            return std::make_unique<ServiceApplication>(std::make_unique<Alarms>(), &Alarms::running_hash);
        },
        {});
    const auto outcome = bench.run([](std::uint64_t) { return std::vector<std::byte>(3); }, 500);
    CHECK_MESSAGE(outcome.is_equal, outcome.text);
}

TEST_CASE("service_application: a damaged record is refused") {
    for (const std::array<std::int64_t, 3>& record :
        {std::array<std::int64_t, 3>{0, 2, 7}, std::array<std::int64_t, 3>{0, -1, 7}}) {
        ServiceApplication application(std::make_unique<Sums>());
        CHECK_FALSE(application.load_snapshot(bytes_of(record), 1));
    }
    ServiceApplication application(std::make_unique<Sums>());
    CHECK_FALSE(application.load_snapshot(bytes_of(std::uint8_t{1}), 1));
}
