#include <doctest/doctest.h>

#include "apps/examples/exchange/engine.h"
#include "apps/examples/exchange/ledger.h"
#include "apps/examples/exchange/order_flow.h"
#include "fulmar/sequencer_bench.h"

namespace exchange_tests {

using namespace exchange;

TEST_CASE("engine: replicas that lag, crash and come back from snapshots answer each order once, and alike") {
    std::uint64_t crashes = 0;
    std::uint64_t snapshots = 0;
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
        CAPTURE(seed);
        OrderFlow flow(seed);
        Ledger ledger(0);
        fulmar::SequencerBench bench(seed);
        bench.group("engine", [] { return std::make_unique<Engine>(10'000); }, {.replicas = 3});
        // By the index of a request, as the bench sees the order from nobody's side.
        bench.watch([&](const fulmar::Sequenced& message) {
            if (message.cause == 0) {
                return ledger.ask(message.index, message.bytes, {});
            }
            fulmar::Sequenced told = message;
            told.answers = message.cause;
            if (const auto answer = ledger.hear(told); answer && answer->accepted != 0) {
                flow.accepted(answer->accepted);
            }
        });
        const auto next = [&](std::uint64_t) {
            const auto request = flow.next();
            return std::vector<std::byte>(request.begin(), request.end());
        };
        const auto outcome = bench.run(next, 2000);
        CHECK_MESSAGE(outcome.is_equal, outcome.text);
        CHECK(ledger.unanswered() == 0);
        CHECK(ledger.surplus_answers() == 0);
        CHECK(ledger.contradictions() == 0);
        crashes += outcome.crashes;
        snapshots += outcome.snapshots;
    }
    CHECK(crashes > 0);
    CHECK(snapshots > 0);
}

}  // namespace exchange_tests
