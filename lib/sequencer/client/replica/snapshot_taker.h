/// Takes the snapshots of a follower's replicas, one at a time. Where a snapshot goes depends on its purpose:
///
///     for a hand-over            to the members; this kind is taken first
///     at the leader's request    to the members, and to the follower's folder
///     at `snapshot_interval`     to the follower's folder
///     for a quick start          to the follower's folder, when the leader asks for that
///     for a canary               nowhere; it is only checked
///
/// If the follower has a SnapshotChecker, a snapshot is kept only after it has passed that check.
/// threads: the follower's thread.
/// errors: a failed snapshot is reported and counted, and the replica continues.
#pragma once

#include <span>
#include <vector>

#include "sequencer/application/host_snapshot.h"
#include "sequencer/client/process_counters.h"
#include "sequencer/client/replica/replica_snapshots.h"
#include "sequencer/client/replica/replica_switches.h"
#include "sequencer/client/trace.h"

namespace fulmar::sequencer {

class SnapshotTaker {
  public:
    struct Subject {
        Replica& replica;
        const Registration& registration;
        ReplicaSnapshots& snapshots;
        ReplicaSwitches& switches;
    };

    SnapshotTaker(FollowerServices& shared, ProcessCounters& counters)
        : shared_(shared), counters_(counters) {}
    /// Adds a replica. Call this before any other function. The subject's parts must outlive the taker.
    void add(const Subject& subject) { subjects_.push_back(subject); }

    /// Stores the snapshot that a starting replica has fetched. poll_store() completes that.
    void store_fetched(const Replica& of, std::shared_ptr<SnapshotFile> file, const Place& place);
    void poll_store();
    /// Starts the first snapshot interval. Call this before poll().
    void schedule(Instant now);
    /// `trace` is the history, term and position that the host has reached. Returns the work done.
    int poll(Instant now, const Trace& trace);
    /// Takes a last snapshot of each replica, and blocks until they are stored or have failed.
    void finish(const Trace& trace);

    /// No message may be applied while is_taking() or owes_hand_over() is true.
    [[nodiscard]] bool is_taking() const { return taking_.has_value(); }
    /// Whether a replica owes a hand-over's snapshot, or must hear from the leader before it reads on.
    [[nodiscard]] bool owes_hand_over() const;
    [[nodiscard]] bool is_storing() const { return storing_.has_value(); }
    [[nodiscard]] bool is_uploading() const;

  private:
    enum class Purpose : std::uint8_t { kFolder, kQuickStart, kAsk, kHandOver, kRehearsal };
    struct Taking {
        const Subject* of;
        Purpose purpose;
        HostSnapshot snapshot;
        std::shared_ptr<SnapshotFile> file{};
        bool has_voted = false;
        Instant begun_at{};
    };
    struct Checking {
        const Subject* of;
        Purpose purpose;
        Place place;
        std::shared_ptr<SnapshotFile> file;
        std::unique_ptr<SnapshotChecker::Check> check{};
    };
    struct Storing {
        const Subject* of;
        Place place;
    };

    int poll_uploads(const Subject& subject, Instant now);
    void begin_hand_over(const Subject& subject, const Trace& trace);
    void begin_due(const Trace& trace);
    [[nodiscard]] HostSnapshot snapshot_of(const Subject& subject, const Trace& trace);
    void begin(Taking taking);
    /// Whether the replica uploads no snapshots, and only reports its state's hash as its vote in a
    /// hand-over.
    [[nodiscard]] bool only_votes(const Taking& taking) const;
    void step();
    void end_pause(const Taking& taking);
    void on_taken(const Taking& taken);
    void poll_checks();
    void on_passed(const Checking& checked);
    void on_rejected(const Checking& checked, const Error& why);
    /// Abandons all checks except those of hand-overs, for which gateways wait.
    void drop_checks();
    /// Whether the snapshot that the leader has asked of this replica has passed its check, and is being
    /// uploaded.
    [[nodiscard]] bool sends_asked(const Subject& subject) const;
    void abandon(const Taking& taking, const Error& why);
    void store(const Subject& subject, std::shared_ptr<SnapshotFile> file, const Place& place);
    void on_failed(const Subject& subject, std::int64_t position, const Error& why);

    FollowerServices& shared_;
    ProcessCounters& counters_;
    std::vector<Subject> subjects_;
    std::optional<Taking> taking_;
    std::vector<Checking> checking_;  ///< at most one check, or one for each open hand-over
    std::optional<Storing> storing_;
    Instant due_at_{};
    std::int64_t failures_ = 0;  ///< failed snapshots since the last successful one
};

}  // namespace fulmar::sequencer
