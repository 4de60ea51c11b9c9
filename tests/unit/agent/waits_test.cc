// A client waits for a name server or for a log file, and the others go on.
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "driver_harness.h"
#include "tests/slow_workers.h"

namespace fulmar::agent {
namespace {

const std::string named_channel = "aeron:udp?endpoint=second.test:40123";

/// Answers when a test lets it.
class SlowResolver final : public port::Resolver {
  public:
    [[nodiscard]] Result<port::IpAddress> resolve(const std::string&) override { return kSecond; }
    [[nodiscard]] std::optional<Result<port::Addresses>> ask(const std::string&) override {
        ++questions;
        return answers ? std::optional(Result<port::Addresses>(port::Addresses{kSecond})) : std::nullopt;
    }
    [[nodiscard]] Result<port::IpAddress> find_interface(const port::InterfaceQuery&) override {
        return fail(ErrorCode::kInvalidChannel, "no interface");
    }
    bool answers = false;
    int questions = 0;

  private:
    static constexpr port::IpAddress kSecond = port::IpAddress::v4(10, 77, 0, 2);
};

/// Two clients of one driver.
struct Waits {
    explicit Waits(port::Workers* workers = nullptr) {
        DriverParts parts;
        parts.options = small_options("/driver");
        parts.ports = {&world.network.port(0)};
        parts.memory = &world.memory;
        parts.clock = &world.clock;
        parts.resolver = &names;
        parts.workers = workers;
        driver = DriverCore::create(std::move(parts)).value();
        first.emplace(world, *driver);
        second.emplace(world, *driver);
    }
    void run(Duration duration = milliseconds(50)) { world.run({driver.get()}, duration); }

