// The simulator's profile `raft` in lockstep with the model. check.py builds and runs it.
//
//     lockstep FIRST_SEED COUNT    every seed must pass
//     lockstep plants              the lockstep must object to each planted bug; the simulator's own checks
//     do not count
#include <cinttypes>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

#include "tests/proof/lockstep/lockstep.h"
#include "tests/sim/plants.h"
#include "tests/sim/raft_world.h"

namespace {

using namespace fulmar;

constexpr std::uint64_t kSeedsForPlant = 500;

struct Outcome {
    std::uint64_t inputs = 0;
    std::string objection;  // of the lockstep
    std::string failure;    // by the simulator's own checks
};

Outcome run(std::uint64_t seed) {
    proof::Lockstep lockstep;
    Outcome outcome;
    try {
        outcome.failure = sim::run_raft_world(seed, lockstep).failure;
        lockstep.check_invariants();
    } catch (const proof::Objection& objection) {
        outcome.objection = lockstep.place() + ": " + objection.what;
    }
    outcome.inputs = lockstep.inputs();
    return outcome;
}

int run_seeds(std::uint64_t first, std::uint64_t count) {
    std::uint64_t inputs = 0;
    for (std::uint64_t seed = first; seed < first + count; ++seed) {
        const Outcome outcome = run(seed);
        if (const std::string what = outcome.objection + outcome.failure; !what.empty()) {
            std::printf("seed %" PRIu64 ", %s\n", seed, what.c_str());
            return 1;
        }
        inputs += outcome.inputs;
    }
    std::printf("seeds %" PRIu64 " to %" PRIu64 ": %" PRIu64 " inputs\n", first, first + count - 1, inputs);
    return 0;
}

int run_plants() {
    int status = 0;
    for (const sim::PlantRow& row : sim::plants("raft")) {
        base::planted_bug = row.plant;
        Outcome outcome;
        std::uint64_t seed = 0;
        while (outcome.objection.empty() && seed < kSeedsForPlant) {
            outcome = run(++seed);
        }
        const bool is_found = !outcome.objection.empty();
        std::printf("%s: seed %" PRIu64 ", %s\n", std::string(row.name).c_str(), seed,
            is_found ? outcome.objection.c_str() : "NOT FOUND");
        status = is_found ? status : 1;
    }
    return status;
}

}  // namespace

int main(int argc, char** argv) {
    if (argc == 2 && std::string_view(argv[1]) == "plants") {
        return run_plants();
    }
    if (argc == 3 && std::atoll(argv[1]) > 0 && std::atoll(argv[2]) > 0) {
        return run_seeds(std::strtoull(argv[1], nullptr, 10), std::strtoull(argv[2], nullptr, 10));
    }
    std::fprintf(stderr, "usage: lockstep FIRST_SEED COUNT, or lockstep plants\n");
    return 2;
}
