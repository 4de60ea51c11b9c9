/// Finds the snapshots that may have a wrong state, because their replica has differed from others since
/// (lib/decisions/0122). The log does not have the doubts. Replicas repeat them to the next leader.
/// threads: the member's.  bounds: kDoubtsMax for each application, and kSendersMax.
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
    /// This leader has accepted the snapshot from this replica.
    void on_sent(const KeptSnapshot& snapshot, const ReplicaHeartbeat& replica);
    /// Adds the doubts that follow from what replicas say, and forgets those that have ended.
    /// `inputs.doubts` is invalid afterwards.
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

/// Whether the snapshot is doubted, and the application has another start. No replica may begin with it then.
[[nodiscard]] bool is_to_withdraw(
    const RetentionInputs& inputs, const ClaimedApplication& application, const KeptSnapshot& snapshot);
/// Returns the snapshot with which a replica of this version would begin, if that one is doubted.
[[nodiscard]] std::optional<KeptSnapshot> doubted_start(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::uint32_t version);

/// Returns the snapshots that a starting replica passes over, so that it computes their state by itself. A
/// running replica has taken them since its last agreement with another, and an earlier start is left.
[[nodiscard]] std::vector<KeptSnapshot> uncompared_starts(
    const RetentionInputs& inputs, const ClaimedApplication& application, const ReplicaHeartbeat& starting);

/// Returns the writers that agree with the order, if more writers have each computed one other result.
[[nodiscard]] std::vector<const RegisteredReplica*> outvoted_writers(
    const RetentionInputs& inputs, const ClaimedApplication& application);
/// Names the running replicas whose state may be wrong, because a hand-over's vote was a tie.
[[nodiscard]] std::string tied_replicas(const RetentionInputs& inputs, const ClaimedApplication& application);
/// Returns the trouble of a held application, if the leader has more to say than its usual remedy.
[[nodiscard]] std::optional<health::Trouble> explain_hold(
    const RetentionInputs& inputs, const ClaimedApplication& application);

}  // namespace fulmar::sequencer
