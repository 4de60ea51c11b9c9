/// Runs the replicas of one application in a SequencerBench. It restarts them from snapshots, switches their
/// version, and records the first difference between their outputs, states or snapshots.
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
        const SequencerBench::GroupOptions& options, std::uint64_t seed, ApplicationId id);

    /// Adds a second build with a higher version, to which the group will switch.
    void upgrade(SequencerBench::Factory factory, const SequencerBench::UpgradeOptions& options);
    /// Switches to the other build's version if the log has reached the randomly chosen point for that.
    void draw_switch(BenchLog& log);
    [[nodiscard]] bool can_switch() const {
        return builds_.size() > 1 && finding_.empty() && (switches_ == 0 || goes_back_);
    }
    /// Makes the next draw_switch() switch, provided that the first replica is up.
    void hurry_switch() { switch_at_ = 0; }
    [[nodiscard]] std::uint64_t switches() const { return switches_; }

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] std::size_t size() const { return processes_.size(); }
    [[nodiscard]] bool is_up(std::size_t replica) const { return processes_[replica].host != nullptr; }
    /// The replica must be up.
    [[nodiscard]] const Replica& replica(std::size_t replica) const {
        return *processes_[replica].host->replicas().front();
    }
    /// The number of this replica's current run, which the log keeps as BenchLog::Entry::author.
    [[nodiscard]] int author(std::size_t replica) const { return processes_[replica].incarnation; }

    /// Starts the replica from one of the group's snapshots, or from the beginning of the log. It stays down
    /// if the factory fails, and finding() then says so.
    void start(std::size_t replica, const BenchLog& log);
    void crash(std::size_t replica);
    /// Applies up to `entries_max` more entries to the replica.
    void read(std::size_t replica, const BenchLog& log, std::size_t entries_max);
    /// Compares the replica's state and snapshot with those of the others, after it has read the whole log.
    /// If it has a running hash, it then restarts from that snapshot.
    void finish(std::size_t replica, const BenchLog& log);
    /// The number of messages in the shortest outbox among the replicas that are up.
    [[nodiscard]] std::uint64_t waiting() const;

    /// A description of the first problem that was found. It is empty if there was none.
    [[nodiscard]] const std::string& finding() const { return finding_; }
    [[nodiscard]] std::uint64_t crashes() const { return crashes_; }
    [[nodiscard]] std::uint64_t snapshots() const { return snapshots_taken_; }

  private:
    struct Build {
        SequencerBench::Factory factory;
        VersionRange versions;
    };
    /// The results of state_hash() and running_hash() after an index.
    struct Hashes {
        std::uint64_t index = 0;
        std::uint32_t version = 0;
        std::uint64_t full = 0;
        std::optional<std::uint64_t> running{};
    };
    struct Process {
        std::unique_ptr<Application> application;
        std::unique_ptr<ApplicationHost> host;
        std::size_t read = 0;           // the number of log entries applied
        std::size_t live_at = 0;        // the number of log entries when it started
        int incarnation = 0;            // the number of this run, from 1 on
        std::uint64_t equal_index = 0;  // the last index at which its state matched another's
        Hashes hashes;                  // at its last comparison
    };
    struct Snapshot {
        std::size_t read = 0;
        std::uint64_t index = 0;
        std::vector<std::byte> file;
        int incarnation = 0;
        std::int64_t position = 0;
    };
    /// What one run of a replica has computed for a sequence number.
    struct Computed {
        int incarnation = 0;
        std::optional<Output> output{};  // empty: it computed no such message
    };
    struct State {
        std::uint64_t hash = 0;
        int incarnation = 0;
        std::optional<std::uint64_t> running{};
    };

    /// Returns null if the factory fails, and records that as the finding.
    [[nodiscard]] std::unique_ptr<Application> make_application(const Build& build);
    /// Starts a process as this version, from the snapshot or else empty. It stays down if the factory fails.
    void launch(std::size_t replica, const Build& build, std::uint32_t version, const Snapshot* from,
        const BenchLog& log);
    /// Chooses at random among the builds that can act as this version.
    [[nodiscard]] const Build& build_for(std::uint32_t version);
    [[nodiscard]] std::uint32_t version_at(std::int64_t position) const {
        return rules_.version_at(position).value_or(builds_.front().versions.newest);
    }
    void switch_in_place(std::uint32_t to, BenchLog& log);
    void hand_over(std::uint32_t to, BenchLog& log);
    /// Lets the first replica read the whole log, and returns its snapshot.
    [[nodiscard]] std::optional<Snapshot> snapshot_at_end(const BenchLog& log);
    /// Returns nothing if the snapshot fails, and records that as the finding.
    [[nodiscard]] std::optional<Snapshot> write_snapshot(Process& process);
    /// Compares the state with that of the first replica that read the same number of entries.
    void compare_state(Process& process);
    /// Checks the new running hash against the process's last one, and against that of an equal state.
    void check_running(const Process& process, const Hashes& hashes, const State& other);
    void take_snapshot(Process& process, const BenchLog& log);
    void check(const Process& process, const BenchLog& log);
    /// Reports that two replicas computed different messages for this sequence number.
    void report(const Computed& one, const Computed& other, std::uint64_t number, const BenchLog& log);
    /// Reports that two snapshots of the same index differ.
    void report_snapshots(const Snapshot& one, const Snapshot& other, const BenchLog& log);
    /// For example "replica 2, which restarted from the snapshot at index 700".
    [[nodiscard]] const std::string& label(int incarnation) const {
        return incarnations_[static_cast<std::size_t>(incarnation) - 1];
    }
    /// Records a difference between replicas, and adds advice on its usual causes.
    void record_finding(const std::string& what);
    void record_failure(const std::string& what);

    const std::string name_;
    const ApplicationId id_;
    std::vector<Build> builds_;
    Rules rules_;
    std::optional<Snapshot> since_switch_;  // Every build of the active version can start from it.
    bool goes_back_ = false;
    std::size_t switch_at_ = 0;  // the next switch is due when the log has so many entries
    std::uint64_t switches_ = 0;
    base::Prng random_;
    std::vector<Process> processes_;
    std::vector<std::string> incarnations_;  // the label() of each run
    std::deque<Snapshot> snapshots_;         // the newest ones
    std::map<std::size_t, State> states_;    // by how many entries were read
    std::uint64_t crashes_ = 0;
    std::uint64_t snapshots_taken_ = 0;
    std::string finding_;
};

}  // namespace fulmar::sequencer
