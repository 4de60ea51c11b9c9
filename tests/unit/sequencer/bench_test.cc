#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <unordered_set>

#include <doctest/doctest.h>

#include "base/bytes.h"
#include "base/digest.h"
#include "fulmar/sequencer_bench.h"

using namespace fulmar;

namespace {

constexpr int kSeeds = 200;
constexpr std::uint64_t kInputs = 400;

std::uint64_t clock_outside = 0;

/// Keeps amounts by key for a while: each input adds to one, and is told what it has now. Its flaws are of
/// the kinds that replicas differ by.
class Accounts : public Application {
  public:
    enum class Flaw : std::uint8_t { kNone, kReadsClock, kForgetsField, kForgetsHiddenField };
    explicit Accounts(Flaw flaw = Flaw::kNone) : flaw_(flaw) {}

    struct Answer {
        std::uint64_t key = 0;
        std::uint64_t amount = 0;
        std::uint64_t count = 0;
    };
    struct Record {
        std::uint64_t key = 0;
        std::uint64_t amount = 0;
        std::uint64_t handled = 0;
    };

    void on_message(const Sequenced& message, Turn& turn) override {
        if (message.cause != 0) {
            return;  // another application's
        }
        const std::uint64_t key = base::load_le<std::uint64_t>(message.bytes.data(), 0) % 32;
        ++handled_;
        amounts_[key] += message.index;
        turn.schedule(key, turn.time_ns() + 50'000 + static_cast<std::int64_t>(key) * 1'000);
        const std::uint64_t count = flaw_ == Flaw::kReadsClock && key == 7 ? ++clock_outside / 64 : handled_;
        turn.reply(bytes_of(Answer{key, amounts_[key], count}));
    }
    void on_source(const SequencerSource& source, SourceEvent event, Turn& turn) override {
        if (event != SourceEvent::kOpened) {
            turn.publish(bytes_of(Answer{source.id, amounts_.size(), handled_}));
            amounts_.clear();
        }
    }
    void on_timer(std::uint64_t key, Turn& turn) override {
        turn.publish(bytes_of(Answer{key, amounts_[key], 0}));
        amounts_.erase(key);
    }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        const bool forgets = flaw_ == Flaw::kForgetsField || flaw_ == Flaw::kForgetsHiddenField;
        writer.write(bytes_of(Record{UINT64_MAX, 0, forgets ? 0 : handled_}));
        for (const auto& [key, amount] : amounts_) {
            writer.write(bytes_of(Record{key, amount, 0}));
        }
        return true;
    }
    Status load_snapshot(std::span<const std::byte> bytes, std::uint32_t) override {
        const auto record = base::load_le<Record>(bytes.data(), 0);
        if (record.key == UINT64_MAX) {
            handled_ = record.handled;
        } else {
            amounts_[record.key] = record.amount;
        }
        return Done{};
    }
    std::uint64_t state_hash() const override {
        std::uint64_t hash = flaw_ == Flaw::kForgetsHiddenField ? 0 : handled_;
        for (const auto& [key, amount] : amounts_) {
            hash = base::digest(amount, base::digest(key, hash));
        }
        return hash;
    }

  private:
    const Flaw flaw_;
    std::uint64_t handled_ = 0;
    std::map<std::uint64_t, std::uint64_t> amounts_;
};

/// Tells all its numbers at every tenth input, in the order of a set that depends on what it must not.
template <class Set, class Make>
class Lister final : public Application {
  public:
    void on_message(const Sequenced& message, Turn& turn) override {
        all_.insert(Make()(message.index * 7919 % 1009));
        if (message.index % 10 == 0) {
            for (const auto& each : all_) {
                const std::uint64_t value = *each;
                turn.publish(bytes_of(value));
            }
            all_.clear();
        }
    }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        std::set<std::uint64_t> sorted;
        for (const auto& each : all_) {
            sorted.insert(*each);
        }
        for (const std::uint64_t value : sorted) {
            writer.write(bytes_of(value));
        }
        return true;
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        all_.insert(Make()(base::load_le<std::uint64_t>(record.data(), 0)));
        return Done{};
    }
    std::uint64_t state_hash() const override {
        std::uint64_t sum = 0;
        for (const auto& each : all_) {
            sum += base::digest(*each, 1);
        }
        return sum;
    }

  private:
    Set all_;
};

