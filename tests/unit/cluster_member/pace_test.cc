// A sequencer with its default settings on sockets: what a slow disk and a sparse log cost its messages.
#include "cluster_scene.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/leader/options.h"

namespace fulmar::cluster::test {
namespace {

/// The kernel grants these receive buffers with the default net.core.rmem_max, and with the manual's.
constexpr std::int32_t kUsualSocketBuffer = 2 * 208 * 1024;
constexpr std::int32_t kLargeSocketBuffer = 2 * 4 * 1024 * 1024;

struct Calling final : ClusterService {
    explicit Calling(std::function<void()> given) : call(std::move(given)) {}
    void on_message(const ClusterMessage& message, ClusterServiceContext& context) override {
        call();
        context.reply(message.bytes);
    }
    bool take_snapshot(SnapshotWriter& /*writer*/, std::size_t /*bytes_wanted*/) override { return true; }
    Status load_snapshot(std::span<const std::byte> /*record*/) override { return Done{}; }
    std::function<void()> call;
};

/// Three members and one gateway.
struct PacedSequencer {
    explicit PacedSequencer(std::int32_t socket_buffer)
        : scene(0, raft::Durability::kQuorum, {}, kMembers, socket_buffer) {
        scene.options = {.may_found = true};
        scene.driver_options.term_length = agent::DriverOptions().term_length;
        scene.driver_options.sparse_terms = true;
        scene.run_resources_apart(milliseconds(2));
        GatewayOptions wanted;
        for (int id = 0; id < kMembers; ++id) {
            MemberAddress& member = scene.options.members.emplace_back(ClusterScene::address_of(id));
            member.feed = member.ingress.substr(0, member.ingress.size() - 1) + "4";
            wanted.sequencer.members += (id == 0 ? "" : ",") + std::to_string(id) + "=" + member.ingress;
        }
        sequencer::install(scene.options, {});
        for (int id = 0; id < kMembers; ++id) {
            scene.start(id);
        }
        leader = scene.await_leader();
        wanted.name = "gateway";
        wanted.sequencer.channel = scene.client_channel();
        gateway.emplace(scene.client(), std::move(wanted));
        scene.await([&] { return gateway->begin(scene.now()); });
        scene.turn_time = microseconds(25);
    }

