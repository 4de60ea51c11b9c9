/// What operators are shown about the log that a sequencer keeps. Every member computes this view. Only the
/// leader knows which replicas run, so only the leader's view has their claims and all alarms.
/// threads: plain values, with no shared state.
/// units: bytes, and ns since 1970.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/time.h"
#include "health/trouble.h"
#include "raft/types.h"
#include "sequencer/order/keeping_schema.h"

namespace fulmar::sequencer {

enum class HolderKind : std::uint8_t {
    kRequired = 0,    ///< an application that has written
    kOptional = 1,    ///< an application that has not written yet, or another version of a required one
    kObserver = 2,    ///< an application that only observers have run
    kOldReplica = 3,  ///< a replica that uploads no snapshots: an older build, `--from-start`, or a stub
    kBackup = 4,
    kReader = 5,  ///< a running replica that is behind its application's claim
};

/// An application, a replica or a backup for which the members keep the log.
struct LogHolder {
    HolderKind kind = HolderKind::kRequired;
    std::string name;      ///< the application's or the backup's name
    std::string detail{};  ///< such as `version 2` or `replica 'a'`, or empty
    std::int64_t position = 0;
    std::int64_t bytes = 0;  ///< the log from `position` to the end; 0 if is_lost
    bool is_lost = false;    ///< The log at `position` has been purged.
};

enum class RetentionAlarmKind : std::uint8_t {
    kHalf = 0,               ///< A holder's claim has reached half of the limit.
    kFourFifths = 1,         ///< A holder's claim has reached four fifths of the limit.
    kLost = 2,               ///< The log that a holder needs is removed.
    kFull = 3,               ///< A required application fills the limit, so gateways are held or refused.
    kReserve = 4,            ///< Only the disk's reserve is left.
    kShortened = 5,          ///< Less time is kept than `retention`, which is set or has no backup.
    kUnusable = 6,           ///< An application's `take_snapshot` seems to be a stub.
    kSnapshotFailed = 7,     ///< The last snapshot that the leader asked of an application has failed.
    kDisputed = 8,           ///< An application takes no snapshots, because its replicas differ.
    kSourceIds = 9,          ///< Four fifths of the source ids are taken.
    kSnapshotsLacking = 10,  ///< A member cannot get an application's snapshot, or all have lost it.
    kDoubted = 11,           ///< An application would start from a snapshot whose replica has diverged since.
};
inline constexpr std::size_t kRetentionAlarmKinds = 12;
/// The trouble for each RetentionAlarmKind. The enum's numbers must not change, because a released message
/// carries them.
inline constexpr std::array<health::Kind, kRetentionAlarmKinds> kTroubleOfAlarm{health::Kind::kClaimHigh,
    health::Kind::kClaimNearLimit, health::Kind::kClaimLost, health::Kind::kLogFull,
    health::Kind::kDiskAtReserve, health::Kind::kRetentionShortened, health::Kind::kSnapshotsUnusable,
    health::Kind::kSnapshotsFailing, health::Kind::kSnapshotsDisputed, health::Kind::kSourceIdsLow,
    health::Kind::kSnapshotsLacking, health::Kind::kSnapshotDoubted};

struct RetentionAlarm {
    RetentionAlarmKind kind = RetentionAlarmKind::kHalf;
    std::string name;           ///< the application or backup that the alarm is about, or empty
    std::string text;           ///< one printable line that says what is wrong and what to do
    bool is_of_backup = false;  ///< set only inside the member; the status message lacks it
    health::Trouble trouble{};  ///< set only inside the member; the status message lacks it
};

struct ApplicationRetention {
    ApplicationId id = 0;
    std::string name;
    ReplicaRole role = ReplicaRole::kObserver;
    bool is_required = false;
    bool sends_snapshots = false;   ///< false if all replicas use `--from-start`, or have stubs
    std::int64_t starts_from = 0;   ///< A replica that starts now needs the log from this position on.
    std::uint64_t first_index = 0;  ///< the first index that the application handles
    std::vector<KeptSnapshot> snapshots{};  ///< newest first; `place.time_ns` gives their age
};

/// The newest snapshot in a replica's own folder.
struct QuickStart {
    ApplicationId application = 0;
    std::uint32_t version = 0;
    std::uint64_t index = 0;
    std::string replica{};
};

struct RetentionView {
    bool is_active = false;  ///< false at level 1, where no other field is set
    Place oldest{};          ///< This member has the order after this place. The time is 0 if it is unknown.
    Place released{};        ///< Every member has the order after this place.
    Duration time_kept{};    ///< from `oldest` to the last index; a lower bound if `oldest` has no time
    Duration retention{};
    bool is_retention_set = false;  ///< An operator has set `retention`.
    bool is_shortened = false;      ///< Less is kept than `retention` asks for, for lack of room.
    std::int64_t log_bytes = 0;     ///< the length of the log on this member's disk
    std::int64_t limit = 0;         ///< Claims and `retention` hold at most this much.
    /// The member whose disk makes the limit lower than `log-max`.
    std::optional<raft::MemberId> limited_by{};
    std::vector<LogHolder> holders{};  ///< the largest claims first, and lost ones last
    std::vector<ApplicationRetention> applications{};
    std::vector<RetentionAlarm> alarms{};
    std::vector<QuickStart> quick_starts{};  ///< Only the leader knows them.

    /// Returns null if no application of this name is registered.
    [[nodiscard]] const ApplicationRetention* find(std::string_view name) const {
        const auto found = std::ranges::find(applications, name, &ApplicationRetention::name);
        return found == applications.end() ? nullptr : &*found;
    }
};

}  // namespace fulmar::sequencer
