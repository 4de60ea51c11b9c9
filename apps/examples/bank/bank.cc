// One replica of the application. `./bank --help` lists its options.
#include "bank.h"

#include <fulmar/sequencer.h>

int main(int argc, char** argv) {
    // Raise the version before you deploy a build that answers differently than the one in production.
    return fulmar::follow_checked<Bank>("bank", /*version=*/1, argc, argv);
}
