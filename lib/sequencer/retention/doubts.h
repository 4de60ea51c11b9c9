/// Tracks doubts (lib/decisions/0122). When a replica differs from the others, its recent snapshots may hold
/// a wrong state, so they are doubted. Doubts are not logged, and replicas repeat them to the next leader.
/// threads: the member's thread.
/// bounds: kDoubtsMax doubts for each application, and kSendersMax remembered uploads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "health/trouble.h"
#include "sequencer/retention/retention_inputs.h"

namespace fulmar::sequencer {

class Doubts {
  public:
    /// Records that this leader has accepted `snapshot` from `replica`.
    void on_sent(const KeptSnapshot& snapshot, const ReplicaHeartbeat& replica);
    /// Adds the doubts that follow from the replicas' heartbeats, and forgets those that have ended. This
    /// invalidates `inputs.doubts`.
    void review(const RetentionInputs& inputs, const ClaimedApplication& application);
    void clear();

    [[nodiscard]] std::span<const KnownDoubt> all() const { return doubts_; }

  private:
    static constexpr std::size_t kSendersMax = 1024;

    struct Sender {
        KeptSnapshot snapshot;
        std::uint64_t instance = 0;
        std::string replica;
    };

    /// Returns the snapshots that the replica has taken since its state last agreed with another's.
    [[nodiscard]] std::vector<Doubt> unagreed(const RetentionInputs& inputs,
        const ClaimedApplication& application, const ReplicaHeartbeat& replica) const;
    void add(const RetentionInputs& inputs, const ClaimedApplication& application, const Doubt& doubt);

    std::vector<Sender> senders_;
    std::vector<KnownDoubt> doubts_;  ///< the oldest first
};

/// Whether the snapshot must be withdrawn: it is doubted, and the application has another start. No replica
/// may load it then.
[[nodiscard]] bool is_to_withdraw(
    const RetentionInputs& inputs, const ClaimedApplication& application, const KeptSnapshot& snapshot);
/// Returns the snapshot that a starting replica of this version would load, if that snapshot is doubted.
[[nodiscard]] std::optional<KeptSnapshot> doubted_start(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::uint32_t version);

/// Returns the snapshots that a starting replica should skip, so that it recomputes their state and thereby
/// checks them. These are the snapshots that a running replica has taken since it last agreed with another,
/// provided that an earlier start is left.
[[nodiscard]] std::vector<KeptSnapshot> uncompared_starts(
    const RetentionInputs& inputs, const ClaimedApplication& application, const ReplicaHeartbeat& starting);

/// Returns the writers that agree with the order, if they are outvoted: more writers have all computed the
/// same different result.
[[nodiscard]] std::vector<const RegisteredReplica*> outvoted_writers(
    const RetentionInputs& inputs, const ClaimedApplication& application);
/// Names the running replicas whose state may be wrong, because a hand-over's vote was a tie.
[[nodiscard]] std::string tied_replicas(const RetentionInputs& inputs, const ClaimedApplication& application);
/// Returns the trouble of an application that is held for a dispute, if writers are outvoted or its start is
/// doubted. Otherwise the usual remedy applies, and the result is empty.
[[nodiscard]] std::optional<health::Trouble> explain_hold(
    const RetentionInputs& inputs, const ClaimedApplication& application);

}  // namespace fulmar::sequencer
