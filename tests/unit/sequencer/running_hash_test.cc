#include "fulmar/running_hash.h"

#include <map>
#include <stdexcept>

#include "base/digest.h"
#include "fulmar/pipeline.h"
#include "fulmar/sequencer_bench.h"
#include "order_log.h"
#include "sequencer/application/host_load.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/application/rehearsal.h"

namespace fulmar::sequencer::test::running_hashes {

enum class Flaw : std::uint8_t { kNone, kHasNone, kNotRestored, kNotRemoved, kConstant, kThrows };

/// Counts messages by their length. A message of 3 bytes schedules a timer, and one of 4 bytes cancels it.
struct Lengths final : Stage {
    explicit Lengths(Flaw own = Flaw::kNone) : flaw(own) {}

    void on_message(const Sequenced& message, Turn& turn) override {
        const std::uint64_t length = message.bytes.size();
        if (counts.contains(length) && flaw != Flaw::kNotRemoved) {
            hash.remove(length, counts[length]);
        }
        hash.add(length, ++counts[length]);
        if (length == 3) {
            turn.schedule(UINT64_MAX, INT64_MAX);
        } else if (length == 4) {
            turn.cancel(UINT64_MAX);
        }
        pass(message);
    }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        for (const auto& [length, count] : counts) {
            writer.write(bytes_of(std::array{length, count}));
        }
        return true;
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        const auto length = base::load_le<std::uint64_t>(record.data(), 0);
        counts[length] = base::load_le<std::uint64_t>(record.data(), sizeof length);
        if (flaw != Flaw::kNotRestored) {
            hash.add(length, counts[length]);
        }
        return Done{};
    }
    std::uint64_t state_hash() const override {
        ++full_hashes;
        now = now + cost;
        std::uint64_t full = 0;
        for (const auto& [length, count] : counts) {
            full = base::digest(count, base::digest(length, full + 1));
        }
        return full;
    }
    std::optional<std::uint64_t> running_hash() const override {
        switch (flaw) {
            case Flaw::kHasNone: return std::nullopt;
            case Flaw::kConstant: return 0;
            case Flaw::kThrows: throw std::runtime_error("no hash");
            default: return hash.value();
        }
    }
    std::optional<std::uint64_t> hash_interval() const override { return interval; }

    const Flaw flaw;
    std::map<std::uint64_t, std::uint64_t> counts;
    RunningHash hash;
    std::optional<std::uint64_t> interval;
    Duration cost{};
    mutable int full_hashes = 0;
    mutable Instant now{};
};

/// A live replica whose usual interval is 8. Its group is source 1, and a gateway is source 2.
struct Scene {
    explicit Scene(Flaw flaw = Flaw::kNone, std::optional<std::uint64_t> interval = {})
        : application(flaw), replica((application.interval = interval, host.add("app", 1, application))) {
        replica.states().compare_by_time([this] { return application.now; });
        replica.guard().report_to([this](const Error& error) { errors.push_back(error.message); });
    }
    Scene& open() {
        apply(log.open("app", SourceKind::kGroup));
        apply(log.open("gate"));
        host.on_live();
        return *this;
    }
    void apply(const Bytes& entry) { REQUIRE(host.apply(entry, host.position() + 1)); }
    void send_until(std::uint64_t index, std::string_view text = "a") {
        while (log.index < index) {
            apply(log.batch(2, host.order().find("gate")->sequence + 1, {{text}}));
        }
    }
    void pass_a_period() {
        send_until(log.index + 1);
        log.time_ns += TimedStates::kPeriod.ns;
        apply(log.tick());
    }
    void hear(const StateAt& state) {
        apply(state.is_running ? log.running_hash(1, state.index, state.hash)
                               : log.state_hash(1, state.index, state.hash));
    }
    void load(Scene& from) {
        Bytes file;
        for (HostSnapshot snapshot(from.host); !snapshot.step(file).value();) {
        }
        REQUIRE(HostLoad(host).take(file));
        log = from.log;
    }
    [[nodiscard]] StateAt told() const { return replica.states().compared_state(); }

