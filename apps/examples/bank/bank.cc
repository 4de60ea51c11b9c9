// One replica of the application. `./bank --help` lists its options.
#include "bank.h"

#include <fulmar/sequencer.h>

int main(int argc, char** argv) {
    // Raise the version when a build gives other answers than the one before.
    return fulmar::follow_checked<Bank>("bank", /*version=*/1, argc, argv);
}
