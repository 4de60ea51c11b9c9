/// Decides which replica the leader asks for a snapshot, and when. Each such request is an ask.
///
/// Each version of an application needs a snapshot whenever the log has grown by a set amount. It needs one
/// at once if its replicas would be unable to restart, or if its newest snapshot is lost or doubted.
///
/// A replica handles no messages during its snapshot. So only one replica of an application is asked at a
/// time, and replicas that do not write are preferred.
///
/// If take_snapshot() writes nothing, it may be unimplemented (a *stub*), or the state may just be empty. So
/// such a replica is asked again now and then.
/// threads: the member's thread.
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
        std::uint64_t index = 0;     ///< The snapshot must include this index.
        std::uint64_t instance = 0;  ///< the ReplicaHeartbeat::instance of the replica that is asked
        Instant since;
    };

    /// The asks' numbers must differ from those of other leaders, so they begin at a random value from
    /// `seed`.
    SnapshotAsks(RegisteredReplicas& replicas, std::uint64_t seed)
        : replicas_(replicas), last_number_(seed >> 1) {}

    /// Ends the application's ask if it has finished or failed, and starts the next one if that is due.
    void update(const RetentionInputs& inputs, const ClaimedApplication& application);
    /// Forgets the applications that are retired.
    void keep(const Claims& claims);
    void clear() { states_.clear(); }

    /// Returns the application's open ask, or null.
    [[nodiscard]] const Ask* ask_of(ApplicationId application) const;
    /// Says why the application's last ask has failed. It is empty after a success.
    [[nodiscard]] std::string_view failure_of(ApplicationId application) const;
    /// The number of the latest ask. Later asks have higher numbers.
    [[nodiscard]] std::uint64_t last_number() const { return last_number_; }

  private:
    struct State {
        std::optional<Ask> ask;
        std::string failure;
    };

    /// Ends the open ask if it has finished or failed. Returns whether it has ended.
    [[nodiscard]] bool settle(
        const RetentionInputs& inputs, const ClaimedApplication& application, State& state);
    [[nodiscard]] RegisteredReplica* choose(
        const RetentionInputs& inputs, const ClaimedApplication& application);

    RegisteredReplicas& replicas_;
    std::map<ApplicationId, State> states_;
    std::uint64_t last_number_;
};

/// Whether a replica whose take_snapshot seems to be a stub gets one more ask before its log is purged. That
/// is so when its claim has reached the limit, and it has not failed as a stub since. The claim is extended
/// until the replica answers.
[[nodiscard]] bool has_last_chance(
    const RetentionInputs& inputs, const ClaimedApplication& application, const RegisteredReplica& replica);

/// Whether the replica should not be asked: it has accepted the log's outputs in place of its own
/// (BuildReport::is_overruled), and a replica that has not done so can take the snapshot.
[[nodiscard]] bool is_outranked(const RetentionInputs& inputs, const ReplicaHeartbeat& replica);
/// Whether the replica's own report or the log says that it has diverged.
[[nodiscard]] bool has_diverged(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::string_view replica);

}  // namespace fulmar::sequencer
