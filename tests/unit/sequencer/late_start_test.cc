// Snapshots of one application, and applications that begin at different places.
#include <functional>

#include "scripted_application.h"
#include "sequencer/application/host_load.h"
#include "sequencer/application/host_snapshot.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;

namespace {

struct OneSnapshot {
    Bytes file;
    KeptSnapshot described;
    std::string failure;
    bool is_stub = false;
    std::size_t longest_write = 0;
};

OneSnapshot snapshot_of_one(ApplicationHost& host, Replica& replica, const HostSnapshot::Origin& origin = {},
    std::size_t room = SIZE_MAX) {
    OneSnapshot taken;
    HostSnapshot snapshot(host, replica, origin);
    const auto sink = [&](std::span<const std::byte> bytes) -> Status {
        taken.longest_write = std::max(taken.longest_write, bytes.size());
        taken.file.insert(taken.file.end(), bytes.begin(), bytes.end());
        return taken.file.size() <= room ? Status(Done{})
                                         : fail(ErrorCode::kStorageSpace, "the disk is full");
    };
    Result<bool> is_done = false;
    while (is_done && !*is_done) {
        is_done = snapshot.step(sink);
    }
    taken.described = snapshot.described();
    taken.failure = is_done ? "" : is_done.error().message;
    taken.is_stub = snapshot.is_stub();
    return taken;
}

void apply_range(ApplicationHost& host, const std::vector<Bytes>& events, std::size_t from, std::size_t to) {
    for (std::size_t i = from; i < to; ++i) {
        const Status applied = host.apply(events[i], static_cast<std::int64_t>(i + 1) * 64);
        REQUIRE_MESSAGE(applied, applied.error().message);
    }
}

Place place_after(const std::vector<Bytes>& events, std::size_t count) {
    ApplicationHost host;
    apply_range(host, events, 0, count);
    return {host.position(), host.index(), host.order().time_ns()};
}

std::vector<Bytes> late_events() {
    OrderLog log;
    std::vector<Bytes> all;
    all.push_back(log.open("gate"));
    all.push_back(log.open("engine", SourceKind::kGroup));
    all.push_back(log.batch(1, 1, {{"reply a"}, {"reply b"}}));
    all.push_back(log.batch(2, 1, {{"a", 1, 3}, {"b", 1, 4}}));
    all.push_back(log.halted(2));
    all.push_back(log.batch(1, 3, {{"reply c"}}));
    all.push_back(log.tick());
    return all;
}

/// Its callbacks are the test's.
struct Pliant final : Application {
    std::function<bool(SnapshotWriter&)> take = [](SnapshotWriter&) { return true; };
    std::uint64_t hash = 0;

    void on_message(const Sequenced&, Turn&) override {}
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override { return take(writer); }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
    [[nodiscard]] std::uint64_t state_hash() const override { return hash; }
};

}  // namespace

TEST_CASE("late start: a snapshot's head describes it, and a check finds every changed byte") {
    const std::vector<Bytes> all = late_events();
    Scripted engine;
    ApplicationHost host;
    Replica& replica = host.add("engine", 7, engine);
    apply_range(host, all, 0, 3);
    const OneSnapshot taken =
        snapshot_of_one(host, replica, {.application = 3, .history_high = 4, .history_low = 5, .term = 6});
    FileChecksum checksum;
    checksum.add(taken.file);
    KeptSnapshot expected{3, 7, {192, 4, host.order().time_ns()}, 6, 4, 5, replica.states().state_hash(),
        taken.file.size(), checksum.value()};
    CHECK(taken.described == expected);

    SnapshotCheck check;
    REQUIRE(check.take(taken.file));
    CHECK(check.end());
    expected.length = expected.checksum = 0;
    REQUIRE(check.head());
    CHECK(check.head()->snapshot == expected);
    CHECK(check.head()->name == "engine");
    for (std::size_t at = 0; at < taken.file.size(); ++at) {
        Bytes damaged = taken.file;
        damaged[at] ^= std::byte{0x01};
        SnapshotCheck changed;
        CHECK_FALSE((changed.take(damaged) && changed.end()));
        SnapshotCheck cut;
        CHECK_FALSE((cut.take(std::span(taken.file).first(at)) && cut.end()));
    }
}

TEST_CASE("late start: each application is told only what follows its own snapshot") {
    const std::vector<Bytes> all = late_events();
    Scripted engine;
    Scripted observer;
    ApplicationHost host;
    Replica& writing = host.add("engine", 1, engine);
    Replica& observing = host.add("observer", 1, observer);
    apply_range(host, all, 0, 1);
    const Bytes early = snapshot_of_one(host, observing).file;
    apply_range(host, all, 1, 3);
    Bytes late = snapshot_of_one(host, writing).file;
    SUBCASE("in format version 2") {}
    SUBCASE("in a file of format version 1, which holds both") {
        late.clear();
        for (HostSnapshot both(host); !both.step(late).value();) {
        }
    }
    apply_range(host, all, 3, all.size());

    Scripted engine_again;
    Scripted observer_again;
    ApplicationHost back;
    Replica& writing_again = back.add("engine", 1, engine_again);
    Replica& observing_again = back.add("observer", 1, observer_again);
    REQUIRE(HostLoad(back, writing_again).take(late));
    REQUIRE(HostLoad(back, observing_again).take(early));
    CHECK(back.position() == 64);
    apply_range(back, all, 1, 2);
    back.on_live();
    CHECK_FALSE(back.is_live());
    CHECK_FALSE(back.may_snapshot(writing_again));
    apply_range(back, all, 2, all.size());
    back.on_live();
    CHECK(back.is_live());
    CHECK(engine_again.heard == engine.heard);
    CHECK(observer_again.heard == observer.heard);
    CHECK(snapshot_of_one(back, writing_again).file == snapshot_of_one(host, writing).file);
}

