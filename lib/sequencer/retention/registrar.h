/// The rules by which the leader registers applications and accepts their snapshots.
/// threads: pure functions.
/// errors: one line for the replica's user. ErrorCode::kResourceTemporarilyUnavailable means that the replica
/// should retry.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "cluster/history.h"
#include "fulmar/result.h"
#include "sequencer/retention/retention_inputs.h"

namespace fulmar::sequencer {

/// The identity of a logged-in client. It is empty at a member without an authenticator, where all clients
/// are alike.
using Principal = std::span<const std::byte>;

/// Checks the names in the request, and that the caller may use them.
[[nodiscard]] Status check_registration(
    const RetentionInputs& inputs, const ReplicaHeartbeat& heartbeat, Principal principal);

/// Returns the place at which an application begins if it registers now. `oldest` is the oldest place that
/// every member has. The result is empty if it depends on `oldest`, and that is not known yet.
[[nodiscard]] std::optional<Place> first_place(
    const RetentionInputs& inputs, const ReplicaHeartbeat& heartbeat, const std::optional<Place>& oldest);

/// Whether the log should record this replica's version and role now.
[[nodiscard]] bool is_record_due(
    const RetentionInputs& inputs, const ClaimedApplication& application, const RegisteredReplica& replica);

[[nodiscard]] Status check_snapshot(const RetentionInputs& inputs, const cluster::History& history,
    const KeptSnapshot& snapshot, std::string_view replica, Principal principal);

/// Checks that a name may be retired: it must not belong to both a backup and a writer, and must exist or be
/// retired already. An application is retired only if the operator `gives_up` its state.
[[nodiscard]] Status check_retirement(const RetentionInputs& inputs, std::string_view name, bool gives_up);

/// Returns an error if only a snapshot in a replica's folder lets the application start.
[[nodiscard]] Status check_without_folders(
    const RetentionInputs& inputs, const ClaimedApplication& application);

/// Returns the snapshot that an operator wants to withdraw, or an error if it must stay.
[[nodiscard]] Result<KeptSnapshot> check_withdrawal(
    const RetentionInputs& inputs, std::string_view name, std::uint64_t index);

}  // namespace fulmar::sequencer