    World world;
    SlowResolver names;
    std::unique_ptr<DriverCore> driver;
    std::optional<RawClient> first;
    std::optional<RawClient> second;
};

}  // namespace

TEST_CASE("agent: a short look-up holds up its own client alone, whose commands stay in order") {
    Waits waits;
    const std::int64_t publication = waits.first->add_publication(named_channel, kStream);
    const std::int64_t subscription = waits.first->add_subscription(kIpc, kStream);
    const std::int64_t other = waits.second->add_publication(kIpc, kStream);
    CHECK(waits.second->await_publication().correlation_id == other);
    waits.run(milliseconds(20));
    // Each client hears all that the driver says.
    CHECK(waits.second->count(layout::EventType::kPublicationReady) == 0);
    CHECK(waits.second->count(layout::EventType::kSubscriptionReady) == 0);

    waits.names.answers = true;
    CHECK(waits.second->await_publication().correlation_id == publication);
    const auto ready =
        waits.second->await_as<layout::SubscriptionReady>(layout::EventType::kSubscriptionReady);
    CHECK(ready.correlation_id == subscription);
}

TEST_CASE("agent: a long look-up delays only the commands that refer to its add") {
    Waits waits;
    const std::int64_t slow = waits.first->add_publication(named_channel, kStream);
    waits.first->remove_publication(slow);
    const std::int64_t quick = waits.first->add_publication(kIpc, kStream);
    waits.run(milliseconds(100));
    CHECK(waits.first->await_publication().correlation_id == quick);
    CHECK(waits.first->count(layout::EventType::kError) == 0);

    waits.names.answers = true;
    CHECK(waits.first->await_publication().correlation_id == slow);
    (void)waits.first->await(layout::EventType::kOperationSuccess);
}

TEST_CASE("agent: an exclusive publication that waits for its name holds up no other add of its client") {
    Waits waits;
    const std::int64_t slow = waits.first->add_publication(named_channel, kStream, true);
    const std::int64_t quick = waits.first->add_publication(kIpc, kStream, true);
    const std::int64_t subscription = waits.first->add_subscription(kIpc, kStream);
    CHECK(waits.first->await_publication(true).correlation_id == quick);
    const auto ready =
        waits.second->await_as<layout::SubscriptionReady>(layout::EventType::kSubscriptionReady);
    CHECK(ready.correlation_id == subscription);

    // What is no add may mean it.
    waits.first->remove_publication(slow);
    waits.run();
    CHECK(waits.first->count(layout::EventType::kOperationSuccess) == 0);
    CHECK(waits.first->count(layout::EventType::kError) == 0);
    waits.names.answers = true;
    CHECK(waits.first->await_publication(true).correlation_id == slow);
    (void)waits.first->await(layout::EventType::kOperationSuccess);
}

TEST_CASE("agent: what a client adds behind a publication with a tag waits for that") {
    Waits waits;
    const std::int64_t slow = waits.first->add_publication(named_channel + "|tags=7", kStream, true);
    waits.first->add_publication("aeron:ipc?session-id=tag:7", kStream, true);
    waits.run();
    CHECK(waits.first->count(layout::EventType::kError) == 0);
    CHECK(waits.first->count(layout::EventType::kExclusivePublicationReady) == 0);
    waits.names.answers = true;
    CHECK(waits.first->await_publication(true).correlation_id == slow);
}

TEST_CASE("agent: the driver counts how long look-ups take") {
    Waits waits;
    const auto& system = waits.driver->system_counters();
    waits.first->add_publication(named_channel, kStream);
    waits.run(seconds(4));
    waits.names.answers = true;
    (void)waits.first->await_publication();
    const std::int64_t longest = system[layout::SystemCounter::kNameResolverMaxTime].get_relaxed();
    CHECK(longest > seconds(3).ns);
    CHECK(system[layout::SystemCounter::kNameResolverTimeThresholdExceeded].get_relaxed() == 0);

    waits.names.answers = false;
    waits.second->add_subscription(named_channel, kStream);
    waits.run(seconds(6));
    waits.names.answers = true;
    waits.run();
    CHECK(system[layout::SystemCounter::kNameResolverMaxTime].get_relaxed() > longest);
    CHECK(system[layout::SystemCounter::kNameResolverTimeThresholdExceeded].get_relaxed() == 1);
}

TEST_CASE("agent: a client that waits for a name server longer than the liveness timeout lives") {
    Waits waits;
    const std::int64_t publication = waits.first->add_publication(named_channel, kStream);
    waits.run(seconds(30));
    CHECK(waits.first->count(layout::EventType::kClientTimeout) == 0);
    waits.first->keepalive();
    waits.names.answers = true;
    CHECK(waits.first->await_publication().correlation_id == publication);
}

TEST_CASE("agent: a log file that takes long holds up only those who need one") {
    Waits waits;
    const auto run_without_files = [&] {
        for (int i = 0; i < 100; ++i) {
            waits.world.clock.advance(milliseconds(1));
            waits.driver->poll_inline(waits.world.clock.now(), false);
        }
    };
    waits.first->add_publication(kIpc, kStream);
    run_without_files();
    waits.second->add_subscription(kIpc, kStream);
    run_without_files();
    CHECK(waits.first->count(layout::EventType::kPublicationReady) == 0);
    CHECK(waits.first->count(layout::EventType::kSubscriptionReady) == 1);
    (void)waits.first->await_publication();
}

TEST_CASE("agent: a log file that takes long holds up its own client alone, whose commands stay in order") {
    test::SlowWorkers files;
    Waits waits(&files);
    const std::string long_log = kIpc + "?term-length=1m";
    const std::int64_t slow = waits.first->add_publication(long_log, kStream);
    const std::int64_t subscription = waits.first->add_subscription(kIpc, kStream);
    const std::int64_t other = waits.second->add_publication(long_log, kStream + 1);
    waits.run();
    REQUIRE(files.jobs.size() == 2);
    files.finish(1);
    CHECK(waits.second->await_publication().correlation_id == other);
    waits.run();
    CHECK(waits.second->count(layout::EventType::kPublicationReady) == 0);
    CHECK(waits.second->count(layout::EventType::kSubscriptionReady) == 0);
    files.finish(0);
    CHECK(waits.second->await_publication().correlation_id == slow);
    const auto ready =
        waits.second->await_as<layout::SubscriptionReady>(layout::EventType::kSubscriptionReady);
    CHECK(ready.correlation_id == subscription);
}

TEST_CASE("agent: a client that asks for many logs does not take all workers") {
    test::SlowWorkers files;
    Waits waits(&files);
    const std::string long_log = kIpc + "?term-length=128k";
    constexpr std::size_t kMany = 20;
    for (std::size_t i = 0; i < kMany; ++i) {
        waits.first->add_publication(long_log, kStream, true);
    }
    const std::int64_t other = waits.second->add_publication(long_log, kStream, true);
    waits.run();
    REQUIRE(files.jobs.size() == ResourceClient::kLogsPerClient + 1);
    files.finish(ResourceClient::kLogsPerClient);
    CHECK(waits.second->await_publication(true).correlation_id == other);
    for (std::size_t i = 0; i < kMany; ++i) {
        files.finish(0);
        waits.run(milliseconds(5));
    }
    CHECK(waits.driver->conductor().ipc_publication_count() == kMany + 1);
}

TEST_CASE("agent: a short log needs no worker") {
    test::SlowWorkers files;
    Waits waits(&files);
    const std::int64_t added = waits.first->add_publication(kIpc + "?term-length=64k", kStream);
    CHECK(waits.first->await_publication().correlation_id == added);
    CHECK(files.jobs.empty());
}

TEST_CASE("agent: clients that add one channel at the same time share its publication and its socket") {
    for (const std::string& channel : {kUdp, kIpc}) {
        CAPTURE(channel);
        Waits waits;
        waits.first->add_publication(channel, kStream);
        waits.second->add_publication(channel, kStream);
        const std::int64_t registration_id = waits.first->await_publication().registration_id;
        CHECK(waits.first->await_publication().registration_id == registration_id);
        waits.run();
        const Conductor& conductor = waits.driver->conductor();
        CHECK(conductor.network_publication_count() + conductor.ipc_publication_count() == 1);
        CHECK(conductor.endpoint_count() == (channel == kIpc ? 0 : 1));
    }
}

TEST_CASE("agent: of clients that choose one session at the same time, one gets it") {
    for (const std::string& channel : {kUdp, kIpc}) {
        CAPTURE(channel);
        Waits waits;
        const std::string chosen = channel + (channel == kIpc ? "?session-id=7" : "|session-id=7");
        waits.first->add_publication(chosen, kStream, true);
        const std::int64_t later = waits.second->add_publication(chosen, kStream, true);
        CHECK(waits.second->await_publication(true).session_id == 7);
        const auto refused = waits.second->await_error();
        CHECK(refused.offending_correlation_id == later);
        CHECK(refused.message.find("session-id=7 is in use") != std::string_view::npos);
    }
}

TEST_CASE("agent: subscriptions that are added at the same time share an address that can be bound once") {
    Waits waits;
    const std::string own = "aeron:udp?endpoint=10.77.0.1:40123";
    waits.first->add_subscription(own, kStream);
    waits.second->add_subscription(own, kStream);
    waits.run();
    CHECK(waits.first->count(layout::EventType::kSubscriptionReady) == 2);
    CHECK(waits.first->count(layout::EventType::kError) == 0);
    CHECK(waits.driver->conductor().endpoint_count() == 1);
}

TEST_CASE("agent: an endpoint that nobody uses closes while another client waits for a name server") {
    Waits waits;
    waits.first->add_publication(named_channel, kStream);
    const std::int64_t id = waits.second->add_subscription("aeron:udp?endpoint=10.77.0.1:40123", kStream);
    waits.run();
    CHECK(waits.driver->conductor().endpoint_count() == 1);
    waits.second->remove(layout::CommandType::kRemoveSubscription, id);
    waits.run();
    CHECK(waits.driver->conductor().endpoint_count() == 0);
}

TEST_CASE("agent: a client that sends without end while it waits is refused, and the others are served") {
    Waits waits;
    waits.first->add_publication(named_channel + "|tags=7", kStream);
    const std::string label(200, 'x');
    // A fill of the ring at a time.
    for (int round = 0; round < 1000 && waits.first->count(layout::EventType::kError) == 0; ++round) {
        for (int i = 0; i < 100; ++i) {
            waits.first->send(layout::CommandType::kAddCounter,
                layout::AddCounter{waits.first->id(), waits.first->next_id(), 2000, {}, label});
        }
        waits.run(milliseconds(20));
    }
    CHECK(waits.first->await_error().error_code == code(ErrorCode::kResourceTemporarilyUnavailable));
    waits.second->add_publication(kIpc, kStream);
    (void)waits.second->await_publication();
}

TEST_CASE("agent: a driver closes at once while a name server does not answer") {
    Waits waits;
    waits.first->add_publication(named_channel, kStream);
    waits.first->add_subscription(kIpc, kStream);
    waits.run();
    REQUIRE(waits.names.questions > 0);
    waits.driver->close(waits.world.clock.now());
    CHECK(waits.driver->conductor().is_shut_down());
}

TEST_CASE("agent: an answer is for all who asked for the name") {
    Waits waits;
    waits.first->add_publication(named_channel, kStream);
    waits.second->add_publication(named_channel, kStream + 1);
    waits.run();
    waits.names.answers = true;
    waits.names.questions = 0;
    (void)waits.first->await_publication();
    (void)waits.first->await_publication();
    CHECK(waits.names.questions == 1);
}

}  // namespace fulmar::agent