TEST_CASE("late start: an empty application learns the sources, and numbers its output on from its name's") {
    const std::vector<Bytes> all = late_events();
    // Members have different checkpoints before the first index.
    for (const std::size_t checkpoint : {0U, 3U, 5U}) {
        ApplicationHost member;
        apply_range(member, all, 0, checkpoint);
        Scripted engine;
        ApplicationHost host;
        Replica& replica = host.add("engine", 1, engine);
        host.begin_empty(replica, place_after(all, 5), member.order(), member.position());
        apply_range(host, all, checkpoint, all.size());
        CHECK(engine.heard == std::vector<std::string>{"gate is 1: opened", "engine is 2: opened",
                                  "engine is 2: gone", "8 from 1: reply c"});
        CHECK(replica.may_write());
        CHECK(replica.halted_at() == 0);
        CHECK(replica.outbox().first() == 3);
        CHECK(replica.outbox().size() == 1);
    }
}

TEST_CASE("late start: a first place that the log does not have is an error") {
    const std::vector<Bytes> all = late_events();
    Place first = place_after(all, 3);
    SUBCASE("it lies inside a batch") {
        --first.index;
    }
    SUBCASE("its index has another time, as in another history") {
        ++first.time_ns;
    }
    Scripted engine;
    ApplicationHost host;
    host.begin_empty(host.add("engine", 1, engine), first, {}, 0);
    apply_range(host, all, 0, 3);
    CHECK(host.apply(all[3], 256).error().message.find("begins after index") != std::string::npos);
    CHECK(host.has_missed_beginning());
    CHECK(engine.heard.empty());
}

TEST_CASE(
    "late start: a state written in one call is passed on in parts, and a full disk fails one snapshot") {
    Pliant application;
    int calls = 0;
    application.take = [&](SnapshotWriter& writer) {
        for (int i = 0; i < 100; ++i) {
            writer.write(Bytes(10'000));
        }
        return ++calls % 3 == 0;
    };
    ApplicationHost host;
    Replica& replica = host.add("engine", 1, application);
    const OneSnapshot failed = snapshot_of_one(host, replica, {.may_be_stub = true}, 500'000);
    CHECK(failed.failure.ends_with("the disk is full"));
    CHECK_FALSE(failed.is_stub);
    CHECK(calls == 3);  // Messages may follow only when the application has finished.
    const OneSnapshot whole = snapshot_of_one(host, replica);
    CHECK(whole.file.size() > 3'000'000);
    CHECK(whole.longest_write < 2 * HostSnapshot::kStepBytes);
}

TEST_CASE("late start: a stub of take_snapshot is recognised") {
    Pliant application;
    ApplicationHost host({.compare_interval = 1});
    Replica& replica = host.add("engine", 1, application);
    replica.states().note_empty_state();
    const auto take = [&] { return snapshot_of_one(host, replica, {.may_be_stub = true}); };
    const auto throws = [](SnapshotWriter&) -> bool { throw std::logic_error("to do"); };

    SUBCASE("it writes nothing, and the hash is constant") {
        CHECK(take().is_stub);
        CHECK(snapshot_of_one(host, replica).failure.empty());  // With a folder it may just have no state.
    }
    SUBCASE("it writes nothing of a state that the hash shows") {
        application.hash = 1;
        CHECK(take().is_stub);
        CHECK(snapshot_of_one(host, replica).failure.find("state is not empty") != std::string::npos);
    }
    SUBCASE("it throws") {
        application.take = throws;
        CHECK(take().is_stub);
    }
    SUBCASE("it never finishes") {
        application.take = [](SnapshotWriter&) { return false; };
        CHECK(take().is_stub);
        CHECK(take().is_stub);
    }
    SUBCASE("a state that has become empty again is no stub, and neither is a later throw") {
        application.hash = 1;
        REQUIRE(host.apply(OrderLog().tick(), 64));
        application.hash = 0;
        CHECK(take().failure.empty());
        application.take = throws;
        const OneSnapshot failed = take();
        CHECK_FALSE(failed.failure.empty());
        CHECK_FALSE(failed.is_stub);
    }
    CHECK(replica.may_write());
}

TEST_CASE("late start: a version that has loaded a state cannot replace it with an empty snapshot") {
    Scripted first;
    first.heard = {"state"};
    ApplicationHost first_host;
    const OneSnapshot whole = snapshot_of_one(first_host, first_host.add("engine", 1, first));

    struct Forgetful final : Application {
        void on_message(const Sequenced&, Turn&) override {}
        bool take_snapshot(SnapshotWriter&, std::size_t) override { return true; }
        Status load_snapshot(std::span<const std::byte>, std::uint32_t) override {
            hash += step;
            return Done{};
        }
        [[nodiscard]] std::uint64_t state_hash() const override { return hash; }

        std::uint64_t hash = 0;
        std::uint64_t step = 0;
    };
    for (const std::uint64_t step : {0U, 1U}) {
        CAPTURE(step);
        Forgetful second;
        second.step = step;
        ApplicationHost host;
        Replica& replica = host.add("engine", 2, second);
        HostLoad load(host, replica);
        REQUIRE(load.take(whole.file));
        REQUIRE(load.end());
        host.on_live();
        const OneSnapshot empty = snapshot_of_one(host, replica, {.may_be_stub = true});
        CHECK(empty.failure.find("wrote no record") != std::string::npos);
        CHECK_FALSE(empty.is_stub);  // A stub's log would be given up at the limit.

        second.hash = 0;  // Only a hash that follows the state can show that it is empty again.
        CHECK(snapshot_of_one(host, replica).failure.empty() == (step == 1));
    }
}
