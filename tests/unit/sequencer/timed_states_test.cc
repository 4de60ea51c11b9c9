#include "order_log.h"
#include "sequencer/application/application_host.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;

namespace {

/// A live replica that counts its messages, and answers none.
struct QuietScene final : Application {
    QuietScene() {
        replica.states().compare_by_time([this] { return now; });
        apply(log.open("quiet", SourceKind::kGroup));
        apply(log.open("gate"));
        host.on_live();
    }
    void on_message(const Sequenced&, Turn&) override { ++count; }
    bool take_snapshot(SnapshotWriter&, std::size_t) override { return true; }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
    std::uint64_t state_hash() const override {
        ++hashes;
        now = now + cost;
        return count;
    }

    void apply(const Bytes& entry) { REQUIRE(host.apply(entry, host.position() + 1)); }
    void change() { apply(log.batch(2, ++sent, {{"a"}})); }
    void idle(int ticks) {
        for (int i = 0; i < ticks; ++i) {
            log.time_ns += seconds(1).ns;
            apply(log.tick());
        }
    }

    std::uint64_t count = 0;
    std::uint64_t sent = 0;
    Duration cost{};
    mutable int hashes = 0;
    mutable Instant now{};
    OrderLog log;
    ApplicationHost host;
    Replica& replica = host.add("quiet", 1, *this);
};

}  // namespace

TEST_CASE("timed states: a quiet replica that differs is found within a minute") {
    QuietScene first;
    QuietScene same;
    QuietScene other;
    QuietScene released;
    other.count = released.count = 1;
    released.replica.states().compare_by_time({});
    for (QuietScene* each : {&first, &same, &other, &released}) {
        each->change();
        each->idle(59);
        const StateAt told = first.replica.states().compared_state();
        each->apply(each->log.state_hash(1, told.index, told.hash));
        CHECK(each->replica.may_write() == (each != &other));
    }
}

TEST_CASE("timed states: only a change is hashed and told") {
    QuietScene at;
    at.idle(60);
    const StateAt told = at.replica.states().compared_state();
    at.apply(at.log.state_hash(1, told.index, told.hash));
    at.idle(600);
    CHECK(at.hashes == 1);
    CHECK(at.replica.states().compared_state().index == told.index);
    at.change();
    at.idle(15);
    CHECK(at.replica.states().compared_state().index > told.index);
}

TEST_CASE("timed states: a slow hash is taken less often, or no more") {
    for (const auto& [cost_ms, hashes] : {std::pair{0, 16}, {3, 5}, {100, 1}}) {
        QuietScene at;
        at.cost = milliseconds(cost_ms);
        for (int period = 0; period < 16; ++period) {
            at.change();
            at.idle(15);
        }
        const int expected = hashes;
        CHECK(at.hashes == expected);
    }
}
