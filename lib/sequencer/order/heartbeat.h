/// A replica's heartbeat and the leader's answer. A replica registers with the leader by its first heartbeat,
/// and then sends about four a second, each as a visit. The leader registers the application in the log,
/// tells the replica where to start, and asks it for snapshots. A request for a snapshot is called an ask.
///
/// A heartbeat needs a login. It is refused with VisitFault::kRefused if the name belongs to a gateway or to
/// another principal, and with VisitFault::kAgain while the registration is not committed.
/// threads: plain values, with no shared state.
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

/// A vote in a hand-over: the hash of the outgoing version's state at the hand-over's place.
struct StateVote {
    std::int64_t hand_over = 0;  ///< RuleChange::logged_at of the entry that began the hand-over
    std::uint64_t state_hash = 0;

    bool operator==(const StateVote&) const = default;
};

/// The part of a heartbeat that concerns switches, skips and faults.
struct BuildReport {
    VersionRange versions{};
    bool awaits_switch = false;
    bool lacks_snapshot = false;  ///< The replica waits for a snapshot from after the last switch.
    bool is_optional = false;
    std::uint64_t threw_at = 0;  ///< the index at which the application has thrown, or 0
    /// The number of outputs with a cause before threw_at, or kUnskippable.
    std::uint64_t outputs_before = 0;
    std::int64_t failed_hand_over = 0;  ///< the position of a hand-over in which the replica has failed, or 0
    std::string failure{};              ///< why that hand-over has failed; truncated to kSnapshotReasonMax
    bool checks_snapshots = false;
    /// Set if the replica is parked at this place, because the next log entry holds an event that has crashed
    /// its build.
    std::optional<Place> parked{};
    /// The call that has failed. It is empty if the replica is parked only for another application of its
    /// process. With Failure::kHangs, the heartbeat carries only this fault, the names and the instance.
    Fault fault{};
    /// The replica is running, and avoids the failed call until an operator's `continue`.
    bool can_retry = false;
    /// The replica has accepted the log's outputs in place of its own, and its state has not matched another
    /// replica's since.
    bool is_overruled = false;
    std::uint64_t begun_at = 0;  ///< the index of the snapshot that the replica has loaded, or 0
    /// The first index after the replica's state last agreed with another replica's.
    std::uint64_t doubted_from = 0;
    /// The index of the replica's last snapshot that the members have kept, or 0.
    std::uint64_t last_kept = 0;

    std::optional<StateVote> vote{};
    /// The index of a tied vote, if the replica's state has agreed with no other since; else 0.
    std::uint64_t tied_at = 0;
    std::vector<Doubt> unagreed{};  ///< the replica's snapshots from `doubted_from` on
    std::vector<Doubt> doubts{};    ///< the doubts of the last answer, repeated for a new leader

    bool operator==(const BuildReport&) const = default;
};

/// Whether a replica can take a quick-start snapshot, which goes only into its own folder. kDoubted means
/// that its state may be wrong. After the withdrawal of a snapshot, that lasts until the replica restarts.
enum class QuickSnapshots : std::uint8_t {
    kNoFolder = 0,
    kAble = 1,
    kTaking = 2,
    kResting = 3,
    kDoubted = 4
};

/// The part of a heartbeat that says how long a restart of the replica would take (lib/decisions/0164).
struct RestartReport {
    Duration work{};   ///< how long it has worked on the log after its newest start
    Duration pause{};  ///< how long its last snapshot took, which stands for the time to load one
    QuickSnapshots quick = QuickSnapshots::kNoFolder;

    bool operator==(const RestartReport&) const = default;
};

/// The part of a heartbeat that says which program runs, and how it may begin.
struct ProgramReport {
    /// A digest of its build, without the libraries and the runtime. It is 0 from a replica of 0.5.0.
    std::uint64_t digest = 0;
    bool needs_first = false;  ///< A new application begins at its first index, or not at all.

    bool operator==(const ProgramReport&) const = default;
};

/// What a replica says about one of its applications.
struct ReplicaHeartbeat {
    std::string name;
    std::string replica;
    std::uint64_t instance = 0;  ///< a random number that identifies the process
    /// The application's id from an earlier answer, or 0. If that id is retired, the name is not registered
    /// again.
    ApplicationId application = 0;
    std::uint32_t version = 0;
    ReplicaRole role = ReplicaRole::kWriter;  ///< A promoted standby is a writer.
    /// If this heartbeat registers the name, the application begins at the log's end.
    bool starts_now = false;
    bool has_begun = false;   ///< The replica's state began at index 0, so the application begins there.
    bool from_start = false;  ///< The replica neither loads snapshots from the members nor uploads any.

