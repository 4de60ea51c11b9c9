#include <doctest/doctest.h>

#include "apps/examples/exchange/engine.h"
#include "apps/examples/exchange/order_flow.h"
#include "tests/unit/allocations.h"

namespace exchange_tests {

using namespace exchange;

namespace {

struct Silence final : fulmar::Turn {
    [[nodiscard]] std::int64_t time_ns() const override { return 0; }
    void reply(std::span<const std::byte>) override { ++messages; }
    void send(fulmar::SourceId, std::span<const std::byte>) override { ++messages; }
    void publish(std::span<const std::byte>) override { ++messages; }
    void schedule(std::uint64_t, std::int64_t) override {}
    void cancel(std::uint64_t) override {}
    std::uint64_t messages = 0;
};

}  // namespace

TEST_CASE("engine: orders take no memory from the heap") {
    constexpr std::uint64_t count = 20'000;
    OrderFlow flow(1);
    Engine engine;
    Silence turn;
    const auto write = [&](std::uint64_t index) {
        engine.on_message({.index = index, .from = 1, .bytes = flow.next()}, turn);
        flow.accepted(index);
    };
    write(1);  // the first of a gateway makes its list
    const std::size_t before = fulmar::test::allocations;
    for (std::uint64_t index = 2; index <= count; ++index) {
        write(index);
    }
    CHECK(fulmar::test::allocations == before);
    CHECK(turn.messages > count);
}

}  // namespace exchange_tests
