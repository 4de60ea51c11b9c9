// One replica of a build that acts as either version of the engine, and so switches in place.
#include "apps/examples/exchange/engine_v2.h"
#include "fulmar/sequencer.h"

int main(int argc, char** argv) {
    exchange::EngineV2 engine(1);
    return fulmar::follow("engine", exchange::EngineV2::kVersion, engine, argc, argv);
}
