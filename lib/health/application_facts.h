/// Finds the troubles of one application of a sequencer. The leader, the status verbs and `top` each fill in
/// as many of its facts as they know.
/// threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "fulmar/time.h"
#include "health/trouble.h"

namespace fulmar::sequencer {

enum class ApplicationState : std::uint8_t {
    kRunning = 0,
    kStarting = 1,  ///< A replica is connected, but none has caught up.
    kBehind = 2,    ///< Its fastest replica is more than `lead-max` messages behind.
    kAway = 3,      ///< It has no replica that can answer.
    kHeld = 4,      ///< Its replicas disagree, and an operator has to decide.
    kHalted = 5,    ///< An operator has ended it, and nobody waits for it.
    kStalled = 6,   ///< It has unhandled messages, and has made no progress for some seconds.
};

/// Whether an application can start again from the log that this member has.
enum class LogClaim : std::uint8_t {
    kNone = 0,      ///< It has a snapshot and the log after it, or it needs no log.
    kWholeLog = 1,  ///< It has no snapshot, so the members keep the whole log for it.
    kLost = 2,      ///< The log that it needs is removed. Only a new snapshot lets it start again.
};

/// The faults of an application's own code, as far as the leader's counters show them.
struct FaultSummary {
    std::uint64_t stopped_at = 0;
    std::uint64_t parked = 0;  ///< replicas
    std::uint64_t hung_process = 0;
    std::uint64_t unloadable = 0;  ///< a snapshot's index
    std::string sentence{};        ///< where and why, without a subject
};

/// A fault's trouble has a figure for each parked replica, whose name follows this text.
inline constexpr std::string_view kParkedFigure = "parked ";

struct ApplicationFacts {
    std::string name;
    ApplicationState state = ApplicationState::kRunning;
    bool is_awaited = false;  ///< Gateways wait for it unless it runs.
    bool has_standby = false;
    bool has_diverged = false;
    LogClaim log = LogClaim::kNone;
    bool does_canary_differ = false;
    bool can_be_retired = false;
    bool is_optional = false;
    std::uint64_t stopped_at = 0;  ///< the index at which its replicas throw, or 0
    std::optional<bool> is_skippable{};
    std::uint32_t active_version = 0;
    bool is_handing_over = false;
    std::optional<std::uint32_t> next_version{};
    FaultSummary faults{};
};

[[nodiscard]] health::Troubles troubles_of(const ApplicationFacts& of);

/// Removes the troubles that say an application is away or slow, if a fault explains them. Their remedies
/// would not help.
void drop_explained(health::Troubles& troubles);

/// Remembers how many replicas an application has had, since no setting says how many it should have.
class ReplicaPeak {
  public:
    /// Returns that number while only one replica is left, or else 0.
    [[nodiscard]] std::size_t look(std::size_t live, std::size_t standbys, Instant now);

  private:
    std::size_t most_ = 0;
    Instant most_at_;
    Instant several_since_ = Instant::never();
};

/// Returns a trouble if the applications of a cluster at level 1 need too much log in order to start.
/// units: bytes
[[nodiscard]] std::optional<health::Trouble> old_snapshot(std::int64_t needed, std::int64_t allowed);

}  // namespace fulmar::sequencer
