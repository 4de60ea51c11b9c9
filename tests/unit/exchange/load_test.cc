#include "apps/examples/exchange/load.h"

#include <deque>

#include <doctest/doctest.h>

#include "apps/examples/exchange/engine.h"

namespace exchange_tests {

using namespace exchange;

namespace {

/// An engine that answers one gateway; a test may lose answers, or give them twice.
struct Venue final : fulmar::Turn {
    struct Answer {
        std::vector<std::byte> bytes;
        std::uint64_t cause = 0;
    };

    fulmar::SendResult take(std::span<const std::byte> request) {
        engine.on_message({.index = ++index, .from = 1, .bytes = request}, *this);
        return fulmar::SendResult::taken(index);
    }
    /// Has the load hear what was answered since.
    void tell(Load& load, fulmar::Instant now) {
        for (const Answer& answer : answers) {
            load.hear({.index = answer.cause,
                          .to = 1,
                          .cause = answer.cause,
                          .answers = answer.cause,
                          .bytes = answer.bytes},
                now);
        }
        answers.clear();
    }

    [[nodiscard]] std::int64_t time_ns() const override { return 0; }
    void reply(std::span<const std::byte> bytes) override { send(1, bytes); }
    void send(fulmar::SourceId, std::span<const std::byte> bytes) override {
        answers.push_back({{bytes.begin(), bytes.end()}, index});
    }
    void publish(std::span<const std::byte>) override {}
    void schedule(std::uint64_t, std::int64_t) override {}
    void cancel(std::uint64_t) override {}

    Engine engine{10'000};
    std::deque<Answer> answers;
    std::uint64_t index = 0;
};

constexpr fulmar::Instant kStart{1'000'000'000};

}  // namespace

TEST_CASE("load: requests are sent at their rate, and measured from when they were due") {
    Load load({.rate = 1000, .count = 100}, 0, kStart);
    Venue venue;
    const Load::Send send = [&](auto request) { return venue.take(request); };
    CHECK(load.send_due(kStart, send) == 1);
    CHECK(load.send_due(kStart, send) == 0);
    const auto later = kStart + fulmar::milliseconds(20);
    CHECK(load.send_due(later, send) == 20);
    venue.tell(load, later);
    CHECK(load.round_trips().total() == 21);
    CHECK(load.round_trips().max() == 20'000'000);
    CHECK_FALSE(load.is_answered());
}

TEST_CASE("load: what an engine says of thousands of orders adds up") {
    Load load({.rate = 0, .count = 5000}, 0, kStart);
    Venue venue;
    while (load.send_due(kStart, [&](auto request) { return venue.take(request); }) > 0) {
        venue.tell(load, kStart);
    }
    CHECK(load.is_answered());
    CHECK(load.has_passed());
    CHECK(load.accepted() > 3000);
    CHECK(load.ledger().surplus_answers() == 0);
    CHECK(load.ledger().contradictions() == 0);
    CHECK(load.ledger().open_orders() == venue.engine.open_orders());
}

TEST_CASE("load: it fills the books unmeasured, and then keeps that many orders open") {
    Load load({.rate = 0, .count = 10'000, .open = 500}, 0, kStart);
    Venue venue;
    const auto filled = kStart + fulmar::seconds(3);
    while (load.send_due(kStart, [&](auto request) { return venue.take(request); }) > 0) {
    }
    CHECK(venue.engine.open_orders() == 500);
    venue.tell(load, filled);
    while (load.send_due(filled, [&](auto request) { return venue.take(request); }) > 0) {
        venue.tell(load, filled);
        CHECK(venue.engine.open_orders() > 500 - 64);
        CHECK(venue.engine.open_orders() < 500 + 64);
    }
    CHECK(load.has_passed());
    CHECK(load.round_trips().total() == 10'000);
    CHECK(load.duration().ns == 0);
    CHECK(load.longest_pause().ns == 0);
}

TEST_CASE("load: a pause counts only while a request waits and no answer comes") {
    Load load({.rate = 1, .count = 3}, 0, kStart);
    Venue venue;
    const Load::Send send = [&](auto request) { return venue.take(request); };
    for (const int second : {0, 1, 2}) {
        const auto asked = kStart + fulmar::seconds(second);
        CHECK(load.send_due(asked, send) == 1);
        venue.tell(load, asked + fulmar::milliseconds(second == 1 ? 70 : 2));
    }
    CHECK(load.longest_pause().ns == 70'000'000);
}

TEST_CASE("load: an answer that is lost and one that comes twice are found") {
    for (const bool is_lost : {true, false}) {
        CAPTURE(is_lost);
        Load load({.rate = 0, .count = 64}, 0, kStart);
        Venue venue;
        load.send_due(kStart, [&](auto request) { return venue.take(request); });
        if (is_lost) {
            venue.answers.pop_front();
        } else {
            venue.answers.push_front(venue.answers.front());
        }
        venue.tell(load, kStart);
        CHECK(load.is_answered() == !is_lost);
        CHECK(load.ledger().unanswered() == (is_lost ? 1 : 0));
        CHECK(load.ledger().surplus_answers() == (is_lost ? 0 : 1));
    }
}

TEST_CASE("load: it does not pass when every request is refused") {
    Load load({.rate = 0, .count = 3}, 0, kStart);
    std::uint64_t sent = 0;
    load.send_due(kStart, [&](auto) { return fulmar::SendResult::taken(++sent); });
    const std::string_view reason = "engine is away";
    for (std::uint64_t number = 1; number <= sent; ++number) {
        load.hear(
            {.sequence = number, .is_refused = true, .bytes = std::as_bytes(std::span(reason))}, kStart);
    }
    CHECK(load.is_answered());
    CHECK_FALSE(load.has_passed());
    CHECK(load.refused() == 3);
    CHECK(load.refusal() == reason);
}

}  // namespace exchange_tests
