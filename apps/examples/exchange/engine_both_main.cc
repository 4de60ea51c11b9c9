// One replica of a build that acts as either version of the engine, and so switches in place.
#include "engine_v2.h"
#include "fulmar/sequencer.h"

int main(int argc, char** argv) {
    return fulmar::follow_checked<exchange::EngineV2>(
        "engine", exchange::EngineV2::kVersion, argc, argv, /*oldest=*/1U);
}
