/// The interface between a member and a layer that is built on its cluster, such as the sequencer
/// (lib/decisions/0043). A layer has clients, log entries and operators' commands of its own. The member
/// gives it the consensus, the log, the sessions and the snapshots, and knows nothing else about it.
///
/// The member makes one call for each message of a client and for each log entry.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/state_layer.h"
#include "fulmar/controlled_action.h"
#include "fulmar/time.h"
#include "health/trouble.h"
#include "health/zone_health.h"
#include "raft/types.h"

namespace fulmar {
class Client;
class Image;
struct LinkPeer;
namespace archive {
class StorageHub;
}
namespace raft {
class Node;
}
}  // namespace fulmar

namespace fulmar::cluster {

class ClientSessions;
class ConsensusLinks;
class HealthWatch;
class LogAppender;
class LogStore;
class SnapshotKeeper;
class StateMachine;
class Visit;
class VisitTickets;
struct Direction;
struct Leadership;
struct MemberOptions;
enum class OperatorVerb : std::uint8_t;

/// The parts of a member that a layer may use. All of them outlive it.
struct LayerPorts {
    const MemberOptions& options;
    Client& client;
    archive::StorageHub& storage;
    const raft::Node& consensus;
    const LogStore& log;
    const StateMachine& state;
    const SnapshotKeeper& snapshots;
    const HealthWatch& health;
    const Leadership& leadership;
    ClientSessions& sessions;
    LogAppender& appender;
    ConsensusLinks& links;
    const VisitTickets& tickets;
    std::uint64_t seed = 0;  ///< a random number that is new at each start
};

/// An operator's question, as the request has it.
struct OperatorQuestion {
    OperatorVerb verb{};
    std::int64_t correlation_id = 0;
    std::int32_t argument = 0;  ///< the request's field `memberId`, whose meaning the layer defines
};

/// The result of an operator's command, as the answer has it.
struct CommandOutcome {
    /// Empty if the command was carried out, or has begun. A layer may encode more for its own commands.
    std::string_view refusal;
    bool is_transient = false;  ///< The same command may succeed in a moment.
};
inline constexpr CommandOutcome kUnknownCommand{
    "this member does not know that command: set its `sequencer.enabled`, or run this tool's release on it"};

class Layer : public StateLayer {
  public:
    virtual ~Layer() = default;

    // A duty cycle calls the next three functions in this order.

    /// Reads the committed log. The member calls this when the commit position has passed read_until(), and
    /// with the chores. `source` is the image on which the log arrives, or null. Returns the work done.
    virtual int read_log(Instant /*now*/, Image* /*source*/) { return 0; }
    /// A leader calls this in each duty cycle, and other members with the chores. Returns the work done.
    virtual int poll(Instant /*now*/) { return 0; }
    /// Handles a client's message of schema_id(). Returning kAbort leaves the message in its stream, and
    /// returning nothing refuses it. The layer must check the peer's rights (peers.h).
    [[nodiscard]] virtual std::optional<ControlledAction> on_ingress(
        std::span<const std::byte> /*message*/, const LinkPeer* /*peer*/, Instant /*now*/) {
        return std::nullopt;
    }

    /// Handles a visitor's request that the cluster does not know. Returns false if the layer does not know
    /// it either.
    [[nodiscard]] virtual bool on_visit(Visit& /*visit*/) { return false; }
    /// Handles another member's message of a schema that the layer owns(). The sender is authenticated, but
    /// the layer must check that the message's cluster id, sender and receiver equal `way`. Returns false if
    /// the message is refused.
    [[nodiscard]] virtual bool on_member_message(
        const Direction& /*way*/, std::span<const std::byte> /*message*/) {
        return false;
    }
    /// Returns whether a member holds all the data that the layer keeps. The leader promotes a learner only
    /// then.
    [[nodiscard]] virtual bool is_complete(raft::MemberId /*member*/) const { return true; }
    /// The leader asks this before it demotes or removes a member.
    /// errors: that member may have the last copy of something that the layer keeps.
    [[nodiscard]] virtual Status check_dismissal(raft::MemberId /*member*/) const { return Done{}; }

    /// Returns the index of the last entry that was applied, if the layer numbers its entries.
    [[nodiscard]] virtual std::optional<std::uint64_t> applied_index() const { return std::nullopt; }
    /// A zone can take over only with a replica of each of these. Only a leader asks for the two lists.
    [[nodiscard]] virtual std::vector<std::string> required_applications() const { return {}; }
    [[nodiscard]] virtual std::vector<ZoneReplica> replicas_beside_members() const { return {}; }

    /// Called after the configuration was reloaded. LayerOptions::writers may have changed.
    virtual void on_reload() {}

    /// Does the work that no message waits for, and returns the amount.
    /// errors: any error ends the member.
    [[nodiscard]] virtual Result<int> do_chores(Instant /*now*/) { return 0; }
    /// Returns when a timer of the layer next needs a duty cycle. Timers that may be late by
    /// base::kSteadyLook are left out.
    [[nodiscard]] virtual Instant next_due(Instant /*now*/) const { return Instant::never(); }
    /// Updates the layer's counters. This is the last of the chores, unless the member takes slices.
    virtual void update_counters(Instant /*now*/) {}
    /// Tells whether the member calls take_slice() from now on. At first it does not.
    virtual void set_slicing(bool /*is_slicing*/) {}
    /// Does a few thousand instructions of the periodic work, which includes that of update_counters().
    /// Returns false if nothing is left. A member that polls often calls this between its rounds of chores.
    virtual bool take_slice(Instant now) {
        update_counters(now);
        return false;
    }
    /// Returns the layer's troubles, which the member's status lists with its own.
    [[nodiscard]] virtual health::Troubles troubles() const { return {}; }
    /// Returns further troubles, which the status does not list because tools derive them. Each may still be
    /// chosen as the root cause of the member's troubles.
    [[nodiscard]] virtual health::Troubles derived_troubles(Instant /*now*/) const { return {}; }
    /// A byte that the other members receive as PeerHealth::layer_state.
    [[nodiscard]] virtual std::uint8_t state_for_peers() const { return 0; }
    /// The position up to which the layer has read the log. The member keeps the log from there on in memory,
    /// as far as it can.
    [[nodiscard]] virtual std::int64_t read_until() const { return INT64_MAX; }

    /// Answers an operator's question: encodes the answer in `buffer`, and returns it.
    /// errors: the reason for a refusal.
    [[nodiscard]] virtual Result<std::span<const std::byte>> answer(
        const OperatorQuestion& question, Instant now, std::span<std::byte> buffer) = 0;
    using CommandDone = std::function<void(const CommandOutcome&)>;
    /// Carries out an operator's command that the member itself does not know. Only a leader calls this.
    /// `done` is called at most once.
    /// from: the member through whose directory the operator has sent the command.
    virtual void execute(
        std::span<const std::byte> command, raft::MemberId from, Instant now, CommandDone done) = 0;
};

}  // namespace fulmar::cluster
