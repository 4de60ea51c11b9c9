/// A sequencer in memory, on virtual time, for an application's own tests. Replicas lag, crash and restart
/// from snapshots, and must still all compute the same.
///
///     fulmar::SequencerBench bench(seed);
///     bench.group("engine", [] { return std::make_unique<Engine>(); }, {.replicas = 3});
///     const auto outcome = bench.run(random_orders, 100'000);
///     CHECK_MESSAGE(outcome.is_equal, outcome.text);
///
/// If an application reads a clock, iterates a hash table or leaves a field out of its snapshot, its replicas
/// diverge within a few seeds. `text` then says at which index, and what each replica computed. An exception
/// from an application or its factory ends the run too, and `text` names it. A replica gets on_live() when it
/// has read all messages that were in the order when it started.
/// The same seed and inputs give the same run.
/// threads: single-threaded.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/application.h"

namespace fulmar {

/// Tests that an application is deterministic, as fulmar/sequencer_bench.h describes.
class SequencerBench {
  public:
    /// How group() runs an application.
    struct GroupOptions {
        int replicas = 2;           ///< the number of copies that are compared
        std::uint32_t version = 1;  ///< the build's version
    };
    /// How upgrade() runs the second build.
    struct UpgradeOptions {
        std::uint32_t version = 2;  ///< the second build's version
        bool goes_back = true;      ///< If false, the run does not switch back to the first version.
    };
    /// The result of a run.
    struct Outcome {
        bool is_equal = true;         ///< whether all replicas have computed the same
        std::string text;             ///< where and how replicas differ; empty if they agree
        std::uint64_t index = 0;      ///< the last index of the order
        std::uint64_t outputs = 0;    ///< the number of messages that applications wrote into the order
        std::uint64_t crashes = 0;    ///< the crashes of replicas that the bench has simulated
        std::uint64_t snapshots = 0;  ///< the snapshots that replicas have taken
        std::uint64_t switches = 0;   ///< the switches between versions
    };
    /// Creates an instance of the application with an empty state.
    using Factory = std::function<std::unique_ptr<Application>()>;
    /// Returns the next input, which may be any bytes. `number` counts 1, 2, 3 ...
    using Input = std::function<std::vector<std::byte>(std::uint64_t number)>;
    /// A callback that receives each message of the order once.
    using Watch = std::function<void(const Sequenced&)>;

    /// Creates a bench. The seed decides when replicas lag and crash.
    explicit SequencerBench(std::uint64_t seed);
    ~SequencerBench();
    SequencerBench(const SequencerBench&) = delete;
    SequencerBench& operator=(const SequencerBench&) = delete;

    /// Adds an application. Call this before run().
    void group(std::string_view name, Factory factory, GroupOptions options);
    /// Tests an upgrade: gives an application a second build with a higher version. run() switches to it, and
    /// back unless `goes_back` is false. A build that acts as only one version is switched by a hand-over.
    void upgrade(std::string_view name, Factory factory, UpgradeOptions options);
    /// Sets a callback for the messages of the order.
    void watch(Watch watch);
    /// Runs the test: a gateway writes `inputs` messages into the order, while replicas crash and restart.
    /// Then all replicas catch up. Now and then the gateway disconnects and reopens, which applications see
    /// in on_source().
    Outcome run(const Input& input, std::uint64_t inputs);
    /// Fires pending timers after run(), by advancing the time from one deadline to the next. `deadlines` is
    /// the most steps to take. If the next deadline is more than a year away, the call returns early.
    Outcome run_timers(int deadlines);

  private:
    class Core;
    std::unique_ptr<Core> core_;
};

}  // namespace fulmar
