/// The types of operators' commands and questions to a sequencer, and of the commands' outcomes.
/// operator_wire.h converts them to and from the messages on the wire.
/// threads: plain values, with no shared state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

/// What `continue` may end, besides a dispute and the parking of replicas.
enum class Hindrance : std::uint8_t { kNone, kHalt, kDoubtedHandOver };

/// A command to a sequencer. A verb ignores the fields that are not marked for it.
struct ControlCommand {
    /// The longest `name` or `replica` that a leader accepts.
    static constexpr std::size_t kNameMax = 255;

    ControlVerb verb = ControlVerb::kHalt;
    /// The application, gateway or backup. An empty name means every application to the verbs for snapshots.
    std::string name{};
    std::string replica{};           ///< kPromote, kSnapshot: one replica, or all if it is empty
    std::uint32_t version = 0;       ///< kSwitch, kPlanSwitch, kPlanChecks: the version to make active
    std::uint64_t index = 0;         ///< kSkip: the message's index. kDropSnapshot: the snapshot's index.
    bool drops_earlier = false;      ///< kDropSnapshot: all snapshots but the newest, in place of `index`
    bool gives_up_state = false;     ///< kRetire: An application's state may be erased.
    bool wants_explanation = false;  ///< kContinue: The leader fills in ControlOutcome::explanation.
    std::int64_t rate = kNoLimit;    ///< kLimit: messages a second
    std::string application{};       ///< kLimit: the only one for which the limit holds, if it is not empty

    bool operator==(const ControlCommand&) const = default;
};

/// How another version of an application would become active.
enum class SwitchWay : std::uint8_t { kAlreadyActive, kInPlace, kByHandOver, kByUndoing };

/// The result of a ControlCommand. The command has succeeded if `refusal` is empty.
struct ControlOutcome {
    std::string refusal{};           ///< one line that says why the command has failed
    bool is_transient = false;       ///< Nothing was done, and the same command may succeed in a moment.
    std::string explanation{};       ///< kContinue, kLimit: a sentence about what holds from now on
    std::optional<SwitchWay> way{};  ///< kPlanSwitch
    std::string unchecked{};         ///< kPlanChecks: why a hand-over would not notice a loss of state
    /// kSwitch, kPlanSwitch: how far a writer has come that is catching up. Nothing was done, and the command
    /// should be given again.
    std::string awaited{};

    bool operator==(const ControlOutcome&) const = default;
};

/// What an operator wants to know. The comments name the answers, which are in the two operator_schema.h.
enum class StatusTopic : std::uint8_t {
    kMember,      ///< StatusAnswer; also of a cluster that is no sequencer
    kSources,     ///< SequencerAnswer
    kRetention,   ///< RetentionAnswer
    kStandbys,    ///< StandbysAnswer
    kCanaries,    ///< CanariesAnswer
    kVersions,    ///< VersionsAnswer; a member declines until it has applied a history
    kUnchecked,   ///< UncheckedAnswer; a member declines unless it leads
    kPlacements,  ///< PlacementsAnswer; a member declines unless it leads
    kZones,       ///< ZonesAnswer (cluster/zones_schema.h)
    kMembers,     ///< MembersAnswer (cluster/view_schema.h)
    kLatency,     ///< LatencyAnswer; a member declines unless it leads
};

struct StatusQuestion {
    StatusTopic topic = StatusTopic::kMember;
    /// kSources, kRetention: A long answer comes in parts. This is the first source or item of the part.
    std::int32_t first = 0;
    std::int64_t correlation_id = 0;  ///< The answer repeats it.
    bool is_for_leader = false;       ///< See ForLeader in cluster/view_schema.h.

    bool operator==(const StatusQuestion&) const = default;
};

}  // namespace fulmar::sequencer
