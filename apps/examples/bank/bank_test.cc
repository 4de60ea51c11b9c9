// Runs three replicas in memory. They lag, crash and restart from snapshots, differently with each seed, and
// must all compute the same.
#include "bank.h"

#include <fulmar/sequencer_bench.h>
#include <iostream>

int main() {
    const auto request = [](std::uint64_t number) {
        const std::string text = "account" + std::to_string(number % 7) + (number % 3 == 0 ? " -50" : " 30");
        const auto bytes = std::as_bytes(std::span(text));
        return std::vector(bytes.begin(), bytes.end());
    };
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        fulmar::SequencerBench bench(seed);
        bench.group("bank", [] { return std::make_unique<Bank>(); }, {.replicas = 3});
        if (const auto outcome = bench.run(request, 500); !outcome.is_equal) {
            std::cerr << "seed " << seed << ": " << outcome.text << '\n';
            return 1;
        }
    }
    std::cout << "all replicas computed the same\n";
}
