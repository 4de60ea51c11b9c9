/// Computes an application's health as the leader sees it: its state, its replicas, its lag and the age of
/// its snapshot. The counters, the warnings and `fulmar sequencer status` all use this result.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "fulmar/time.h"
#include "sequencer/leader/status/counters.h"
#include "sequencer/leader/status/replica_roster.h"
#include "sequencer/order/order_state.h"
#include "sequencer/retention/retention_view.h"

namespace fulmar::sequencer {

class Leader;
class Retention;

struct ApplicationHealth {
    ApplicationState state = ApplicationState::kRunning;
    bool is_awaited = false;  ///< Inputs are held or refused because of it.
    std::size_t live = 0;     ///< replicas that write and have caught up
    std::size_t diverged = 0;
    std::size_t standbys = 0;  ///< standbys that have caught up
    std::optional<std::uint32_t> version_lowest;
    std::optional<std::uint32_t> version_highest;
    std::optional<Duration> snapshot_age;
    std::optional<std::uint64_t> lag;  ///< messages that its fastest live replica has not handled
};

/// The part of the log that a member has, and how much it may keep for applications.  units: bytes
struct LogExtent {
    std::int64_t begin = 0;
    std::int64_t end = 0;
    std::int64_t allowed = 0;
    bool has_snapshot = false;  ///< Until the member has a snapshot of its own, it removes no log anyway.
    const RetentionView* retention = nullptr;  ///< It is null at the first level.
    const Retention* replicas = nullptr;       ///< It knows their pace.
};

/// Complete only on the leader, because replicas report to no other member.
[[nodiscard]] ApplicationHealth health_of(const SourceState& application, const OrderState& applied,
    const Leader& leader, const LogExtent& log = {});
/// Whether the report comes from a standby of this application that has not been promoted since.
[[nodiscard]] bool is_standby_of(const SourceState& application, const StandbyReport& report);
[[nodiscard]] InputState input_state(const Leader& leader, bool is_suspended);

/// The position from which the application needs the log in order to start. It is empty for a gateway and
/// for a halted application.
[[nodiscard]] std::optional<std::int64_t> needed_from(const SourceState& source, const LogExtent& log);
[[nodiscard]] LogClaim log_claim(const SourceState& source, const LogExtent& log);

}  // namespace fulmar::sequencer