    std::uint64_t applied = 0;  ///< the last index that the replica has handled
    /// The earliest log position that the replica needs: where it reads, or where the snapshot lies that it
    /// loads, takes or uploads. The members keep the log from there on while they have room. -1: not known
    /// yet.
    std::int64_t needs_from = -1;
    bool is_live = false;
    std::uint64_t diverged_at = 0;  ///< the index at which the replica has diverged, or 0

    /// The replica is working on an ask. That lasts until the snapshot is kept or has failed.
    bool is_taking = false;
    std::uint64_t finished_ask = 0;  ///< the number of the last ask that the replica has finished
    std::string failure{};           ///< why that ask has failed; truncated to kSnapshotReasonMax
    bool is_stub = false;            ///< The failure suggests that `take_snapshot` is a stub.
    BuildReport build{};

    /// The history of the log that the replica has read up to `read_until`. It is 0 if the replica does not
    /// know it.
    std::uint64_t history_high = 0;
    std::uint64_t history_low = 0;
    std::int64_t read_until = 0;
    /// The member whose driver the replica uses.
    std::optional<std::int32_t> member{};
    std::optional<RestartReport> restart{};
    ProgramReport program{};
    // These two are sent only with `restart`.
    std::uint64_t quick_start = 0;  ///< the index of the newest snapshot in the replica's folder, or 0
    bool names_its_hash = false;    ///< StateComparison::names_its_hash()

    bool operator==(const ReplicaHeartbeat&) const = default;
};

/// The instructions that the leader sends in its answers, because a parked replica cannot read them in the
/// log.
struct ParkingInstructions {
    bool tries_again = false;
    bool is_halted = false;
    bool is_stopped = false;  ///< The leader takes no messages for the application, because of a fault.

    bool operator==(const ParkingInstructions&) const = default;
};

struct HeartbeatAnswer {
    /// The most snapshots that an answer lists.
    static constexpr std::size_t kSnapshotsMax = 64;

    Standing standing = Standing::kRegistered;
    ApplicationId application = 0;
    Place first{};
    std::uint64_t history_high = 0;  ///< the present history
    std::uint64_t history_low = 0;
    std::int64_t log_begin = 0;      ///< where the leader's log begins
    std::uint64_t withdrawn_at = 0;  ///< the order's index when a snapshot was last withdrawn, or 0
    /// The application's snapshots of all versions, as far as the log after them is still kept. The newest
    /// comes first.
    std::vector<KeptSnapshot> snapshots{};

    /// The number of an ask, or 0. The replica must take and upload one snapshot for it, once it has handled
    /// `ask_index`. The answers repeat the number until the replica reports it as finished.
    std::uint64_t ask = 0;
    std::uint64_t ask_index = 0;
    bool is_forbidden = false;  ///< The application's replicas differ, so none may take a snapshot.
    std::optional<std::uint32_t> active{};  ///< the active version; set for Standing::kRegistered
    Rules rules{};
    std::optional<ParkingInstructions> parking{};  ///< empty for a canary, and for a report of a hang
    std::uint32_t level = 0;                       ///< the cluster::Level; 0 if `parking` is empty
    // The next four fields are set only if `parking` is.
    std::optional<StateVote> majority{};  ///< the result of the last hand-over's vote
    std::int64_t tied_in = 0;             ///< logged_at of that hand-over if its vote was a tie, or 0
    std::vector<Doubt> doubts{};
    bool asks_quick_snapshot = false;  ///< It holds until the next answer.

    /// Whether a leader of 0.5.0 serves a log of a level below 6, which lacks entries that replicas rely on.
    [[nodiscard]] bool needs_upgrade() const {
        return standing == Standing::kFirstLevel ||
               (standing == Standing::kRegistered && (!active || (parking && level < 6)));
    }
    bool operator==(const HeartbeatAnswer&) const = default;
};

/// A name that is too long is truncated to kHeartbeatNameMax + 1 characters, so that the leader still refuses
/// it.
[[nodiscard]] std::vector<std::byte> encode_heartbeat(const ReplicaHeartbeat& heartbeat);
[[nodiscard]] std::vector<std::byte> encode_heartbeat_answer(const HeartbeatAnswer& answer);
/// These two functions return nothing if the message is malformed or of another kind.
[[nodiscard]] std::optional<ReplicaHeartbeat> decode_heartbeat(std::span<const std::byte> message);
[[nodiscard]] std::optional<HeartbeatAnswer> decode_heartbeat_answer(std::span<const std::byte> message);

}  // namespace fulmar::sequencer
