// One replica of the engine's second version, which has a risk check in front of it.
#include <cstdint>
#include <memory>

#include "apps/examples/exchange/engine.h"
#include "apps/examples/exchange/risk_check.h"
#include "fulmar/sequencer.h"

int main(int argc, char** argv) {
    constexpr std::int64_t kPositionLimit = 10'000;
    fulmar::Pipeline pipeline(
        {std::make_shared<exchange::RiskCheck>(kPositionLimit)}, std::make_shared<exchange::Engine>());
    return fulmar::follow("engine", 2, pipeline, argc, argv);
}