/// Says nothing, and writes its numbers as its hash table has them.
class Unsorted final : public Application {
  public:
    void on_message(const Sequenced& message, Turn&) override { all_.insert(message.index * 7919 % 100'003); }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        for (const std::uint64_t value : all_) {
            writer.write(bytes_of(value));
        }
        return true;
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        all_.insert(base::load_le<std::uint64_t>(record.data(), 0));
        return Done{};
    }
    std::uint64_t state_hash() const override {
        std::uint64_t sum = 0;
        for (const std::uint64_t value : all_) {
            sum += base::digest(value, 1);
        }
        return sum;
    }

  private:
    std::unordered_set<std::uint64_t> all_;
};

struct OnHeap {
    std::shared_ptr<std::uint64_t> operator()(std::uint64_t value) const {
        return std::make_shared<std::uint64_t>(value);
    }
};
struct Plain {
    std::optional<std::uint64_t> operator()(std::uint64_t value) const { return value; }
};
using ByAddress = Lister<std::set<std::shared_ptr<std::uint64_t>>, OnHeap>;
using ByHash = Lister<std::unordered_set<std::optional<std::uint64_t>>, Plain>;

std::vector<std::byte> number_input(std::uint64_t number) {
    const auto bytes = bytes_of(number);
    return {bytes.begin(), bytes.end()};
}

SequencerBench::Outcome run_once(
    std::uint64_t seed, const SequencerBench::Factory& factory, int replicas = 3) {
    SequencerBench bench(seed);
    bench.group("accounts", factory, {.replicas = replicas});
    return bench.run(number_input, kInputs);
}

/// How many seeds it took to find something, and what; 0: nothing was found.
std::pair<int, std::string> search(const SequencerBench::Factory& factory) {
    for (int seed = 1; seed <= kSeeds; ++seed) {
        auto outcome = run_once(static_cast<std::uint64_t>(seed), factory);
        if (!outcome.is_equal) {
            return {seed, std::move(outcome.text)};
        }
    }
    return {0, ""};
}

SequencerBench::Factory accounts(Accounts::Flaw flaw) {
    return [flaw] { return std::make_unique<Accounts>(flaw); };
}

}  // namespace

TEST_CASE("sequencer bench: replicas that depend on the order alone never differ") {
    SequencerBench::Outcome all;
    for (int seed = 1; seed <= kSeeds; ++seed) {
        const auto outcome = run_once(static_cast<std::uint64_t>(seed), accounts(Accounts::Flaw::kNone));
        REQUIRE_MESSAGE(outcome.is_equal, outcome.text);
        CHECK(outcome.outputs >= kInputs);  // a reply to each, and timers
        all.crashes += outcome.crashes;
        all.snapshots += outcome.snapshots;
    }
    CHECK(all.crashes > kSeeds);
    CHECK(all.snapshots > kSeeds);
}

TEST_CASE("sequencer bench: a replica that reads a clock is found") {
    const auto [seed, text] = search(accounts(Accounts::Flaw::kReadsClock));
    CHECK(seed > 0);
    CHECK(text.find("have computed different messages") != std::string::npos);
}

TEST_CASE("sequencer bench: a field that a snapshot leaves out is found") {
    const auto [seed, text] = search(accounts(Accounts::Flaw::kForgetsField));
    CHECK(seed > 0);
    CHECK(text.find("is not all of its state") != std::string::npos);
    // Even where the hash leaves it out as well: answers tell.
    const auto [later, hidden] = search(accounts(Accounts::Flaw::kForgetsHiddenField));
    CHECK(later > 0);
    CHECK(hidden.find("restarted from the snapshot") != std::string::npos);
}

