/// Takes the snapshots of a follower's replicas, one at a time, and stores them in its folder.
///
/// A hand-over's snapshot goes first, and only to the members. The members also get those that the leader has
/// asked for. The folder gets these too, and one at each interval. If the follower has a checker, neither
/// gets a snapshot that has not passed its check. A canary's snapshots are only checked.
/// threads: the follower's.  errors: a failed snapshot is reported and counted, and the replica continues.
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
    /// Call it before anything else. The subject's parts outlive the taker.
    void add(const Subject& subject) { subjects_.push_back(subject); }

    /// Stores the snapshot that a starting replica has fetched. poll_store() completes that.
    void store_fetched(const Replica& of, std::shared_ptr<SnapshotFile> file, const Place& place);
    void poll_store();
    /// Begins the first interval. Call it before poll().
    void schedule(Instant now);
    /// `trace` names the log that the host has applied. Returns the work done.
    int poll(Instant now, const Trace& trace);
    /// Takes a last snapshot of each replica, and blocks until they are stored or have failed.
    void finish(const Trace& trace);

    /// No message may be applied while one of these two holds.
    [[nodiscard]] bool is_taking() const { return taking_.has_value(); }
    [[nodiscard]] bool owes_hand_over() const;  ///< or has loaded a snapshot that is not listed yet
    [[nodiscard]] bool is_storing() const { return storing_.has_value(); }
    [[nodiscard]] bool is_uploading() const;

  private:
    enum class Purpose : std::uint8_t { kFolder, kAsk, kHandOver, kRehearsal };
    using Subjects = std::span<const Subject>;  ///< one application, or all in format version 1
    struct Taking {
        Subjects of;
        Purpose purpose;
        HostSnapshot snapshot;
        std::shared_ptr<SnapshotFile> file{};
        bool has_voted = false;
    };
    struct Checking {
        Subjects of;
        Purpose purpose;
        Place place;
        std::shared_ptr<SnapshotFile> file;
        std::unique_ptr<SnapshotChecker::Check> check{};
    };
    struct Storing {
        Subjects of;
        Place place;
    };

    int poll_uploads(const Subject& subject, Instant now);
    void begin_hand_over(const Subject& subject, const Trace& trace);
    void begin_due(const Trace& trace);
    [[nodiscard]] HostSnapshot snapshot_of(const Subject& subject, const Trace& trace);
    void begin(Taking taking);
    /// A replica that sends no snapshots still tells its state's hash in a hand-over.
    [[nodiscard]] bool only_votes(const Taking& taking) const;
    void step();
    void on_taken(const Taking& taken);
    void poll_checks();
    void on_passed(const Checking& checked);
    void on_rejected(const Checking& checked, const Error& why);
    /// Abandons the checks for which no gateway waits.
    void drop_checks();
    /// Whether a snapshot that was asked of it has passed its check, and is on its way.
    [[nodiscard]] bool sends_asked(const Subject& subject) const;
    void abandon(const Taking& taking, const Error& why);
    void store(Subjects of, std::shared_ptr<SnapshotFile> file, const Place& place);
    void on_failed(Subjects of, std::int64_t position, const Error& why);

    FollowerServices& shared_;
    ProcessCounters& counters_;
    std::vector<Subject> subjects_;
    std::optional<Taking> taking_;
    std::vector<Checking> checking_;  ///< one, or one for each open hand-over
    std::optional<Storing> storing_;
    Instant due_at_{};
    std::int64_t failures_ = 0;  ///< since the last snapshot has succeeded
};

}  // namespace fulmar::sequencer