    Lengths application;
    OrderLog log;
    ApplicationHost host{{.compare_interval = 8}};
    Replica& replica;
    std::vector<std::string> errors;
};

template <class... Fields>
constexpr std::uint64_t hash_of(const Fields&... entry) {
    RunningHash hash;
    hash.add(entry...);
    return hash.value();
}

/// An application of the C library, with or without a state_hash.
struct Bound final : Application, RecordsHash {
    explicit Bound(bool has_own) : is_hashed(has_own) {}

    void on_message(const Sequenced&, Turn&) override {}
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        if (saved != 0) {
            writer.write(bytes_of(saved));
        }
        return true;
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        saved = base::load_le<std::uint64_t>(record.data(), 0);
        return Done{};
    }
    std::uint64_t state_hash() const override { return is_hashed ? saved + forgotten : hash_of_records(); }
    bool has_own_hash() const override { return is_hashed; }
    std::uint64_t hash_of_records() const override { return ~saved; }

    Bytes take(const HostSnapshot::Origin& origin = {}) {
        Bytes file;
        HostSnapshot snapshot(host, replica, origin);
        const auto is_done = snapshot.step(file);
        return is_done && *is_done ? file : Bytes();
    }
    bool loads(const Bytes& file) {
        REQUIRE_FALSE(file.empty());
        return HostLoad(host, replica).take(file) && host.wake();
    }
    /// Goes on to the next comparison, and then reads another replica's hash for it.
    void compare(const std::function<std::uint64_t()>& hash, bool is_named) {
        do {
            apply(log.index == 0 ? log.open("app", SourceKind::kGroup) : log.tick());
        } while (log.index % 8 != 0);
        apply(is_named ? log.named_hash(1, log.index, hash()) : log.state_hash(1, log.index, hash()));
    }
    void apply(const Bytes& entry) { REQUIRE(host.apply(entry, host.position() + 1)); }

    const bool is_hashed;
    std::uint64_t saved = 0;
    std::uint64_t forgotten = 0;
    OrderLog log;
    ApplicationHost host{{.compare_interval = 8}};
    Replica& replica = host.add("app", 1, *this);
};

TEST_CASE("kinds of hash: builds with and without a state_hash load each other's snapshots") {
    Bound old(false);
    old.saved = 5;
    Bound hashed(true);
    REQUIRE(hashed.loads(old.take()));
    Bound next(true);
    REQUIRE(next.loads(hashed.take()));
    CHECK(Bound(false).loads(next.take()));
    next.forgotten = 1;
    CHECK_FALSE(Bound(true).loads(next.take()));
}

TEST_CASE("kinds of hash: a logged hash is compared only if it is known to be of the replica's kind") {
    Bound hashed(true);
    Bound old(false);
    const auto own = [&] { return hashed.replica.states().state_hash(); };
    const auto of_records = [&] { return old.replica.states().state_hash(); };
    hashed.compare(of_records, false);
    old.compare(own, true);
    CHECK((hashed.replica.may_write() && old.replica.may_write()));
    SUBCASE("it names its kind") {
        hashed.compare(of_records, true);
    }
    SUBCASE("an earlier one was equal") {
        hashed.compare(own, false);
        CHECK(hashed.replica.agreement().equal_at() == 16);
        hashed.compare(of_records, false);
    }
    CHECK(hashed.replica.divergence());
}

TEST_CASE("kinds of hash: an empty snapshot is left to its check") {
    Bound empty(true);
    empty.replica.states().note_empty_state();
    CHECK(empty.take({.may_be_stub = true}).empty());
    CHECK_FALSE(empty.take({.may_be_stub = true, .is_checked = true}).empty());
}

TEST_CASE("running hash: its values never change") {
    // Python has computed these from the header's description.
    static_assert(hash_of(0) == 0xa6d54904c6c5b2b6);
    static_assert(hash_of(7, -2, "running hash") == 0x39a9810c39c023e8);
    CHECK(hash_of(std::uint8_t{7}, std::int64_t{-2}, raw("running hash")) ==
          hash_of(7, std::int16_t{-2}, std::string("running hash")));
    CHECK(hash_of(Flaw::kHasNone, true, '\xff') == hash_of(1, 1, 255));
    CHECK(hash_of("ab", "c") != hash_of("a", "bc"));
}

