// Telling an application a message, and comparing what it writes, takes no memory once it has run for a
// while.
#include "base/bytes.h"
#include "fulmar/pipeline.h"
#include "order_log.h"
#include "sequencer/application/rehearsal.h"
#include "tests/unit/allocations.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;
using fulmar::test::allocations;

namespace {

/// Answers each input with its own bytes, and has a timer for each of 50 keys.
class Echo final : public Application {
  public:
    void on_message(const Sequenced& message, Turn& turn) override {
        turn.reply(message.bytes);
        turn.schedule(message.index % 50 - 25, message.time_ns + 20);
        turn.cancel(message.index % 70);
    }
    void on_timer(std::uint64_t, Turn&) override { ++timers; }
    bool take_snapshot(SnapshotWriter&, std::size_t) override { return true; }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
    std::uint64_t state_hash() const override { return timers; }
    std::uint64_t timers = 0;
};

class PassOn final : public fulmar::Stage {
    void on_message(const Sequenced& message, Turn&) override { pass(message); }
    bool take_snapshot(SnapshotWriter&, std::size_t) override { return true; }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
    std::uint64_t state_hash() const override { return 0; }
};

}  // namespace

TEST_CASE("application host: a message takes no memory in steady state, also in a rehearsed pipeline") {
    constexpr std::size_t kBatches = 4'000;
    OrderLog log;
    std::vector<Bytes> events{log.open("gate"), log.open("echo", SourceKind::kGroup)};
    for (std::uint64_t sequence = 1; events.size() < 2 * kBatches; sequence += 3) {
        const std::string text = std::to_string(sequence % 1'000);
        const std::uint64_t index = log.index + 1;
        events.push_back(log.batch(1, sequence, {{text}, {"b"}, {text}}));
        events.push_back(
            log.batch(2, sequence, {{text, 1, index}, {"b", 1, index + 1}, {text, 1, index + 2}}));
    }
    Echo echo;
    ApplicationHost host({.compare_interval = 1024});
    const Replica& replica = host.add("echo", 1, echo);
    Pipeline pipeline({std::make_shared<PassOn>()}, std::make_shared<Echo>());
    ApplicationHost other({.compare_interval = 1024});
    Rehearsal rehearsal(other, "echo", 2, pipeline);
    std::int64_t position = 0;
    std::size_t before = 0;
    for (std::size_t i = 0; i < events.size(); ++i) {
        if (i == events.size() / 2) {
            before = allocations;
        }
        position += 64;
        if (!host.apply(events[i], position) || !other.apply(events[i], position)) {
            break;
        }
    }
    CHECK(allocations == before);
    CHECK(host.index() == log.index);
    CHECK(replica.may_write());
    CHECK(replica.outbox().size() == 0);
    CHECK(rehearsal.comparison().findings().outputs == 3 * (kBatches - 1));
    CHECK(echo.timers > kBatches);
}
