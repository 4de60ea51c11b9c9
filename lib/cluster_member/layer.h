/// The interface between a member and a layer that stands on its cluster (lib/decisions/0043). A layer has
/// clients, log entries and operators' commands of its own. The member gives it the consensus, the log, the
/// sessions and the snapshots, and knows nothing else about it.
///
/// The member makes one call for each message of a client and for each log entry.
/// threads: the member's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include "cluster/state_layer.h"
#include "fulmar/controlled_action.h"
#include "fulmar/time.h"
#include "health/trouble.h"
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
    std::uint64_t seed = 0;  ///< It is random, and new at each start.
};

struct OperatorQuestion {
    OperatorVerb verb{};
    std::int64_t correlation_id = 0;
    std::int32_t first = 0;  ///< A long answer is asked for in parts. This says where a part begins.
};

/// The result of an operator's command.
struct CommandOutcome {
    std::string_view refusal;   ///< It is empty if the command was carried out, or has begun.
    bool is_transient = false;  ///< The same command may succeed in a moment.
};
inline constexpr CommandOutcome kUnknownCommand{
    "this member does not know that command, because it is of an older version: upgrade it"};

class Layer : public StateLayer {
  public:
    virtual ~Layer() = default;

    // A turn makes these three calls in this order.

    /// Reads the committed log. It is called when the commit position has passed read_until(), and with the
    /// chores. `source` is the image that the log arrives by, or null. Returns the work done.
    virtual int read_log(Instant /*now*/, Image* /*source*/) { return 0; }
    /// The member calls this while it leads, and otherwise with the chores. Returns the work done.
    virtual int poll(Instant /*now*/) { return 0; }
    /// Takes a client's message of schema_id(). kAbort leaves it in its stream. No result: it is refused.
    /// The layer must check what the message's peer may do (peers.h).
    [[nodiscard]] virtual std::optional<ControlledAction> on_ingress(
        std::span<const std::byte> /*message*/, const LinkPeer* /*peer*/, Instant /*now*/) {
        return std::nullopt;
    }

    /// Takes a visitor's request that is not the cluster's. Returns false if the layer does not know it
    /// either.
    [[nodiscard]] virtual bool on_visit(Visit& /*visit*/) { return false; }
    /// Takes another member's message of a schema that the layer owns(). The sender is authenticated, but the
    /// layer must check that the message claims `way`. Returns false if the message is refused.
    [[nodiscard]] virtual bool on_member_message(
        const Direction& /*way*/, std::span<const std::byte> /*message*/) {
        return false;
    }
    /// Returns whether a member has all that the layer keeps. The leader promotes a learner only then.
    [[nodiscard]] virtual bool is_complete(raft::MemberId /*member*/) const { return true; }
    /// The leader asks this before it demotes or removes a member.
    /// errors: that member may have the last copy of something that the layer keeps.
    [[nodiscard]] virtual Status check_dismissal(raft::MemberId /*member*/) const { return Done{}; }

    /// LayerOptions::writers may have changed.
    virtual void on_reload() {}

    /// Does the work that no message waits for, and returns how much.  errors: the member cannot go on.
    [[nodiscard]] virtual Result<int> do_chores(Instant /*now*/) { return 0; }
    /// Returns when a timer of the layer needs a turn. One that can be base::kSteadyLook late is left out.
    [[nodiscard]] virtual Instant next_due(Instant /*now*/) const { return Instant::never(); }
    /// Updates its counters. This is the last of the chores.
    virtual void update_counters(Instant /*now*/) {}
    /// Returns what the member's status is to list beside its own troubles.
    [[nodiscard]] virtual health::Troubles troubles() const { return {}; }
    /// Returns further troubles, which the status does not list because tools derive them. Each may be the
    /// member's cause.
    [[nodiscard]] virtual health::Troubles derived_troubles(Instant /*now*/) const { return {}; }
    /// The other members find this in PeerHealth::layer_state. An older member tells them 0.
    [[nodiscard]] virtual std::uint8_t state_for_peers() const { return 0; }
    /// The member keeps the log in memory from this position on, as far as it can.
    [[nodiscard]] virtual std::int64_t read_until() const { return INT64_MAX; }

    /// Encodes the answer in `buffer`, and returns it.  errors: the reason for a refusal.
    [[nodiscard]] virtual Result<std::span<const std::byte>> answer(
        const OperatorQuestion& question, Instant now, std::span<std::byte> buffer) = 0;
    using CommandDone = std::function<void(const CommandOutcome&)>;
    /// Carries out a command that the member does not know. The member leads. `done` is called at most once.
    /// from: the member whose directory the operator uses.
    virtual void execute(
        std::span<const std::byte> command, raft::MemberId from, Instant now, CommandDone done) = 0;
};

}  // namespace fulmar::cluster