    /// The gateway sends messages of 256 bytes while fewer than `open_max` are open.
    void serve(std::uint64_t open_max) {
        static constexpr std::array<std::byte, 256> kMessage{};
        for (int i = 0; i < 16 && gateway->open_messages() < open_max && gateway->send(kMessage); ++i) {
        }
        gateway->poll(scene.now(), [this](const Sequenced&) { ++sequenced; });
    }
    /// Returns the bytes of log that are committed in that time.
    std::int64_t flood(Duration time) {
        const std::int64_t before = commit();
        scene.await([&, end = scene.now() + time] {
            serve(30'000);
            return scene.now() >= end;
        });
        return commit() - before;
    }
    [[nodiscard]] std::int64_t commit() { return scene.member(leader).consensus().commit(); }

    static constexpr int kMembers = 3;
    ClusterScene scene;
    int leader = raft::kNobody;
    std::optional<Gateway::Core> gateway;
    int sequenced = 0;
};

}  // namespace

TEST_CASE("pace: with syncs of 10 ms, one sync covers at least 350 KiB") {
    for (const std::int32_t socket_buffer : {kUsualSocketBuffer, kLargeSocketBuffer}) {
        PacedSequencer site(socket_buffer);
        site.scene.sync_time = milliseconds(10);
        (void)site.flood(milliseconds(50));
        const std::int64_t kib_a_sync = site.flood(milliseconds(150)) / 15 / 1024;
        MESSAGE(kib_a_sync << " KiB a sync with a socket buffer of " << socket_buffer);
        CHECK(kib_a_sync >= 350);
    }
}

TEST_CASE("pace: syncs of 2 ms cost less than a tenth of the rate") {
    PacedSequencer site(kUsualSocketBuffer);
    (void)site.flood(milliseconds(10));
    const std::int64_t quick = site.flood(milliseconds(40));
    site.scene.sync_time = milliseconds(2);
    (void)site.flood(milliseconds(10));
    const std::int64_t slow = site.flood(milliseconds(40));
    MESSAGE(slow << " of " << quick << " bytes");
    CHECK(slow >= quick * 9 / 10);
}

TEST_CASE("pace: while no sync ends, the live log stops an eighth of a term ahead") {
    PacedSequencer site(kLargeSocketBuffer);
    (void)site.flood(milliseconds(5));
    site.scene.sync_time = milliseconds(200);
    SUBCASE("on any member") {}
    SUBCASE("except on this follower") {
        site.scene.quick_member = (site.leader + 1) % 3;
    }
    (void)site.flood(milliseconds(100));
    const std::int64_t eighth = site.scene.options.log_term_length / 8;
    const std::int64_t taken = site.scene.member((site.leader + 1) % 3).consensus().log_end() - site.commit();
    CHECK(taken > eighth * 9 / 10);
    CHECK(taken <= eighth);
}

TEST_CASE("pace: a follower whose syncs take 5 s catches up with one replay") {
    PacedSequencer site(kLargeSocketBuffer);
    ClusterScene& scene = site.scene;
    const int slow = (site.leader + 1) % 3;
    scene.shut_down(slow);
    (void)site.flood(milliseconds(100));
    site.gateway.reset();
    scene.turn_time = milliseconds(1);
    scene.start(slow);
    scene.await([&] { return scene.member(slow).follower().is_catching_up(); });
    scene.quick_member = site.leader;
    scene.sync_time = seconds(5);
    scene.hold_writes_during_syncs(slow);
    scene.cut_power((site.leader + 2) % 3);
    const std::int64_t begin = scene.member(slow).consensus().durable();
    const std::uint64_t catchups = scene.member(slow).follower().counts().catchups;
    constexpr std::int64_t kOwed = 4 << 20;
    REQUIRE(site.commit() - begin > kOwed);
    for (int second = 0; second < 21; ++second) {
        scene.run(seconds(1));
    }
    CHECK(scene.member(slow).consensus().durable() - begin >= kOwed);
    CHECK(scene.member(slow).follower().counts().catchups == catchups);
}

TEST_CASE("pace: a member's turn ends after a millisecond of its service") {
    int slow = raft::kNobody;
    int handled = 0;
    ClusterScene scene(3, raft::Durability::kQuorum, [&](int id) {
        return std::make_unique<Calling>([&, id] {
            handled += id == slow ? 1 : 0;
            scene.spend(milliseconds(id == slow ? 1 : 0));
        });
    });
    const int follower = (scene.await_leader() + 1) % 3;
    scene.connect();
    scene.set_stopped(follower, true);
    scene.run(milliseconds(30));
    scene.set_stopped(slow = follower, false);
    scene.await([&, before = 0]() mutable {
        CHECK(handled - std::exchange(before, handled) <= 1);
        return handled >= 10;
    });
}

TEST_CASE("pace: a leader takes no more messages than its slow service handles") {
    int leader = raft::kNobody;
    int handled = 0;
    ClusterScene scene(3, raft::Durability::kMemory, [&](int id) {
        return std::make_unique<Calling>([&, id] {
            handled += id == leader ? 1 : 0;
            scene.spend(microseconds(id == leader ? 200 : 0));
        });
    });
    leader = scene.await_leader();
    ClusterClientOptions options;
    options.ingress_endpoints = std::to_string(leader) + "=" + ClusterScene::address_of(leader).ingress;
    options.egress_channel = scene.client_channel();
    options.term_length = 64 * 1024;
    const auto connecting = cluster_client::async_connect(scene.client(), std::move(options)).value();
    std::unique_ptr<ClusterClient> session;
    scene.await([&] { return (session = connecting->poll().value()) != nullptr; });

    const std::array<std::byte, 32> message{};
    const Member& member = scene.member(leader);
    std::int64_t backlog = 0;
    scene.await([&] {
        (void)session->poll(scene.now());
        while (session->offer(message).is_ok()) {
        }
        backlog = std::max(backlog, member.consensus().commit() - member.state().position());
        return handled >= 10'000;
    });
    CHECK(backlog <= 2 * scene.options.log_term_length);
}

TEST_CASE("pace: members take no page in 10,000 paced messages, and go on if the resource thread hangs") {
    PacedSequencer site(kLargeSocketBuffer);
    site.scene.turn_time = microseconds(50);
    const std::int64_t before = site.scene.taken_beside_resources();
    site.scene.await([&] {
        site.serve(2);
        return site.sequenced >= 10'000;
    });
    CHECK(site.scene.taken_beside_resources() - before == 0);

    site.scene.run_resources_apart(seconds(1000));
    CHECK(site.flood(milliseconds(20)) > layout::LogPages::kAheadMax);
    CHECK(site.scene.taken_beside_resources() > before);
}

}  // namespace fulmar::cluster::test