TEST_CASE("sequencer bench: an order of output that depends on addresses or on a hash table is found") {
    CHECK(search([] { return std::make_unique<ByAddress>(); }).first > 0);
    CHECK(search([] { return std::make_unique<ByHash>(); }).first > 0);
}

TEST_CASE("sequencer bench: snapshots that differ where states are equal are found") {
    const auto [seed, text] = search([] { return std::make_unique<Unsorted>(); });
    CHECK(seed > 0);
    CHECK(text.find("must write equal records, in one order") != std::string::npos);
}

TEST_CASE("sequencer bench: a seed gives the same run, and every input is in the order once") {
    const auto indexes = [](std::uint64_t seed) {
        std::vector<std::uint64_t> seen;
        SequencerBench bench(seed);
        bench.group("one", accounts(Accounts::Flaw::kNone), {.replicas = 2});
        bench.group("two", accounts(Accounts::Flaw::kNone), {.replicas = 1});
        std::uint64_t inputs = 0;
        bench.watch([&](const Sequenced& message) {
            seen.push_back(message.index);
            if (message.cause == 0) {
                CHECK(base::load_le<std::uint64_t>(message.bytes.data(), 0) == ++inputs);
            }
        });
        const auto outcome = bench.run(number_input, 100);
        REQUIRE_MESSAGE(outcome.is_equal, outcome.text);
        CHECK(inputs == 100);
        const auto more = bench.run(number_input, 50);
        REQUIRE_MESSAGE(more.is_equal, more.text);
        CHECK(inputs == 150);
        CHECK(more.index > outcome.index);
        CHECK(std::ranges::is_sorted(seen));
        return seen;
    };
    CHECK(indexes(3) == indexes(3));
    CHECK(indexes(3) != indexes(4));
}

TEST_CASE("sequencer bench: a message that is longer than a log takes comes back as refused") {
    struct Verbose final : Application {
        void on_message(const Sequenced& message, Turn& turn) override {
            if (message.is_refused) {
                turn.publish(message.bytes);
            } else {
                turn.reply(std::vector<std::byte>(turn.max_length() + 1));
            }
        }
        bool take_snapshot(SnapshotWriter&, std::size_t) override { return true; }
        Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
        [[nodiscard]] std::uint64_t state_hash() const override { return 0; }
    };
    SequencerBench bench(1);
    bench.group("verbose", [] { return std::make_unique<Verbose>(); }, {.replicas = 2});
    std::string said;
    bench.watch([&](const Sequenced& message) {
        if (message.cause != 0) {
            said.assign(reinterpret_cast<const char*>(message.bytes.data()), message.bytes.size());
        }
    });
    const auto outcome = bench.run(number_input, 1);
    REQUIRE_MESSAGE(outcome.is_equal, outcome.text);
    CHECK(said == "it is longer than the log takes");
}

namespace {

/// Throws in the callback that it is named after.
struct Thrower final : Application {
    explicit Thrower(std::string_view callback) : where(callback) { visit("factory"); }
    void visit(std::string_view callback) const {
        if (callback == where) {
            throw std::runtime_error("broken " + where);
        }
    }
    void on_message(const Sequenced&, Turn&) override { visit("on_message"); }
    void on_live(std::uint64_t) override { visit("on_live"); }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        visit("take_snapshot");
        writer.write(bytes_of(kInputs));
        return true;
    }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override {
        visit("load_snapshot");
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override {
        visit("state_hash");
        return 0;
    }

    std::string where;
};

}  // namespace

TEST_CASE("sequencer bench: an exception from any callback is a finding") {
    for (const std::string where :
        {"factory", "on_message", "on_live", "take_snapshot", "load_snapshot", "state_hash"}) {
        const std::string text = search([&] { return std::make_unique<Thrower>(where); }).second;
        CHECK_MESSAGE(text.find("broken " + where) != std::string::npos, where);
    }
    CHECK(run_once(1, [] { return nullptr; }).text.find("returned null") != std::string::npos);
}
