/// The leader's table of the replicas that send heartbeats (order/heartbeat.h). The table is not replicated,
/// so a new leader begins with an empty one.
/// threads: the member's thread.
/// bounds: kMax replicas. The limit on sessions does not apply, because a replica needs no session to
/// register.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/time.h"
#include "sequencer/order/heartbeat.h"

namespace fulmar::sequencer {

/// How long a replica needs to reach an index that the application's quickest one has handled.
struct ReplicaLag {
    std::uint64_t target = 0;  ///< such an index, or 0 if it is not behind
    Instant target_at{};
    Duration time{};  ///< what the last target has taken, or this one so far if that is longer
    Instant long_since = Instant::never();
};

struct RegisteredReplica {
    /// A replica counts as running for this long after its last heartbeat.
    static constexpr Duration kSilenceMax = seconds(2);

    ReplicaHeartbeat said;  ///< the replica's last heartbeat, with `application` filled in
    Instant heard;
    Instant moved_at;             ///< when `needs_from` last changed
    Instant taking_since;         ///< when `is_taking` last became true
    std::int64_t joined_at = -1;  ///< the log's end when this leader got the replica's first heartbeat
    bool is_new = true;  ///< The log has not recorded the replica's version since that first heartbeat.

    // The fields below are used by SnapshotAsks.
    bool is_wanted = false;      ///< An operator waits for this replica's snapshot.
    std::uint64_t last_ask = 0;  ///< the number of the replica's last ask that has ended
    std::string last_failure{};  ///< why that ask has failed, or empty
    std::uint32_t failures = 0;  ///< consecutive failed asks
    Instant spared_until{};      ///< The replica is not asked for a snapshot before this time.
    /// The log's end after the last ask, if the replica's take_snapshot seemed to be a stub.
    std::optional<std::int64_t> stub_at{};

    // These two are used by replica_pace.h.
    ReplicaLag lag{};
    bool is_asked_quick = false;  ///< The last answer has asked it for a quick-start snapshot.

    /// Whether a snapshot may keep the replica from handling messages just now.
    [[nodiscard]] bool is_pausing() const {
        return is_asked_quick || said.is_taking ||
               (said.restart && said.restart->quick == QuickSnapshots::kTaking);
    }
    [[nodiscard]] bool is_present(Instant now) const { return now - heard <= kSilenceMax; }
    /// Whether the replica can take valid snapshots: it is running and live, has not diverged, and uses
    /// snapshots.
    [[nodiscard]] bool is_sound(Instant now) const {
        return is_present(now) && said.is_live && said.diverged_at == 0 && !said.from_start;
    }
};

class RegisteredReplicas {
  public:
    static constexpr std::size_t kMax = 4096;
    /// A silent replica is forgotten after this time.
    static constexpr Duration kMemory = seconds(15);

    /// Records a heartbeat, and returns the replica's entry. Returns null if the replica is new and the table
    /// is full.
    RegisteredReplica* take(const ReplicaHeartbeat& heartbeat, Instant now);
    void forget_silent(Instant now);
    void clear() { all_.clear(); }

    /// The replicas of one application. The span is valid until the next change.
    [[nodiscard]] std::span<RegisteredReplica> of(ApplicationId application);
    [[nodiscard]] std::span<const RegisteredReplica> of(ApplicationId application) const;
    /// These two functions return null if there is no such replica. Among replicas with the same name, the
    /// one with the latest heartbeat is returned.
    [[nodiscard]] RegisteredReplica* find(ApplicationId application, std::uint64_t instance);
    [[nodiscard]] const RegisteredReplica* find(ApplicationId application, std::string_view replica) const;

  private:
    std::vector<RegisteredReplica> all_;  // sorted by application
};

}  // namespace fulmar::sequencer
