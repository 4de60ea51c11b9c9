// The C library's bench: one run of a SequencerBench, with digests by which processes compare their runs.
#include <cstddef>
#include <optional>

#include "base/digest.h"
#include "drivers/bindings/c/application.h"
#include "drivers/bindings/c/batch.h"
#include "drivers/bindings/c/errors.h"
#include "fulmar/sequencer_bench.h"

namespace fulmar::c {
namespace {

constexpr std::uint32_t kBenchReplicas = 3;
constexpr std::uint32_t kBenchReplicasMax = 64;
constexpr int kBenchDeadlines = 4;

struct BenchResult {
    fulmar_bench_outcome outcome{.size = sizeof outcome};
    std::string difference;
};

std::span<const fulmar_bytes> inputs_of(const fulmar_bench& run) {
    const std::span inputs(
        run.input_count == 0 ? nullptr : &required(run.inputs, "the array of inputs"), run.input_count);
    for (const fulmar_bytes& input : inputs) {
        if (bytes_at(input.data, input.length).size() > Turn::kDefaultMaxLength) {
            raise(FULMAR_TOO_LONG, "an input has " + std::to_string(input.length) +
                                       " bytes, and the log takes " +
                                       std::to_string(Turn::kDefaultMaxLength) + ": send it in parts");
        }
    }
    return inputs;
}

BenchResult run_bench(const fulmar_bench& run) {
    const Factory factory(run.factory);
    const auto upgrade = run.upgrade != nullptr ? std::optional<Factory>(run.upgrade) : std::nullopt;
    if (upgrade && upgrade->table.version <= factory.table.version) {
        raise(FULMAR_INVALID, "the upgrade's version is not higher than the application's: raise it");
    }
    if (run.replicas > kBenchReplicasMax) {
        raise(FULMAR_INVALID, "a bench has at most 64 replicas: ask for fewer");
    }
    const std::span<const fulmar_bytes> inputs = inputs_of(run);

    BenchResult found;
    fulmar_bench_outcome& outcome = found.outcome;
    std::string trace;
    Observer observer{[&](std::string_view lines) { trace = trace.empty() ? lines : trace; },
        [&](std::span<const std::byte> bytes) {
            outcome.state_digest = base::digest(bytes, outcome.state_digest);
        }};
    observer.is_strict = true;
    const auto maker = [&observer](const Factory& of) {
        return [&of, &observer] { return std::make_unique<TableApplication>(of, observer); };
    };
    SequencerBench bench(run.seed);
    bench.group(factory.name, maker(factory),
        {static_cast<int>(run.replicas == 0 ? kBenchReplicas : run.replicas), factory.table.version});
    if (upgrade) {
        bench.upgrade(factory.name, maker(*upgrade), {upgrade->table.version, run.stays_upgraded == 0});
    }
    bench.watch([&](const Sequenced& message) {
        outcome.order_digest = base::digest(
            message.bytes, base::digest(message.cause, base::digest(message.to, outcome.order_digest)));
        const fulmar_message shown = to_c(message, message.is_refused ? FULMAR_REFUSED : FULMAR_MESSAGE);
        if (const fulmar_status status = run.watch != nullptr ? run.watch(run.context, &shown) : FULMAR_OK;
            status != FULMAR_OK) {
            raise(status, text_of(status));
        }
    });
    const auto input = [inputs](std::uint64_t number) {
        const auto bytes = bytes_at(inputs[number - 1].data, inputs[number - 1].length);
        return std::vector(bytes.begin(), bytes.end());
    };
    // Replicas restart after each part, so that even a few inputs meet a state that was loaded.
    const std::size_t first_part = inputs.size() / 2;
    (void)bench.run(input, first_part);
    (void)bench.run(input, inputs.size() - first_part);
    const SequencerBench::Outcome ran = bench.run_timers(kBenchDeadlines);
    if (observer.abandoned != FULMAR_OK) {
        raise(observer.abandoned,
            "a callback has run out of memory or was interrupted, which has ended the bench");
    }
    found.difference = ran.is_equal ? "" : ran.text + trace;
    outcome.outputs = ran.outputs;
    outcome.crashes = ran.crashes;
    outcome.snapshots = ran.snapshots;
    outcome.switches = ran.switches;
    return found;
}

}  // namespace
}  // namespace fulmar::c

using namespace fulmar::c;

fulmar_status fulmar_bench_run(const fulmar_bench* bench, const fulmar_bench_outcome** outcome) {
    return guarded([&] {
        auto& shown = result(outcome);
        thread_local BenchResult last;
        last = run_bench(copy_of(bench, offsetof(fulmar_bench, seed), "the bench"));
        last.outcome.difference = last.difference.empty() ? nullptr : last.difference.c_str();
        shown = &last.outcome;
    });
}