TEST_CASE("running hash: only the entries count, and not their order") {
    RunningHash one;
    one.add(1, 10);
    one.add(2, 20);
    RunningHash other;
    other.add(2, 20);
    other.add(1, 10);
    other.add(1, 10);
    CHECK(one.value() != other.value());
    other.remove(1, 10);
    CHECK(one.value() == other.value());
    CHECK(one.value() != hash_of(1, 20) + hash_of(2, 10));
}

TEST_CASE("running hash: replicas compare it by index and by time, and never call state_hash") {
    Scene first;
    Scene same;
    Scene other;
    other.application.hash.add(0);
    for (Scene* each : {&first, &same, &other}) {
        each->open().send_until(8);
        each->hear(first.told());
        CHECK(each->replica.may_write() == (each != &other));
    }
    CHECK(other.replica.divergence()->summary().find("by running_hash") != std::string::npos);
    for (int period = 0; period < 3; ++period) {
        first.pass_a_period();
    }
    CHECK(first.told().index == 15);
    CHECK(first.told().is_running);
    CHECK(first.application.full_hashes == 0);
}

TEST_CASE("running hash: it covers the timers, also after a load") {
    Scene first;
    Scene loaded;
    first.open().send_until(4, "set");
    loaded.load(first);
    Scene without(Flaw::kConstant);
    Scene with(Flaw::kConstant);
    Scene cancelled(Flaw::kConstant);
    with.open().send_until(4, "set");
    cancelled.open().send_until(4, "set");
    cancelled.send_until(5, "stop");
    without.open();
    for (Scene* each : {&first, &loaded, &without, &with, &cancelled}) {
        each->send_until(8);
    }
    CHECK(first.told().hash == loaded.told().hash);
    CHECK(loaded.errors.empty());
    CHECK(with.told().hash != without.told().hash);
    CHECK(cancelled.told().hash == without.told().hash);
}

TEST_CASE("running hash: a replica takes full hashes too for as long as another one logs them") {
    Scene plain(Flaw::kHasNone);
    Scene same;
    Scene other;
    other.application.counts[9] = 1;
    for (Scene* each : {&plain, &same, &other}) {
        each->open();
    }
    for (const std::uint64_t index : {8U, 16U}) {
        for (Scene* each : {&plain, &same, &other}) {
            each->send_until(index);
        }
        const StateAt running = same.told();
        for (Scene* each : {&plain, &same, &other}) {
            each->hear(running);
            each->hear(plain.told());
        }
    }
    CHECK(plain.replica.may_write());
    CHECK(same.replica.may_write());
    CHECK(other.replica.divergence().value_or(Divergence{}).index == 16);

    same.send_until(80);
    CHECK(same.told().is_running);
    for (int period = 0; period < 8; ++period) {
        same.pass_a_period();
    }
    CHECK(same.application.full_hashes == 1 + 2 * RunningState::kFullHashesOwed);
}

TEST_CASE("running hash: a rehearsal compares both kinds from the first one on") {
    Scene plain(Flaw::kHasNone);
    Scene running;
    plain.open().send_until(8);
    running.open().send_until(8);
    Lengths build;
    OrderLog log;
    ApplicationHost host({.compare_interval = 8});
    const Rehearsal rehearsal(host, "app", 1, build);
    const auto apply = [&](const Bytes& entry) { REQUIRE(host.apply(entry, host.position() + 1)); };
    apply(log.open("app", SourceKind::kGroup));
    apply(log.open("gate"));
    while (log.index < 8) {
        apply(log.batch(2, log.index - 1, {{"a"}}));
    }
    apply(log.state_hash(1, 8, plain.told().hash));
    apply(log.running_hash(1, 8, running.told().hash));
    CHECK(rehearsal.comparison().findings().states == 2);
    CHECK(rehearsal.comparison().findings().differences == 0);
}

