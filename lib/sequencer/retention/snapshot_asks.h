/// Decides which replica takes a snapshot, and when.
///
/// A version needs one after each interval of log, and at once if it could not start again or its newest
/// one is lost or doubted. A replica handles no messages during its snapshot. So an application has one ask
/// at a time, and replicas that do not write are asked first. An application with an empty state looks like a
/// stub, so a stub is asked again from time to time.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sequencer/retention/retention_inputs.h"

namespace fulmar::sequencer {

class SnapshotAsks {
  public:
    struct Ask {
        std::uint64_t number = 0;
        std::uint64_t index = 0;     ///< The snapshot is to include this index.
        std::uint64_t instance = 0;  ///< the replica
        Instant since;
    };

    /// The numbers must differ from those of other leaders, so they begin at a random one.
    SnapshotAsks(RegisteredReplicas& replicas, std::uint64_t seed)
        : replicas_(replicas), last_number_(seed >> 1) {}

    /// Ends the application's ask if that is over, and makes the next one if it is due.
    void update(const RetentionInputs& inputs, const ClaimedApplication& application);
    /// Forgets the applications that are retired.
    void keep(const Claims& claims);
    void clear() { states_.clear(); }

    /// Returns null if no replica of the application is asked.
    [[nodiscard]] const Ask* ask_of(ApplicationId application) const;
    /// Says why the application's last ask has failed. It is empty after a success.
    [[nodiscard]] std::string_view failure_of(ApplicationId application) const;
    /// Later asks have higher numbers.
    [[nodiscard]] std::uint64_t last_number() const { return last_number_; }

  private:
    struct State {
        std::optional<Ask> ask;
        std::string failure;
    };

    /// Returns whether the application's ask has ended.
    [[nodiscard]] bool settle(
        const RetentionInputs& inputs, const ClaimedApplication& application, State& state);
    [[nodiscard]] RegisteredReplica* choose(
        const RetentionInputs& inputs, const ClaimedApplication& application);

    RegisteredReplicas& replicas_;
    std::map<ApplicationId, State> states_;
    std::uint64_t last_number_;
};

/// Whether the claim of a seeming stub has reached the limit, and this replica has not failed as a stub
/// since. The replica is asked once more then, and the claim waits for that.
[[nodiscard]] bool has_last_chance(
    const RetentionInputs& inputs, const ClaimedApplication& application, const RegisteredReplica& replica);

/// Whether the replica has yielded over a difference, while one that has not can take the snapshot.
[[nodiscard]] bool is_outranked(const RetentionInputs& inputs, const ReplicaHeartbeat& replica);
/// Whether the replica's own report or the log says that it has diverged.
[[nodiscard]] bool has_diverged(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::string_view replica);

}  // namespace fulmar::sequencer
