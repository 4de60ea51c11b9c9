// One replica of the engine's second version, which has a risk check in front of it.
#include "engine_v2.h"
#include "fulmar/sequencer.h"

int main(int argc, char** argv) {
    return fulmar::follow_checked<exchange::EngineV2>(
        "engine", exchange::EngineV2::kVersion, argc, argv, /*oldest=*/2U);
}