TEST_CASE("running hash: a replica that has not restored it warns, and still agrees with the others") {
    for (const Flaw flaw : {Flaw::kNotRestored, Flaw::kNotRemoved}) {
        Scene first(flaw);
        Scene second(flaw);
        Scene third(flaw);
        first.open().send_until(5);
        second.load(first);
        second.send_until(10);
        third.load(second);
        for (Scene* each : {&first, &second, &third}) {
            each->send_until(16);
            CHECK(each->told().hash == first.told().hash);
        }
        REQUIRE(second.errors.size() == 1);
        CHECK(second.errors[0].find("another running_hash after loading") != std::string::npos);
    }
}

TEST_CASE("running hash: a throw costs only that comparison") {
    Scene at(Flaw::kThrows);
    at.open().send_until(8);
    CHECK(at.replica.may_write());
    CHECK(at.told().index == 0);
    REQUIRE(at.errors.size() == 1);
    CHECK(at.errors[0].ends_with("running_hash threw: no hash"));
    Scene loaded;
    loaded.load(at);
}

TEST_CASE("running hash: the application sets the interval") {
    for (const auto& [asked, used] : {std::pair{0U, 1024U}, {1025U, 2048U}}) {
        for (const Flaw flaw : {Flaw::kNone, Flaw::kHasNone}) {
            Scene at(flaw, asked);
            const std::uint64_t interval = used;
            at.open().send_until(interval - 1);
            CHECK(at.told().index == 0);
            at.send_until(interval);
            CHECK(at.told().index == interval);
        }
    }
}

TEST_CASE("running hash: a comparison that takes over 1 ms causes one warning") {
    for (const auto& [cost_us, warnings] : {std::pair{1000, 0U}, {1001, 1U}}) {
        Scene at(Flaw::kHasNone);
        at.application.cost = microseconds(cost_us);
        at.open().send_until(64);
        const std::size_t expected = warnings;
        CHECK(at.errors.size() == expected);
    }
}

std::unique_ptr<Application> pipeline_of(Flaw first, Flaw last) {
    return std::make_unique<Pipeline>(
        Pipeline::Stages{std::make_shared<Lengths>(first)}, std::make_shared<Lengths>(last));
}

TEST_CASE("running hash: a pipeline has one if all its stages have") {
    CHECK(pipeline_of(Flaw::kNone, Flaw::kNone)->running_hash());
    CHECK_FALSE(pipeline_of(Flaw::kHasNone, Flaw::kNone)->running_hash());
    CHECK_FALSE(pipeline_of(Flaw::kNone, Flaw::kHasNone)->running_hash());
    const auto stage = std::make_shared<Lengths>();
    stage->interval = 4096;
    CHECK(Pipeline({stage}, std::make_shared<Lengths>()).hash_interval() == 4096);
}

TEST_CASE("running hash: the bench finds one that is not updated or not restored, also in a stage") {
    for (const Flaw flaw : {Flaw::kNone, Flaw::kNotRestored, Flaw::kNotRemoved, Flaw::kConstant}) {
        for (std::uint64_t seed = 1; seed <= 10; ++seed) {
            CAPTURE(seed);
            CAPTURE(flaw);
            SequencerBench bench(seed);
            bench.group("app",
                [&]() -> std::unique_ptr<Application> {
                    const bool is_stage = seed % 2 == 0 && flaw != Flaw::kConstant;
                    return is_stage ? pipeline_of(flaw, Flaw::kNone) : std::make_unique<Lengths>(flaw);
                },
                {});
            const auto outcome = bench.run([](std::uint64_t number) { return Bytes(1 + number % 5); }, 300);
            CHECK_MESSAGE(outcome.is_equal == (flaw == Flaw::kNone), outcome.text);
            CHECK(outcome.is_equal == (outcome.text.find("running_hash") == std::string::npos));
        }
    }
}

}  // namespace fulmar::sequencer::test::running_hashes
