#include "sequencer/client/gateway/open_requests.h"

#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "tests/unit/allocations.h"

namespace fulmar::sequencer {
namespace {

/// Plays the gateway, and notes how each request ends.
class RequestScene {
  public:
    void ask(const std::string& text, Instant deadline = Instant::never()) {
        REQUIRE(requests.add(std::as_bytes(std::span(text)), deadline, [this, text](const Answer& answer) {
            const bool is_refused = answer.outcome == Answer::Outcome::kRefused;
            const std::string without = is_refused ? "refused" : answer.is_in_order ? "in the order" : "open";
            ends += text + ": " + (answer ? std::string(answer.text()) : without) + "; ";
        }));
    }
    /// Returns what the gateway has got.
    std::string send() {
        std::string sent;
        while (const auto bytes = requests.next_to_send()) {
            sent += Sequenced{.bytes = *bytes}.text();
            requests.on_sent(++sequence_);
        }
        return sent;
    }
    void reopen(std::uint64_t sequenced) {
        requests.on_reopened(sequenced);
        sequence_ = 0;
    }
    void order(std::uint64_t index) { requests.on_own({.index = index}); }
    bool answer(std::uint64_t cause, std::string_view text) {
        return requests.on_answer({.cause = cause, .bytes = std::as_bytes(std::span(text))});
    }

    OpenRequests requests;
    std::string ends;

  private:
    std::uint64_t sequence_ = 0;
};

TEST_CASE_FIXTURE(RequestScene, "open requests: each ends once, with the first answer to its own index") {
    ask("a");
    ask("b");
    ask("c");
    CHECK(send() == "abc");
    order(10);
    requests.on_own({.index = 11, .is_refused = true});
    order(12);
    CHECK_FALSE(answer(9, "for an earlier run"));
    CHECK(answer(10, "x"));
    CHECK_FALSE(answer(10, "a second one"));
    CHECK(answer(12, "y"));
    CHECK(ends == "b: refused; a: x; c: y; ");
    CHECK(requests.size() == 0);
}

TEST_CASE_FIXTURE(
    RequestScene, "open requests: a later answer ends a request that the application has passed") {
    ask("a");
    ask("b");
    (void)send();
    order(10);
    order(11);
    CHECK(answer(11, "y"));
    CHECK(ends == "a: in the order; b: y; ");
}

TEST_CASE_FIXTURE(
    RequestScene, "open requests: a timeout says where the request is, and a late answer is no second end") {
    ask("a", {30});
    ask("b", {20});
    (void)send();
    ask("c", {10});
    order(10);
    CHECK(requests.expire({9}) == 0);
    CHECK(requests.expire({30}) == 3);
    CHECK(ends == "a: in the order; b: open; c: refused; ");
    ask("d");
    CHECK(send() == "d");
    order(11);
    order(12);
    CHECK_FALSE(answer(11, "late"));
    CHECK(answer(12, "z"));
    CHECK(ends.ends_with("refused; d: z; "));
}

TEST_CASE_FIXTURE(
    RequestScene, "open requests: a new epoch sends only what the order lacks and somebody awaits") {
    ask("a");
    ask("b");
    ask("c", {10});
    ask("d");
    (void)send();
    order(10);
    CHECK(requests.expire({10}) == 1);
    reopen(2);
    CHECK(requests.awaits_answer());
    CHECK(send() == "d");
    reopen(0);  // The feed has not shown b yet.
    CHECK(send() == "d");
    order(11);
    order(20);
    CHECK((answer(10, "x") && answer(11, "y") && answer(20, "z")));
    CHECK(ends == "c: open; a: x; b: y; d: z; ");
}

TEST_CASE_FIXTURE(RequestScene, "open requests: what has timed out needs no replay") {
    ask("a", {10});
    (void)send();
    CHECK(requests.expire({10}) == 1);
    ask("b");
    reopen(1);
    REQUIRE_FALSE(requests.awaits_answer());
    requests.forget_sent({});
    CHECK(send() == "b");
    order(20);
    CHECK(answer(20, "y"));
    CHECK(ends == "a: open; b: y; ");
}

TEST_CASE("open requests: a message that waits unsent keeps its whole timeout") {
    const auto at = [](int second) { return Instant() + seconds(second); };
    OpenRequests requests;
    REQUIRE(requests.add({}, at(10), nullptr, OpenRequests::Awaits::kOrder));
    const auto none = [](Instant /*deadline*/, std::int64_t /*before*/) { return false; };
    requests.screen_new(at(0), none, "");
    CHECK(requests.expire(at(12), {}, at(12)) == 0);
    CHECK(requests.expire(at(21), {}, at(12)) == 0);
    CHECK(requests.expire(at(22), {}, at(12)) == 1);
}

TEST_CASE_FIXTURE(RequestScene, "open requests: after a cut no request is said to be in the order") {
    ask("a");
    (void)send();
    order(10);
    requests.abandon("cut", true);
    CHECK(ends == "a: open; ");
}

TEST_CASE_FIXTURE(RequestScene, "open requests: a callback may throw, or add many requests") {
    REQUIRE(requests.add({}, Instant::never(), [this](const Answer&) {
        for (int i = 0; i < 200; ++i) {
            ask("n");
        }
        throw std::runtime_error("a bug");
    }));
    ask("b");
    (void)send();
    order(10);
    order(11);
    CHECK(answer(11, "y"));
    CHECK_THROWS_WITH(requests.rethrow(), "a bug");
    CHECK(ends == "b: y; ");
    CHECK(send() == std::string(200, 'n'));
}

TEST_CASE("open requests: the limit refuses at once") {
    OpenRequests requests;
    const std::vector<std::byte> request(Gateway::kOpenBytesMax / 8);
    for (int i = 0; i < 8; ++i) {
        REQUIRE(requests.add(request, Instant::never(), nullptr));
    }
    CHECK_FALSE(requests.add(request, Instant::never(), nullptr));
}

TEST_CASE("open requests: requests allocate nothing") {
    OpenRequests requests;
    const std::vector<std::byte> bytes(100);
    std::uint64_t answered = 0;
    std::size_t before = 0;
    for (std::uint64_t number = 1; number <= 10'000; ++number) {
        before = number == 1'000 ? fulmar::test::allocations : before;
        (void)requests.add(
            bytes, Instant::never(), [&answered](const Answer& answer) { answered += answer ? 1 : 0; });
        (void)requests.next_to_send();
        requests.on_sent(number);
        if (number > 100) {
            requests.on_own({.index = number - 100});
            (void)requests.on_answer({.cause = number - 100, .bytes = bytes});
        }
    }
    CHECK(fulmar::test::allocations == before);
    CHECK(answered == 9'900);
}

}  // namespace
}  // namespace fulmar::sequencer
