#include "apps/examples/exchange/risk_check.h"

#include <doctest/doctest.h>

#include "apps/examples/exchange/order_flow.h"
#include "fulmar/sequencer_bench.h"
#include "told.h"

namespace exchange_tests {

using namespace exchange;

TEST_CASE("risk check: the engine's trades count against the limit of the very next order") {
    const auto engine = std::make_shared<Engine>(100);
    fulmar::Pipeline pipeline({std::make_shared<RiskCheck>(100)}, engine);
    std::uint64_t index = 0;
    const auto is_rejected = [&](fulmar::SourceId gateway, std::string_view line) {
        exchange::test::Told turn;
        const auto request = request_of(line, gateway).value();
        pipeline.on_message({.index = ++index, .from = gateway, .bytes = request}, turn);
        return turn.lines.at(0).find("position limit") != std::string::npos;
    };
    CHECK_FALSE(is_rejected(1, "sell 60 FULM 10.15"));
    CHECK_FALSE(is_rejected(2, "buy 60 FULM 10.15"));
    CHECK(is_rejected(2, "buy 41 FULM 10.15"));
    CHECK(is_rejected(1, "sell 41 FULM 10.15"));
    CHECK(engine->open_orders() == 0);
    CHECK_FALSE(is_rejected(2, "buy 40 FULM 10.15"));
    CHECK_FALSE(is_rejected(2, "sell 160 FULM 11"));
    CHECK_FALSE(is_rejected(2, "buy 100 GULL 10.15"));
}

TEST_CASE("risk check: replicas of the pipeline agree across crashes and snapshots") {
    std::uint64_t snapshots = 0;
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        OrderFlow flow(seed);
        fulmar::SequencerBench bench(seed);
        const auto make = [] {
            return std::make_unique<fulmar::Pipeline>(
                fulmar::Pipeline::Stages{std::make_shared<RiskCheck>(200)}, std::make_shared<Engine>(10'000));
        };
        bench.group("engine", make, {.replicas = 3});
        const auto next = [&](std::uint64_t) {
            const auto request = flow.next();
            return std::vector<std::byte>(request.begin(), request.end());
        };
        const auto outcome = bench.run(next, 2000);
        CHECK_MESSAGE(outcome.is_equal, outcome.text);
        snapshots += outcome.snapshots;
    }
    CHECK(snapshots > 0);
}

}  // namespace exchange_tests
