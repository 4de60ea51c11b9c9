// The rules of switches and skips, and the bench that draws switches.
#include <cstring>

#include <doctest/doctest.h>

#include "fulmar/pipeline.h"
#include "fulmar/sequencer_bench.h"
#include "sequencer/order/heartbeat.h"

namespace fulmar::sequencer {

namespace {

/// It adds its version to its total, and answers that many times.
class Stepper final : public Stage {
  public:
    enum class Flaw : std::uint8_t { kNone, kAlwaysNew, kNoWayBack, kWritesNothing, kWritesEmpty };

    explicit Stepper(std::uint32_t oldest, Flaw flaw = Flaw::kNone) : oldest_(oldest), flaw_(flaw) {}

    void on_message(const Sequenced& message, Turn& turn) override {
        const std::uint32_t version = flaw_ == Flaw::kAlwaysNew ? 2 : turn.version();
        for (std::uint32_t i = 0; i < version; ++i) {
            turn.reply(bytes_of(++total_));
        }
        pass(message);
    }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        writer.write(bytes_of(total_));
        return true;
    }
    Result<bool> take_older_snapshot(
        std::uint32_t version, SnapshotWriter& writer, std::size_t wanted) override {
        if (flaw_ == Flaw::kWritesEmpty) {
            writer.write({});
        }
        if (flaw_ == Flaw::kWritesNothing || flaw_ == Flaw::kWritesEmpty) {
            return true;
        }
        return flaw_ == Flaw::kNoWayBack ? Stage::take_older_snapshot(version, writer, wanted)
                                         : Result<bool>(take_snapshot(writer, wanted));
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        if (record.size() != sizeof total_) {
            return fail(ErrorCode::kGeneric, "the record is no total");
        }
        std::memcpy(&total_, record.data(), sizeof total_);
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return total_; }
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override { return oldest_; }

  private:
    const std::uint32_t oldest_;
    const Flaw flaw_;
    std::uint64_t total_ = 0;
};

/// Runs 3,000 inputs through a pipeline of two steppers.
SequencerBench::Outcome run_upgrade(
    std::uint64_t seed, std::uint32_t oldest, Stepper::Flaw flaw, bool goes_back = true) {
    const auto build = [](std::uint32_t from, Stepper::Flaw with) {
        return [=] {
            return std::make_unique<Pipeline>(
                Pipeline::Stages{std::make_shared<Stepper>(from)}, std::make_shared<Stepper>(from, with));
        };
    };
    SequencerBench bench(seed);
    bench.group("stepper", build(1, Stepper::Flaw::kNone), {.replicas = 3});
    bench.upgrade("stepper", build(oldest, flaw), {.version = 2, .goes_back = goes_back});
    return bench.run([](std::uint64_t) { return std::vector<std::byte>(1); }, 3'000);
}

/// Runs 20 inputs, and hands over between a plain stepper and this build.
SequencerBench::Outcome run_short_upgrade(SequencerBench::Factory build, std::string_view name = "stepper") {
    SequencerBench bench(1);
    bench.group("stepper", [] { return std::make_unique<Stepper>(1); }, {});
    bench.upgrade(name, std::move(build), {});
    return bench.run([](std::uint64_t) { return std::vector<std::byte>(1); }, 20);
}

}  // namespace

TEST_CASE(
    "switch: a pipeline hands back to the plain application that it has replaced, in the shortest run") {
    const auto outcome = run_short_upgrade([] {
        return std::make_unique<Pipeline>(
            Pipeline::Stages{std::make_shared<Stepper>(2, Stepper::Flaw::kWritesNothing)},
            std::make_shared<Stepper>(2));
    });
    CHECK_MESSAGE(outcome.is_equal, outcome.text);
    CHECK(outcome.switches >= 2);
}

TEST_CASE("switch: an older snapshot may be empty only if the application says so") {
    const auto build = [](Stepper::Flaw flaw) { return [=] { return std::make_unique<Stepper>(2, flaw); }; };
    CHECK(run_short_upgrade(build(Stepper::Flaw::kWritesNothing)).text.find("would erase") !=
          std::string::npos);
    CHECK(run_short_upgrade(build(Stepper::Flaw::kWritesEmpty)).text.empty());
    CHECK(run_short_upgrade(build(Stepper::Flaw::kNone), "steper")
              .text.starts_with("'steper' cannot be upgraded"));
}

TEST_CASE("switch: the bench goes forward and back in both ways") {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        const auto outcome = run_upgrade(seed, seed % 2 == 0 ? 1 : 2, Stepper::Flaw::kNone);
        CHECK_MESSAGE(outcome.is_equal, outcome.text);
        CHECK(outcome.switches >= 2);
        CHECK(outcome.outputs > 6'000);
        CHECK(outcome.outputs < 12'000);
    }
}

TEST_CASE("switch: the bench finds a build that does not act as the former version, or cannot go back") {
    CHECK(run_upgrade(1, 1, Stepper::Flaw::kAlwaysNew).text.find("of build 2") != std::string::npos);
    CHECK(run_upgrade(1, 2, Stepper::Flaw::kNoWayBack).text.find("older layout") != std::string::npos);
    const auto one_way = run_upgrade(1, 2, Stepper::Flaw::kNoWayBack, false);
    CHECK_MESSAGE(one_way.is_equal, one_way.text);
    CHECK(one_way.switches == 1);
}

TEST_CASE("switch: a hand-over's end decides which of its snapshots and writers count") {
    Rules rules;
    RuleChange change{ChangeKind::kBegun, 1, 2, 10, 1000, 1000};
    const Place at_begin{1064, 10, 0};
    rules.apply(change);
    CHECK(rules.admits(1, {1000, 10, 0}));
    CHECK_FALSE(rules.admits(2, at_begin));
    change.logged_at = 2000;
    SUBCASE("done") {
        change.kind = ChangeKind::kDone;
        rules.apply(change);
        CHECK(rules.admits(2, at_begin));
        CHECK_FALSE(rules.can_replay({1, 2}, 1000));
        CHECK_FALSE(rules.lets_write(2, 2000));
        CHECK(rules.lets_write(2, 2001));
        CHECK_FALSE(rules.lets_write(1, 0));
    }
    SUBCASE("cancelled") {
        change.kind = ChangeKind::kCancelled;
        rules.apply(change);
        CHECK_FALSE(rules.admits(2, at_begin));
        CHECK(rules.can_replay({1, 1}, 0));
        CHECK(rules.lets_write(1, 0));
        CHECK_FALSE(rules.lets_write(2, 1064));
    }
    CHECK_FALSE(rules.admits(1, at_begin));
}

TEST_CASE("switch: rules are bounded, keep the active version, and reach a replica whole") {
    HeartbeatAnswer answer{.active = 2};
    answer.rules.apply({ChangeKind::kInPlace, 1, 2, 1, 64, 64});
    answer.rules.apply({ChangeKind::kOptional});
    for (std::uint64_t index = 2; index < 400; ++index) {
        answer.rules.apply({.kind = ChangeKind::kSkipped, .index = index});
    }
    CHECK(answer.rules.skipped().size() == Rules::kChangesMax - 1);
    CHECK(answer.rules.active() == 2);
    CHECK(answer.rules.is_optional());
    CHECK(decode_heartbeat_answer(encode_heartbeat_answer(answer)) == answer);
}

}  // namespace fulmar::sequencer
