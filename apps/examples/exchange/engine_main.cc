// One replica of the matching engine. Start several: the exchange goes on as long as one of them lives.
#include "engine.h"
#include "fulmar/sequencer.h"

int main(int argc, char** argv) {
    return fulmar::follow_checked<exchange::Engine>("engine", 1, argc, argv);
}
