// What a flood does to others' messages, on a model of the way from the leader to an application and back.
#include "sequencer/leader/gateway_shares.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <vector>

#include <doctest/doctest.h>

#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {
namespace {

constexpr std::uint64_t kFrame = 18;  // messages of 64 bytes

/// Who runs when.  units: us
struct Machine {
    std::int64_t cycle = 0;  ///< 0: both always run
    std::int64_t leader_until = 0;
    std::int64_t application_from = 0;
    /// Leader and application take turns on one thread, with each message.
    bool has_one_thread = false;

    [[nodiscard]] bool has_leader(std::int64_t now) const { return cycle == 0 || now % cycle < leader_until; }
    [[nodiscard]] bool has_application(std::int64_t now) const {
        return cycle == 0 || now % cycle >= application_from;
    }
};

struct Found {
    std::int64_t p99 = 0;  ///< of the others' answers.  units: us
    double flood = 0;      ///< messages a microsecond that were handled
};

/// One message of others each 200 us, and a gateway that always has more. Steps of a microsecond.
class Way {
  public:
    Way(const Machine& machine, double rate, bool is_flooded, std::optional<std::uint64_t> fixed = {})
        : machine_(machine), rate_(rate), is_flooded_(is_flooded), fixed_(fixed) {
        gateway_.id = 1;
        gateway_.epoch = 1;
    }

    Found run(std::int64_t length) {
        for (now_ = 0; now_ < length; ++now_) {
            commit();
            if (machine_.has_leader(now_) && !(machine_.has_one_thread && now_ < busy_until_)) {
                lead();
            }
            if (machine_.has_application(now_)) {
                handle();
            }
        }
        std::ranges::sort(waits_);
        return {waits_[waits_.size() * 99 / 100],
            static_cast<double>(flood_handled_) / static_cast<double>(length)};
    }

  private:
    static constexpr std::int64_t kCommit = 20;    // from the leader into the feed
    static constexpr std::int64_t kReturn = 20;    // from the application to the leader
    static constexpr std::uint64_t kAtOnce = 256;  // messages that an application takes at once

    struct Logged {
        std::uint64_t index = 0;
        std::int64_t at = 0;
        std::int64_t due = -1;  ///< of others: since when it waits
    };
    struct Answer {
        std::int64_t at = 0;
        std::uint64_t cause = 0;
    };

    void commit() {
        while (committed_ < log_.size() && log_[committed_].at + kCommit <= now_) {
            const Logged& message = log_[committed_++];
            if (message.due < 0) {
                ++gateway_.sequence;
                gateway_.index = message.index;
            }
        }
    }
    void append(std::int64_t due) { log_.push_back({++index_, now_, due}); }
    void lead() {
        while (!answers_.empty() && answers_.front().at <= now_) {
            handled_ = answers_.front().cause;
            answers_.pop_front();
        }
        for (; next_due_ <= now_; next_due_ += 200) {
            append(next_due_);
        }
        const bool has_room =
            is_flooded_ && (fixed_ ? taken_ < gateway_handled_ + *fixed_
                                   : shares_.has_room(Instant{now_ * 1000}, gateway_, taken_, handled_));
        for (std::uint64_t i = 0; has_room && i < kFrame; ++i, ++taken_) {
            append(-1);
        }
        if (machine_.has_one_thread && has_room) {
            busy_until_ = now_ + static_cast<std::int64_t>(static_cast<double>(kFrame) / rate_);
        }
    }
    void handle() {
        if (now_ < busy_until_) {
            return;
        }
        const std::size_t first = done_;
        const std::size_t end = std::min(committed_, done_ + kAtOnce);
        if (first == end) {
            return;
        }
        busy_until_ = now_ + static_cast<std::int64_t>(static_cast<double>(end - first) / rate_);
        for (; done_ < end; ++done_) {
            if (log_[done_].due >= 0) {
                waits_.push_back(busy_until_ + kReturn + kCommit - log_[done_].due);
            } else {
                ++flood_handled_;
                gateway_handled_ = flood_handled_;
            }
        }
        answers_.push_back({busy_until_ + kReturn, log_[end - 1].index});
    }

    const Machine machine_;
    const double rate_;  ///< of the application, messages a microsecond
    const bool is_flooded_;
    const std::optional<std::uint64_t> fixed_;  ///< instead of a share
    GatewayShares shares_;
    SourceState gateway_;
    std::int64_t now_ = 0;
    std::int64_t next_due_ = 0;
    std::int64_t busy_until_ = 0;
    std::uint64_t index_ = 0;
    std::uint64_t taken_ = 0;
    std::uint64_t handled_ = 0;
    std::uint64_t flood_handled_ = 0;
    std::uint64_t gateway_handled_ = 0;
    std::size_t committed_ = 0;
    std::size_t done_ = 0;
    std::deque<Logged> log_;
    std::deque<Answer> answers_;
    std::vector<std::int64_t> waits_;
};

}  // namespace

constexpr std::int64_t kLength = 2'000'000;
constexpr std::uint64_t kNoShares = 65'536;

TEST_CASE("gateway shares: a flood costs others microseconds, and most of it goes on") {
    for (const double rate : {2.0, 1.0, 0.5}) {
        CAPTURE(rate);
        const Found alone = Way({}, rate, false).run(kLength);
        const Found flooded = Way({}, rate, true).run(kLength);
        const Found without = Way({}, rate, true, kNoShares).run(kLength);
        // Two of the smallest shares and a batch, at the application's pace.
        const auto queue = static_cast<std::int64_t>((2 * GatewayShares::kMin + 2 * kFrame) / rate);
        CHECK(flooded.p99 <= alone.p99 + queue);
        CHECK(flooded.flood > 0.4 * without.flood);
        CHECK(without.p99 > 100 * alone.p99);
    }
}

