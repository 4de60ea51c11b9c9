/// A sequencer's order as one member sees it, gathered from that member's answers.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "apps/watch/service/status_source.h"
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/status/counters.h"
#include "sequencer/retention/retention_view.h"

namespace fulmar::watch {

struct ReplicaStatus {
    std::string name;
    std::uint64_t applied = 0;  ///< 0: not known
    std::optional<std::uint32_t> version{};
    std::uint64_t differs_at = 0;  ///< 0: it agrees with the order
    std::uint64_t own = 0;         ///< digests of what it computed there, and of what the order has
    std::uint64_t logged = 0;
    bool is_eager = false;  ///< It reads the leader's log before the commit.
    bool is_parked = false;
};

/// Only a leader knows this about an application.
struct ReplicaCounts {
    sequencer::ApplicationState state = sequencer::ApplicationState::kRunning;
    std::uint32_t live = 0;
    std::uint32_t diverged = 0;
    std::uint32_t standbys = 0;  ///< those that have caught up
    std::uint32_t parked = 0;
};

/// What a member at level 3 says of a registered application (VersionsAnswer).
struct VersionStatus {
    std::uint32_t active = 0;
    bool is_optional = false;
    std::uint64_t stopped_at = 0;
    bool is_skippable = false;
    std::vector<sequencer::RuleChange> changes{};
    std::vector<ReplicaStatus> waiting{};
    std::vector<ReplicaStatus> inactive{};   ///< They run beside the active version.
    std::vector<ReplicaStatus> unchecked{};  ///< They check no snapshots. Only the leader knows them.
};

/// Returns null if none is open.
[[nodiscard]] const sequencer::RuleChange* open_hand_over(const VersionStatus& versions);

struct SourceStatus {
    std::uint16_t id = 0;
    std::string name;
    bool is_group = false;
    bool is_gone = false;
    bool is_halted = false;
    std::uint32_t epoch = 0;
    std::uint64_t sequence = 0;
    std::uint64_t taken = 0;  ///< the last one that is in the log
    std::uint64_t index = 0;
    bool is_held = false;  ///< until an operator decides about replicas that differ
    std::vector<ReplicaStatus> replicas{};
    std::vector<ReplicaStatus> standbys{};
    std::vector<sequencer::CanaryReport> canaries{};
    std::optional<VersionStatus> versions{};
    std::optional<ReplicaCounts> counts{};
    std::optional<Duration> snapshot_age{};
    std::optional<Duration> recovery{};       ///< what its slowest replica would need after a restart
    std::optional<std::int64_t> kept_from{};  ///< Members keep the log from here on for it.
    sequencer::LogClaim log_claim = sequencer::LogClaim::kNone;
    std::uint16_t recipient = 0;  ///< the only application that a gateway writes to, or 0
    sequencer::InputVerdict inputs = sequencer::InputVerdict::kTaken;  ///< of such a gateway
};

struct OrderStatus {
    std::int32_t member = 0;
    std::int32_t leader = 0;
    bool is_serving = false;
    bool is_suspended = false;
    std::uint64_t index = 0;
    std::int64_t time_ns = 0;
    double rate = 0;  ///< indexes a second
    sequencer::InputVerdict inputs = sequencer::InputVerdict::kTaken;
    std::string awaited;  ///< the application for which gateways wait
    std::uint64_t refused = 0;
    std::int64_t log_begin = 0;
    std::int64_t log_end = 0;
    std::vector<SourceStatus> sources{};
    sequencer::RetentionView retention{};  ///< It is active only at level 2.

    [[nodiscard]] std::uint64_t behind(std::uint64_t applied) const {
        return index - std::min(applied, index);
    }
    /// Returns the application for which members keep the most log, or null.
    [[nodiscard]] const SourceStatus* log_holder() const;
};

/// A rate comes from two looks at one member. This remembers the last look for the next one.
struct RateMeter {
    struct Mark {
        std::int32_t member = 0;
        std::uint64_t index = 0;
        std::int64_t clock_ns = 0;
    };

    /// It is called if there is no earlier look to compare with. It returns false if it is interrupted.
    std::function<bool(Duration)> pause;
    std::optional<Mark> last{};
};

/// Without a meter the rate is 0.  errors: the line's, or the cluster is no sequencer.
[[nodiscard]] CallResult<OrderStatus> view_order(StatusSource& line, RateMeter* meter = nullptr);

}  // namespace fulmar::watch
