// What whole members do where followers commit by themselves.
#include "cluster_member/channels.h"
#include "cluster_scene.h"
#include "tests/unit/raft/alone.h"

namespace fulmar::cluster::test {
namespace {

/// Its timers fire in each turn. An odd one computes other deadlines than the rest.
class BusyService final : public ClusterService {
  public:
    BusyService(int id, const int& odd) : id_(id), odd_(odd) {}

    void on_message(const ClusterMessage& /*message*/, ClusterServiceContext& /*context*/) override {}
    void on_session_open(const ClusterSession& /*session*/, ClusterServiceContext& context) override {
        for (std::int64_t timer = 1; timer <= kTimers; ++timer) {
            context.schedule_timer(timer, context.time_ns() + timer * ClusterScene::kTurn.ns);
        }
    }
    void on_timer(std::int64_t timer, ClusterServiceContext& context) override {
        // They begin to differ only when the log has no pauses any more.
        const std::int64_t skew_ns = ++fired_ > 4 * kTimers && id_ == odd_ ? 1 : 0;
        context.schedule_timer(timer, context.time_ns() + kTimers * ClusterScene::kTurn.ns - skew_ns);
    }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& /*writer*/, std::size_t /*bytes_wanted*/) override {
        return true;
    }
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> /*record*/) override { return Done{}; }

  private:
    static constexpr std::int64_t kTimers = 8;

    const int id_;
    const int& odd_;
    std::int64_t fired_ = 0;
};

}  // namespace

TEST_CASE("follower commit: a follower that is always ahead of its leader still compares its state") {
    int odd = raft::kNobody;
    ClusterScene scene(
        3, raft::Durability::kMemory, [&odd](int id) { return std::make_unique<BusyService>(id, odd); });
    odd = (scene.await_leader() + 1) % 3;
    scene.connect();
    const Member& leader = scene.member(scene.serving());
    scene.await([&] { return scene.member(odd).consensus().commit() > leader.consensus().commit(); });
    CHECK(scene.await([&] { return scene.member(odd).is_apart(); }) < milliseconds(300));
}

TEST_CASE("follower commit: a leader in memory records all that it has sent before its log stops") {
    agent::World world({.port_count = 1, .separate_queues = true, .drop_when_full = true});
    const auto driver = world.make_driver(world.network.port(0), agent::small_options("/driver"), 1);
    driver->poll_inline(world.clock.now());
    ClientOptions wanted;
    wanted.dir = "/driver";
    wanted.own_thread = false;
    const auto client = Client::try_connect(std::move(wanted), {&world.memory, &world.clock}).value();

    MemberOptions options;
    options.durability = raft::Durability::kMemory;
    options.log_term_length = 64 * 1024;
    options.segment_length = 256 * 1024;
    for (int id = 0; id < 3; ++id) {
        const std::string at = "10.77.0.1:200" + std::to_string(id);
        options.members.push_back({id, at + "0", at + "1", at + "2", at + "3", ""});
    }
    drivers::MemoryDisk disk;
    drivers::MemoryStorage storage(disk, {});
    archive::StorageHub hub(storage);
    MemberOpening opening(hub, options, {1, 1}, 0);
    while (!opening.is_done()) {
        (void)hub.poll(256);
        opening.poll(world.clock.now());
    }
    const std::unique_ptr<LogStore> log = opening.log().take_store();
    raft::test::Alone at(3, options.durability);
    at.node.allow_follower_commit();
    ConsensusLinks links(options, *client, {}, world.clock.now());
    LogStreams streams({options, *client, hub, links, at.node, *log}, 1);
    SubscriptionGroup follower(*client);  // It gives the stream room.
    follower.listen_on(listen_channel(options.members[1].log), options.log_stream_id);
    LogAppender appender;
    const auto until = [&](const auto& is_done) {
        for (int turn = 0; !is_done(); ++turn) {
            REQUIRE(turn < 10'000);
            world.clock.advance(ClusterScene::kTurn);
            const Instant now = world.clock.now();
            driver->poll_inline(now);
            client->poll(now);
            (void)(hub.poll(256) + follower.open() + streams.maintain(now) + streams.receive(now));
            (void)log->poll(now);
            (void)streams.report_progress();
            if (const auto order = at.ready().order) {
                streams.execute(*order, appender.end(), now);
            }
        }
    };

    at.pass(milliseconds(250));
    at.hear(1, 1, raft::VoteReply{.is_pre = true, .is_granted = true});
    at.keep(at.ready());
    at.hear(1, 1, raft::VoteReply{.is_granted = true});
    until([&] { return streams.publisher().publication() != nullptr; });
    appender.open(*streams.publisher().publication(), 1);
    until([&] { return appender.append_new_term(0, 0); });
    until([&] { return at.node.log_end() > 0; });
    at.hear(1, 1, raft::Ack{.position = at.node.log_end()});
    until([&] { return at.node.owes_tail(); });

    REQUIRE(appender.append_action(ClusterAction::kSnapshot));
    at.node.step_down();
    streams.execute(at.ready().order.value(), appender.end(), world.clock.now());
    appender.close();
    REQUIRE(log->end() < appender.end());
    until([&] { return !at.node.owes_tail(); });
    CHECK(at.node.log_end() == appender.end());
    log->close();
    until([&] { return log->is_closed(); });
}

}  // namespace fulmar::cluster::test
