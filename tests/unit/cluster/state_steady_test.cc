// Applying a command takes no memory once a cluster has run for a while.
#include "cluster_services/builtin.h"
#include "fulmar/cluster_kv.h"
#include "state_log.h"
#include "tests/unit/allocations.h"

namespace cluster_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;
using fulmar::test::allocations;

namespace {

/// Moves a timer with each message.
class Timers final : public ClusterService {
  public:
    void on_message(const ClusterMessage& message, ClusterServiceContext& context) override {
        context.schedule_timer(message.position / 32 % 50, context.time_ns() + 1'000);
    }
    bool take_snapshot(SnapshotWriter&, std::size_t) override { return true; }
    Status load_snapshot(std::span<const std::byte>) override { return Done{}; }
};

struct Silent final : StateOutput {
    void on_opened(const SessionTable::Session&) override {}
    void on_closed(const SessionTable::Opening& /*session*/, CloseReason /*why*/) override {}
    void on_reply(
        SessionId, std::uint64_t, ReplyCode code, std::int64_t, std::span<const std::byte>) override {
        replies += code == ReplyCode::kOk ? 1 : 0;
    }
    void on_message(SessionId, std::span<const std::byte>) override {}
    void on_action(ClusterAction, std::int64_t) override {}
    std::size_t replies = 0;
};

}  // namespace

TEST_CASE("state machine: a command takes no memory in steady state") {
    Silent output;
    StateMachine machine({},
        services_of(*cluster_services::make_builtin_service("kv"),
            std::unique_ptr<ClusterService>(std::make_unique<Timers>())),
        output);
    Log log;
    constexpr std::uint64_t kCommands = 4'000;
    log.open(1);
    std::vector<std::byte> buffer;
    for (std::uint64_t sequence = 1; sequence <= kCommands; ++sequence) {
        const std::string key = "key " + std::to_string(sequence % 100);
        const auto request = kv::encode({.operation = kv::Operation::kAdd, .key = key, .amount = 1}, buffer);
        log.command(
            1, sequence, text_of(request), sequence - std::min<std::uint64_t>(sequence, 1 + sequence % 30));
    }
    std::size_t before = 0;
    for (std::size_t i = 0; i < log.entries().size(); ++i) {
        if (i == log.entries().size() / 2) {
            before = allocations;
        }
        REQUIRE(machine.apply(log.entries()[i].message, log.entries()[i].position));
        if (machine.take_due_timer(machine.time_ns() + 1'000)) {
            machine.forget_taken_timers();
        }
    }
    CHECK(allocations == before);
    CHECK(output.replies == kCommands);
}

}  // namespace cluster_tests