TEST_CASE("gateway shares: where one thread does everything a flood leaves it time for others") {
    for (const double rate : {4.0, 2.0, 1.0}) {
        CAPTURE(rate);
        const Machine machine{.has_one_thread = true};
        const Found alone = Way(machine, rate, false).run(kLength);
        const Found flooded = Way(machine, rate, true).run(kLength);
        const Found without = Way(machine, rate, true, kNoShares).run(kLength);
        CHECK(flooded.p99 <= 4 * alone.p99);
        CHECK(flooded.flood > 0.75 * without.flood);
    }
}

TEST_CASE("gateway shares: where one process runs at a time a flood at most doubles others' waits") {
    for (const Machine machine : {Machine{20'000, 10'000, 10'000}, Machine{12'000, 3'000, 9'000}}) {
        for (const double rate : {2.0, 1.0, 0.5}) {
            CAPTURE(machine.cycle);
            CAPTURE(rate);
            const Found alone = Way(machine, rate, false).run(kLength);
            const Found flooded = Way(machine, rate, true).run(kLength);
            const Found without = Way(machine, rate, true, kNoShares).run(kLength);
            CHECK(flooded.p99 <= 2 * alone.p99);
            CHECK(flooded.flood > 0.8 * without.flood);
        }
    }
}

TEST_CASE("gateway shares: a gateway that floods waits for an application, and others pass") {
    LeaderScene at;
    const TestWriter flood = at.open("flood");
    const TestWriter other = at.open("other");
    const TestWriter engine = at.open("engine", SourceKind::kGroup, "a");
    at.report(engine, at.applied.index());
    at.write(engine, 1, {"answer"});
    at.run(milliseconds(5));
    std::uint64_t next = 1;
    const auto write_until_held = [&](std::uint64_t most) {
        const std::uint64_t first = next;
        while (next - first < most &&
               at.write(flood, next, std::vector<std::string>(100, "x")) == ControlledAction::kContinue) {
            next += 100;
            at.run(milliseconds(1));
        }
        return next - first;
    };
    constexpr std::uint64_t kMuch = 10'000;
    CHECK(write_until_held(kMuch) < 3 * GatewayShares::kFirst);
    at.run(milliseconds(50));
    CHECK(write_until_held(kMuch) == 0);
    CHECK(at.write(other, 1, {"passes"}) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.applied.find("other")->sequence == 1);
    SUBCASE("until the application has come along") {
        at.report(engine, at.applied.index());
        at.run(milliseconds(5));
        const std::uint64_t more = write_until_held(kMuch);
        CHECK(more > 0);
        CHECK(more < kMuch);
    }
    SUBCASE("until it is the only gateway") {
        at.disconnect(other.session);
        at.run(milliseconds(5));
        CHECK(write_until_held(kMuch) == kMuch);
    }
}

TEST_CASE("gateway shares: an eager answer counts although its cause is not applied yet") {
    LeaderScene at;
    const TestWriter flood = at.open("flood");
    at.open("other");
    const TestWriter engine = at.open("engine", SourceKind::kGroup, "a");
    at.report(engine, at.applied.index());
    at.write(engine, 1, {"answer"});
    at.run(milliseconds(5));
    ReplicaReports reports;
    reports.take({engine.session, at.applied.index(), 0});
    AdmissionControl admission(at.leader_options, at.applied, reports);
    admission.poll(at.now());
    const auto has_room = [&] {
        const SourceState& source = *at.applied.find(flood.source);
        return admission.is_within_share(source, kEverybody, at.leader.last_taken(source), at.now());
    };
    REQUIRE(has_room());
    REQUIRE(at.write(flood, 1, std::vector<std::string>(GatewayShares::kFirst, "x")) ==
            ControlledAction::kContinue);
    REQUIRE_FALSE(has_room());
    admission.on_output(engine.source, at.leader.last_index());
    at.run(milliseconds(5));
    CHECK(has_room());
}

TEST_CASE("gateway shares: an application's refused batch is no sign of its progress") {
    LeaderScene at;
    const TestWriter flood = at.open("flood");
    at.open("other");
    const TestWriter slow = at.open("slow", SourceKind::kGroup, "a");
    const TestWriter fast = at.open("fast", SourceKind::kGroup, "a");
    for (const TestWriter& application : {slow, fast}) {
        at.report(application, at.applied.index());
        at.write(application, 1, {"answer"});
    }
    at.run(milliseconds(5));
    const std::vector<std::string> batch(100, "x");
    std::uint64_t next = 1;
    for (; at.write(flood, next, batch) == ControlledAction::kContinue; next += batch.size()) {
        REQUIRE(next < 3 * GatewayShares::kFirst);
        at.run(milliseconds(1));
    }
    at.run(milliseconds(5));

    CHECK(at.write(fast, 2, {"has handled all"}, at.applied.index()) == ControlledAction::kContinue);
    CHECK(at.write_raw(slow, 2, 1, bytes_of("cut")) == ControlledAction::kContinue);
    CHECK(at.leader.counts().refused_in_log == 1);
    CHECK(at.write(flood, next, batch) == ControlledAction::kAbort);

    CHECK(at.write(slow, 3, {"has handled all"}, at.applied.index()) == ControlledAction::kContinue);
    CHECK(at.write(flood, next, batch) == ControlledAction::kContinue);
}

}  // namespace fulmar::sequencer::test
