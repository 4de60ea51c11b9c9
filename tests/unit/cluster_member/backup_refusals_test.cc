// Aeron's ClusterBackup asks at a member's consensus port, and is told that there is nothing to copy.
#include "cluster_member/requests/backup_refusals.h"

#include "cluster/client_messages.h"
#include "cluster_member/consensus_links.h"
#include "fulmar/sbe/decoder.h"
#include "tests/unit/agent/driver_harness.h"

namespace fulmar::cluster::test {
namespace {

/// A member's consensus port and a backup agent, on one driver.
class BackupScene final : public ConsensusHandler {
  public:
    static constexpr std::int32_t kAgentStream = 77;
    static constexpr const char* kAgentChannel = "aeron:udp?alias=consensus|endpoint=10.77.0.1:9876|mtu=1408";

    BackupScene() {
        options_.members = {{.id = 0, .consensus = "10.77.0.1:20001"}};
        driver_->poll_inline(world_.clock.now());
        ClientOptions client;
        client.dir = "/driver0";
        client.on_wait = [this] { step(); };
        client_ = Client::try_connect(std::move(client), {&world_.memory, &world_.clock}).value();
        links = std::make_unique<ConsensusLinks>(options_, *client_, Secret{}, world_.clock.now());
        answers_ = client_->add_subscription(kAgentChannel, kAgentStream).value();
        queries_ = client_->add_exclusive_publication("aeron:udp?endpoint=10.77.0.1:20001", 108).value();
        run(milliseconds(500));
    }

    /// The bytes are laid out by hand, as Aeron's schema 111 has them.
    void ask(std::int64_t correlation_id, std::string_view channel = kAgentChannel) {
        std::vector<std::byte> query(8 + 24 + 4 + channel.size() + 4);
        base::store_le(query.data(), 0, std::array<std::uint16_t, 4>{24, 77, 111, 17});
        base::store_le(query.data(), 8, correlation_id);
        base::store_le(query.data(), 16, kAgentStream);
        base::store_le(query.data(), 32, static_cast<std::uint32_t>(channel.size()));
        std::memcpy(query.data() + 36, channel.data(), channel.size());
        REQUIRE(queries_->offer(query).is_ok());
    }
    void run(Duration duration) {
        for (const Instant end = world_.clock.now() + duration; world_.clock.now() < end;) {
            step();
            client_->poll();
            links->receive(world_.clock.now(), *this);
            links->maintain(world_.clock.now());
            answers_->poll([this](std::span<const std::byte> message, const Header&) { hear(message); }, 10);
        }
    }

    void on_session(raft::MemberId) override {}
    void on_consensus(const raft::Message&) override {}
    void on_catchup(raft::MemberId, const sbe::Decoder<CatchupRequest>&) override {}
    void on_catchup(raft::MemberId, const sbe::Decoder<CatchupStop>&) override {}
    void on_catchup(raft::MemberId, const sbe::Decoder<CatchupRefusal>&) override {}
    void on_catchup(raft::MemberId, const sbe::Decoder<SnapshotHeld>&) override {}
    void on_catchup(raft::MemberId, const sbe::Decoder<SnapshotRequest>&) override {}
    bool on_comparison(const Direction&, std::span<const std::byte>) override { return false; }

  private:
    void step() {
        world_.clock.advance(milliseconds(5));
        driver_->poll_inline(world_.clock.now());
    }
    void hear(std::span<const std::byte> message) {
        const auto event = sbe::Decoder<SessionEvent>::decode(message);
        REQUIRE(event);
        CHECK((event->get<"code">() == EventCode::kError));
        CHECK(event->data<"detail">().starts_with("ClusterBackup does not work"));
        refused.push_back(event->get<"correlationId">());
    }

    MemberOptions options_;
    agent::World world_;
    std::unique_ptr<agent::DriverCore> driver_ = world_.make_driver(0);
    std::unique_ptr<Client> client_;
    std::unique_ptr<Subscription> answers_;
    std::unique_ptr<ExclusivePublication> queries_;

  public:
    std::unique_ptr<ConsensusLinks> links;
    std::vector<std::int64_t> refused;  ///< correlation ids
};

}  // namespace

TEST_CASE("backup refusals: a query is refused once, with the reason") {
    BackupScene scene;
    scene.ask(42);
    scene.run(seconds(1));
    CHECK(scene.refused == std::vector<std::int64_t>{42});
    CHECK(scene.links->counts().refused == 0);
}

TEST_CASE("backup refusals: many queries get few answers, and a later query gets one again") {
    BackupScene scene;
    scene.ask(0, "aeron:ipc");
    for (std::int64_t id = 1; id <= 20; ++id) {
        scene.ask(id);
    }
    scene.run(BackupRefusals::kAnswerTime + seconds(1));
    CHECK(scene.refused.size() == BackupRefusals::kAnswersMax);
    CHECK(scene.links->counts().refused == 21 - BackupRefusals::kAnswersMax);
    scene.ask(21);
    scene.run(seconds(1));
    CHECK(scene.refused.back() == 21);
}

}  // namespace fulmar::cluster::test
