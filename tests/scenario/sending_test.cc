// What the leader sends for a request: followers serve the feeds, and a gateway gets receipts.
#include <algorithm>
#include <array>

#include "tests/scenario/inbox_scene.h"

namespace fulmar::scenario {
namespace {

using sequencer::Receipts;

/// The application has the clients' machine, so it reads feeds over the network.
struct SendingScene : InboxScene, sim::PacketObserver {
    explicit SendingScene(bool has_application = true)
        : InboxScene({.sync = microseconds(100),
              .pace = {microseconds(5), microseconds(50)},
              .log_term_length = 4 << 20,
              .has_application = false}) {
        net.set_observer(this);
        if (has_application) {
            board = &launch<Switchboard>(
                kClients, FollowerOptions{.sequencer = options_at(kClients), .replica = "a"});
            REQUIRE(run_until([this] { return board->core.is_live(); }, seconds(5)));
        }
    }
    void on_sent(int host, const port::Endpoint& /*source*/, const port::Endpoint& to,
        std::span<const std::byte> bytes) override {
        // Heartbeats and status messages are shorter, and follow the clock.
        datagrams += to.ip == sim::SimNet::address_of(kClients) && bytes.size() > 64 ? 1 : 0;
        sent[static_cast<std::size_t>(host)] += std::ssize(bytes);
    }
    void on_arrived(
        int /*host*/, port::PacketQueue& /*queue*/, std::span<const std::byte> /*bytes*/) override {}

    /// Returns the bytes that the leader sends for a byte of the log, once the readers have chosen their
    /// feeds.
    double leaders_share(Desk& desk) {
        (void)slowest_of(desk, 1);
        run_for(milliseconds(1'500));
        const std::int64_t before = member(leader()).state().position();
        sent = {};
        desk.ask(1'500, 288);
        settle(desk);
        return static_cast<double>(sent[static_cast<std::size_t>(leader())]) /
               static_cast<double>(member(leader()).state().position() - before);
    }
    /// Sends one request at a time.
    Duration slowest_of(Desk& desk, int requests) {
        Duration slowest{};
        for (int i = 0; i < requests; ++i) {
            const Instant began = now();
            desk.ask(1, 288);
            settle(desk);
            slowest = std::max(slowest, now() - began);
        }
        return slowest;
    }

    std::array<std::int64_t, kMembers + 1> sent{};
    int datagrams = 0;  ///< with messages for the clients
};

TEST_CASE_FIXTURE(SendingScene, "sending: the leader feeds writers only while a follower's feed is missing") {
    Desk& desk = open({.name = "desk", .reads = Reads::kFeed});
    CHECK(leaders_share(desk) <= 2.1);
    const Duration usual = slowest_of(desk, 20);

    net.cut(beside, kClients, now() + seconds(60));
    CHECK(slowest_of(desk, 20) < usual * 3 / 2);
    CHECK(leaders_share(desk) > 3.9);
    net.mend();
    CHECK(leaders_share(desk) <= 2.1);

    // The other follower's feed needs no time to take over.
    net.cut(leader(), beside, now() + milliseconds(100));
    CHECK(slowest_of(desk, 20) < usual * 3 / 2);
    run_for(milliseconds(500));
    replace_leader();
    CHECK(slowest_of(desk, 20) < milliseconds(100));
}

TEST_CASE_FIXTURE(SendingScene, "sending: a writer whose list has one follower goes on without that member") {
    const int listed = kMembers - leader() - beside;
    SequencerOptions options = options_at(kClients);
    options.members = cluster_client::endpoints_text(
        {cluster_client::parse_endpoints(options.members).value()[static_cast<std::size_t>(listed)]});
    Desk& desk = open({.sequencer = options, .name = "desk", .reads = Reads::kFeed});
    (void)slowest_of(desk, 1);
    host(listed).kill(std::nullopt);
    CHECK(slowest_of(desk, 1) < seconds(2));
}

TEST_CASE_FIXTURE(SendingScene, "sending: receipts halve an inbox, and travel with the answers") {
    Desk& desk = open();
    desk.core->want(Receipts::kNone);
    CHECK(leaders_share(desk) > 3);
    desk.core->want(Receipts::kWithAnswers);
    CHECK(leaders_share(desk) < 2.65);
    const auto datagrams_with = [&](Receipts receipts) {
        desk.core->want(receipts);
        datagrams = 0;
        (void)slowest_of(desk, 100);
        return datagrams / 100.0;
    };
    const double whole = datagrams_with(Receipts::kNone);
    CHECK(datagrams_with(Receipts::kWithAnswers) <= whole - 1);
}

TEST_CASE("sending: a receipt waits a millisecond at most, and only for a gateway that awaits answers") {
    SendingScene scene(false);
    Desk& desk = scene.open();
    CHECK(scene.slowest_of(desk, 10) < milliseconds(1));
    desk.core->want(Receipts::kWithAnswers);
    const Duration waited = scene.slowest_of(desk, 10);
    CHECK(waited > milliseconds(1));
    CHECK(waited < milliseconds(2));
}

TEST_CASE_FIXTURE(InboxScene, "sending: a gateway fetches the messages that its outbox no longer has") {
    Desk& desk = open();
    miss(desk, 10);
    const_cast<sequencer::Outbox&>(desk.core->writer().outbox()).release(10);
    net.mend();
    settle(desk);
    CHECK(traffic.fetches > 0);
}

}  // namespace
}  // namespace fulmar::scenario
