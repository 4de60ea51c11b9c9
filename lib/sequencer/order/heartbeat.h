/// A replica registers with the leader by its first heartbeat, and then sends about four a second. Each is a
/// visit. The leader registers the application in the log, tells the replica where to start, and asks it for
/// snapshots.
///
/// The request needs a login. It is refused with VisitFault::kRefused if the name is a gateway's or another
/// principal's, and with kAgain while the registration waits for the log.
/// threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/time.h"
#include "sequencer/order/doubt.h"
#include "sequencer/order/fault.h"
#include "sequencer/order/heartbeat_schema.h"

namespace fulmar::sequencer {

inline constexpr Duration kHeartbeatInterval = milliseconds(250);
/// The longest name of an application or a replica.
inline constexpr std::size_t kHeartbeatNameMax = 255;

/// A state of the outgoing version at a hand-over's place.
struct StateVote {
    std::int64_t hand_over = 0;  ///< RuleChange::logged_at of its beginning
    std::uint64_t state_hash = 0;

    bool operator==(const StateVote&) const = default;
};

/// What a replica adds for switches and skips.
struct BuildReport {
    bool is_told = false;  ///< It is false for a program that was linked before there were switches.
    VersionRange versions{};
    bool awaits_switch = false;
    bool lacks_snapshot = false;  ///< It can begin only from a snapshot after the last switch.
    bool is_optional = false;
    std::uint64_t threw_at = 0;         ///< the index at which it has thrown, or 0
    std::uint64_t outputs_before = 0;   ///< how many outputs have an earlier cause, or kUnskippable
    std::int64_t failed_hand_over = 0;  ///< the position of a hand-over in which it has failed, or 0
    std::string failure{};              ///< why it has; cut to kSnapshotReasonMax
    bool knows_repairs = false;  ///< It follows the rules of Level::kRepair. Only then is the rest told.
    bool checks_snapshots = false;
    /// It waits alive at this place, because the log's next entry holds an event that has ended its build.
    std::optional<Place> parked{};
    /// It is empty if the replica is parked only for another application of its process. With
    /// Failure::kHangs, the heartbeat has nothing else but its names and its instance.
    Fault fault{};
    bool can_retry = false;      ///< It lives, and avoids the fault's call until an operator's `continue`.
    bool is_overruled = false;   ///< It has yielded over a difference, and no state has been equal since.
    std::uint64_t begun_at = 0;  ///< the index of the snapshot that it has loaded, or 0
    /// It follows the index at which its state last agreed with another's. An older build may leave it 0.
    std::uint64_t doubted_from = 0;
    std::uint64_t last_kept = 0;  ///< the index of its last snapshot that the members have kept, or 0

    bool votes = false;  ///< It votes in hand-overs. Only then is the rest told.
    std::optional<StateVote> vote{};
    std::uint64_t tied_at = 0;  ///< the index of a tied vote since which its state has agreed with none, or 0
    std::vector<Doubt> unagreed{};  ///< the snapshots that it has taken from `doubted_from` on
    std::vector<Doubt> doubts{};    ///< those of the last answer

    bool operator==(const BuildReport&) const = default;
};

/// What a replica says about one of its applications.
struct ReplicaHeartbeat {
    std::string name;
    std::string replica;
    std::uint64_t instance = 0;  ///< a random number that the process keeps
    /// The id that an earlier answer has given, or 0. If it is retired, the name is not registered again.
    ApplicationId application = 0;
    std::uint32_t version = 0;
    ReplicaRole role = ReplicaRole::kWriter;  ///< A promoted standby is a writer.
    bool starts_now = false;  ///< If this request registers the name, the first place is the log's end.
    bool has_begun = false;   ///< Its state began at index 0, which is then the first place.
    bool from_start = false;  ///< It neither loads snapshots from the members nor sends any.

    std::uint64_t applied = 0;  ///< the last index that it has handled
    /// The log position that it reads, or that of the snapshot which it loads, takes or sends, if that is
    /// earlier. The members keep the log from there while they have room. -1: it does not know yet.
    std::int64_t needs_from = -1;
    bool is_live = false;
    std::uint64_t diverged_at = 0;  ///< the index at which it has diverged, or 0

    /// It works on an ask. That lasts until the snapshot is kept or has failed.
    bool is_taking = false;
    std::uint64_t finished_ask = 0;  ///< the number of the last ask that it has finished
    std::string failure{};           ///< why that ask has failed; cut to kSnapshotReasonMax
    bool is_stub = false;            ///< The failure suggests that `take_snapshot` is a stub.
    BuildReport build{};

    /// The history that it has read up to `read_until`. It is 0 if the replica does not know, or is older.
    std::uint64_t history_high = 0;
    std::uint64_t history_low = 0;
    std::int64_t read_until = 0;

    bool operator==(const ReplicaHeartbeat&) const = default;
};

/// What a replica cannot read in the log while it is parked.
struct ParkingInstructions {
    bool tries_again = false;
    bool is_halted = false;
    bool is_stopped = false;  ///< The leader takes no messages for the application, because of a fault.

    bool operator==(const ParkingInstructions&) const = default;
};

struct HeartbeatAnswer {
    /// An answer lists no more snapshots than this.
    static constexpr std::size_t kSnapshotsMax = 64;

    Standing standing = Standing::kRegistered;
    ApplicationId application = 0;
    Place first{};
    std::uint64_t history_high = 0;  ///< the present history
    std::uint64_t history_low = 0;
    std::int64_t log_begin = 0;      ///< where the leader's log begins
    std::uint64_t withdrawn_at = 0;  ///< the order's index when a snapshot was last withdrawn, or 0
    /// Those of all versions whose log is still there. The newest comes first.
    std::vector<KeptSnapshot> snapshots{};

    /// If it is not 0, the replica is to take and send one snapshot for this number, once it has handled
    /// `ask_index`. The answers repeat the number until the replica reports it as finished.
    std::uint64_t ask = 0;
    std::uint64_t ask_index = 0;
    bool is_forbidden = false;  ///< The application's replicas differ, so none may take a snapshot.
    std::optional<std::uint32_t> active{};  ///< the active version; empty below Level::kFast
    Rules rules{};
    std::optional<ParkingInstructions> parking{};  ///< empty below Level::kFast, and from an older leader
    std::uint32_t level = 0;                       ///< the cluster::Level; 0 if `parking` is empty
    // These three are empty if `parking` is.
    std::optional<StateVote> majority{};  ///< the result of the last hand-over's vote
    std::int64_t tied_in = 0;             ///< the entry of that hand-over if its vote was a tie, or 0
    std::vector<Doubt> doubts{};

    bool operator==(const HeartbeatAnswer&) const = default;
};

/// Names that are too long are cut after kHeartbeatNameMax + 1 characters, which the leader refuses.
[[nodiscard]] std::vector<std::byte> encode_heartbeat(const ReplicaHeartbeat& heartbeat);
[[nodiscard]] std::vector<std::byte> encode_heartbeat_answer(const HeartbeatAnswer& answer);
/// These two return nothing if the message is malformed or of another kind.
[[nodiscard]] std::optional<ReplicaHeartbeat> decode_heartbeat(std::span<const std::byte> message);
[[nodiscard]] std::optional<HeartbeatAnswer> decode_heartbeat_answer(std::span<const std::byte> message);

}  // namespace fulmar::sequencer
