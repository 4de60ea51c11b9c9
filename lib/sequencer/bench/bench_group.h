/// The replicas of one application in a SequencerBench: their lives, their snapshots, and whether they agree.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/prng.h"
#include "fulmar/sequencer_bench.h"
#include "sequencer/application/application_host.h"
#include "sequencer/bench/bench_log.h"

namespace fulmar::sequencer {

class BenchGroup {
  public:
    BenchGroup(std::string_view name, SequencerBench::Factory factory,
        const SequencerBench::GroupOptions& options, std::uint64_t seed);

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] std::size_t size() const { return processes_.size(); }
    [[nodiscard]] bool is_up(std::size_t replica) const { return processes_[replica].host != nullptr; }
    /// Of one that is up.
    [[nodiscard]] const Replica& replica(std::size_t replica) const {
        return *processes_[replica].host->replicas().front();
    }
    /// Stands for this replica's present life in the log.
    [[nodiscard]] int author(std::size_t replica) const { return processes_[replica].life; }

    /// It begins with a snapshot that the group has, or with the log.
    void start(std::size_t replica);
    void crash(std::size_t replica);
    /// Tells it up to `entries_max` more entries.
    void read(std::size_t replica, const BenchLog& log, std::size_t entries_max);
    /// It has read everything: compares its state and its snapshot with those of others.
    void finish(std::size_t replica, const BenchLog& log);
    /// How many messages the replica with the fewest has that are not in the order.
    [[nodiscard]] std::uint64_t waiting() const;

    /// What is wrong, in words; empty: nothing was found.
    [[nodiscard]] const std::string& finding() const { return finding_; }
    [[nodiscard]] std::uint64_t crashes() const { return crashes_; }
    [[nodiscard]] std::uint64_t snapshots() const { return taken_; }

  private:
    struct Process {
        std::unique_ptr<Application> application;
        std::unique_ptr<ApplicationHost> host;
        std::size_t read = 0;           // entries of the log
        int life = 0;                   // in lives_, from 1 on
        std::uint64_t equal_index = 0;  // behind which it was equal to another
    };
    struct Snapshot {
        std::size_t read = 0;
        std::uint64_t index = 0;
        std::vector<std::byte> file;
        int life = 0;
    };
    struct Computed {
        int life = 0;
        std::optional<Output> output{};  // nothing: it has none
    };
    struct State {
        std::uint64_t hash = 0;
        int life = 0;
    };

    /// With others that have read as much.
    void compare_state(Process& process);
    void take_snapshot(Process& process, const BenchLog& log);
    void check(const Process& process, const BenchLog& log);
    /// Both have computed a message with this number.
    void report(const Computed& one, const Computed& other, std::uint64_t number, const BenchLog& log);
    /// Both were taken behind one index, and differ.
    void report_snapshots(const Snapshot& one, const Snapshot& other, const BenchLog& log);
    /// "replica 2, which came back from its snapshot behind index 700"
    [[nodiscard]] const std::string& who(int life) const {
        return lives_[static_cast<std::size_t>(life) - 1];
    }
    void find(const std::string& what);

    const std::string name_;
    const SequencerBench::Factory factory_;
    const std::uint32_t version_;
    base::Prng random_;
    std::vector<Process> processes_;
    std::vector<std::string> lives_;
    std::deque<Snapshot> snapshots_;       // the latest
    std::map<std::size_t, State> states_;  // by how many entries were read
    std::uint64_t crashes_ = 0;
    std::uint64_t taken_ = 0;
    std::string finding_;
};

}  // namespace fulmar::sequencer
