/// The replicas that send heartbeats (order/heartbeat.h). They are not in the log, so a new leader begins
/// with none.
/// threads: the member's.  bounds: kMax, because a replica needs no session to register.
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

struct RegisteredReplica {
    /// A replica counts as running for this long after its last heartbeat.
    static constexpr Duration kSilenceMax = seconds(2);

    ReplicaHeartbeat said;  ///< its last heartbeat; `application` is set
    Instant heard;
    Instant moved_at;             ///< when `needs_from` last changed
    Instant taking_since;         ///< when `is_taking` last became true
    std::int64_t joined_at = -1;  ///< the log's end when this leader first heard it
    bool is_new = true;           ///< The log has not recorded its version since this leader first heard it.

    // These are for SnapshotAsks.
    bool is_wanted = false;                 ///< An operator waits for its snapshot.
    std::uint64_t last_ask = 0;             ///< the number of its last ask that has ended
    std::string last_failure{};             ///< why that one has failed
    std::uint32_t failures = 0;             ///< in a row
    Instant spared_until{};                 ///< It is not asked before this time.
    std::optional<std::int64_t> stub_at{};  ///< the log's end after its last ask, if it seemed to be a stub

    [[nodiscard]] bool is_present(Instant now) const { return now - heard <= kSilenceMax; }
    /// Whether it has a right state from which it can take snapshots.
    [[nodiscard]] bool is_sound(Instant now) const {
        return is_present(now) && said.is_live && said.diverged_at == 0 && !said.from_start;
    }
};

class RegisteredReplicas {
  public:
    static constexpr std::size_t kMax = 4096;
    /// A silent replica is forgotten after this time.
    static constexpr Duration kMemory = seconds(15);

    /// Returns null if there is no room for another one.
    RegisteredReplica* take(const ReplicaHeartbeat& heartbeat, Instant now);
    void forget_silent(Instant now);
    void clear() { all_.clear(); }

    /// The replicas of one application. The span is valid until the next change.
    [[nodiscard]] std::span<RegisteredReplica> of(ApplicationId application);
    [[nodiscard]] std::span<const RegisteredReplica> of(ApplicationId application) const;
    /// These two return null if there is none. Of namesakes, the one that was heard last counts.
    [[nodiscard]] RegisteredReplica* find(ApplicationId application, std::uint64_t instance);
    [[nodiscard]] const RegisteredReplica* find(ApplicationId application, std::string_view replica) const;

  private:
    std::vector<RegisteredReplica> all_;  // sorted by application
};

}  // namespace fulmar::sequencer
