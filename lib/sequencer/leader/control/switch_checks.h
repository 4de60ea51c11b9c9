/// Checks whether an application can switch to another version or skip a message now, and whether a hand-over
/// has the snapshots that it needs.
/// threads: pure functions.
/// errors: each has one line of text for the operator. ErrorCode::kResourceTemporarilyUnavailable means that
/// the same check may pass later, for example when a missing replica has started or caught up.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "sequencer/order/claims.h"
#include "sequencer/order/heartbeat.h"

namespace fulmar::sequencer {

/// One application as the leader sees it. It refers to the member's state, so it lasts for one call.
struct SwitchFacts {
    const ClaimedApplication& application;
    const SourceState* source = nullptr;             ///< null if it has never had a writer
    std::vector<const ReplicaHeartbeat*> running{};  ///< the present replicas that have a state, or get one
    std::vector<const ReplicaHeartbeat*> waiting{};  ///< those that stay empty until a hand-over
    std::vector<const ReplicaHeartbeat*> silent{};   ///< those that have lately fallen silent, dead or busy
    std::string unheard{};  ///< a writer that reports but sends no heartbeat, if there is one
    std::int64_t log_begin = 0;
};

/// Replicas have reported this exception or these deaths to this leader.
struct ThrowFacts {
    std::uint64_t index = 0;
    std::uint64_t outputs_before = 0;
    std::uint64_t passed = 0;  ///< the highest index that a replica has handled
    Fault fault{};

    [[nodiscard]] bool is_skippable() const { return outputs_before != kUnskippable; }
};

[[nodiscard]] bool is_serving(const ReplicaHeartbeat& replica);
/// Whether a writer of the active version is live.
[[nodiscard]] bool has_live_writer(const SwitchFacts& facts);
/// Returns a writer of the active version that is catching up, unless another one is live. Without it the
/// standbys would vote alone, and their state may differ from the one that the log's outputs came from.
[[nodiscard]] const ReplicaHeartbeat* awaited_writer(const SwitchFacts& facts);
/// Checks what every switch and every skip needs.
[[nodiscard]] Status check_changeable(const SwitchFacts& facts);
/// Checks that the leader has the heartbeats of all writers.
[[nodiscard]] Status check_heard(const SwitchFacts& facts);
/// Whether a replica of this build has no part in the application until a hand-over.
[[nodiscard]] bool waits_for_switch(const ClaimedApplication& application, const BuildReport& build);
/// Returns ChangeKind::kInPlace or ChangeKind::kBegun. `to` is not the active version.
/// parked: the replicas that wait at this place switch, and not the live ones.
[[nodiscard]] Result<ChangeKind> choose_way(
    const SwitchFacts& facts, std::uint32_t to, const std::optional<Place>& parked = {});
/// outputs: how many the log has, committed or not.
[[nodiscard]] Status check_skip(
    const SwitchFacts& facts, const ThrowFacts& thrown, std::uint64_t index, std::uint64_t outputs);
/// Whether the members keep this version's snapshot for the open hand-over.
[[nodiscard]] bool has_handed_in(const ClaimedApplication& application, std::uint32_t version);
/// Returns the version that takes over without a switch, if one does now.
[[nodiscard]] std::optional<std::uint32_t> successor_of(const SwitchFacts& facts);

}  // namespace fulmar::sequencer
