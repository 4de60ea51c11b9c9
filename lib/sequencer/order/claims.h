/// The replicated state that says what a sequencer's members keep: the registered applications with their
/// snapshots, the retired names, and the place before which the log may be purged.
///
/// Only log entries change it (keeping_schema.h), so every member and every tool has the same state at the
/// same log position.
/// threads: single-threaded.
/// bounds: kApplicationsMax, kVersionsMax and kRetiredMax.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/result.h"
#include "sequencer/order/keeping_schema.h"
#include "sequencer/order/kept_snapshot.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

/// When the log last recorded a replica of one version. 0 means never.  units: ns since 1970
struct VersionUse {
    std::uint32_t version = 0;
    std::int64_t seen_ns = 0;        ///< last seen with a replica that uses snapshots
    std::int64_t writer_ns = 0;      ///< last seen with a writing replica that uses snapshots
    std::int64_t from_start_ns = 0;  ///< last seen with a replica that replays from the first place
    std::string unusable{};          ///< why the version cannot take snapshots, or empty

    bool operator==(const VersionUse&) const = default;
};

struct ClaimedApplication {
    ApplicationId id = 0;
    std::string name;
    ReplicaRole role = ReplicaRole::kObserver;  ///< the highest role that any of its replicas has had
    Place first{};                              ///< where the application begins, with an empty state
    std::uint64_t withdrawn_at = 0;         ///< the order's index when a snapshot was last withdrawn, or 0
    std::vector<std::byte> principal{};     ///< the only principal that may run it; empty: anybody
    std::vector<VersionUse> versions{};     ///< sorted by version
    std::vector<KeptSnapshot> snapshots{};  ///< of all versions, sorted by index and then by version
    Rules rules{};
    /// True if the log has no output whose cause follows the last switch, so that the switch can still be
    /// undone. It is also false if this member does not know.
    bool is_untried = false;
    Caution caution{};

    /// The version that the rules name as active. Until they name one, it is the version that the log has
    /// recorded last, preferring versions that write.
    [[nodiscard]] std::uint32_t active_version() const;

    /// These two functions return null if there is no match.
    [[nodiscard]] const VersionUse* find_version(std::uint32_t version) const;
    [[nodiscard]] const KeptSnapshot* find_snapshot(std::uint32_t version, std::uint64_t index) const;
    bool operator==(const ClaimedApplication&) const = default;
};

struct Retirement {
    Place place;               ///< An application that registers under the name begins here at the earliest.
    bool is_reopened = false;  ///< A writer has opened the name since the retirement.

    bool operator==(const Retirement&) const = default;
};

/// A gateway's epoch and sequence numbers at a branch. The fields are those of SourceState.
struct GatewayAtBranch {
    SourceId source = 0;
    std::uint32_t epoch = 0;
    std::uint64_t sequence = 0;
    std::uint64_t previous = 0;
    bool is_on_trial = false;

    bool operator==(const GatewayAtBranch&) const = default;
};

/// The state of the order at the beginning of a history.
struct OrderAtBranch {
    Place place;  ///< `position` is that of the cluster's Branch, and `index` is the last one that survived.
    /// Sorted by source; empty unless the branch may have lost entries.
    std::vector<GatewayAtBranch> gateways{};

    /// Returns null if the gateway had not opened before the branch.
    [[nodiscard]] const GatewayAtBranch* find(SourceId gateway) const;
    bool operator==(const OrderAtBranch&) const = default;
};

/// What a branch does to the history before it.
enum class BranchEffect : std::uint8_t {
    kNone,     ///< The cluster is created or upgraded.
    kCut,      ///< Entries may be lost.
    kRestored  ///< Entries may be lost, and the members' directories are new.
};

class Claims {
  public:
    /// The leader registers no more applications than this.
    static constexpr std::size_t kApplicationsMax = 1024;
    /// The most versions that an application remembers. Beyond that, it forgets the least recently seen
    /// version that has no snapshot.
    static constexpr std::size_t kVersionsMax = 32;
    /// Beyond this many retired names, a further one is remembered only if it is a source's name.
    static constexpr std::size_t kRetiredMax = 4096;

    using Retirements = std::map<std::string, Retirement, std::less<>>;
    /// The rates of the entries `Limited`, by their name and their application.
    using Limits = std::map<std::pair<std::string, std::string>, std::int64_t>;

    /// The registered applications, sorted by id. Retired ones are left out.
    [[nodiscard]] std::span<const ClaimedApplication> applications() const { return applications_; }
    /// These two return null if there is no such application.
    [[nodiscard]] const ClaimedApplication* find(ApplicationId id) const;
    [[nodiscard]] const ClaimedApplication* find(std::string_view name) const;
    /// The highest id that was ever assigned. Ids are never reused.
    [[nodiscard]] ApplicationId last_id() const { return last_id_; }

    [[nodiscard]] const Retirements& retirements() const { return retirements_; }
    /// Returns the name's last retirement, or null.
    [[nodiscard]] const Retirement* find_retirement(std::string_view name) const;
    /// Whether the name is retired, and nobody has opened or registered it since. The status hides such
    /// names.
    [[nodiscard]] bool is_retired(std::string_view name) const;

    [[nodiscard]] const Limits& limits() const { return limits_; }

    /// Members may remove the log before this place.
    [[nodiscard]] const Place& released() const { return released_; }

    /// The order's state at each branch, oldest first.
    [[nodiscard]] std::span<const OrderAtBranch> branches() const { return branches_; }
    /// Returns null if no branch has this position. A branch before the first index has no record.
    [[nodiscard]] const OrderAtBranch* find_branch(std::int64_t position) const;

    /// Counts the changes, so that what is derived from this state can be cached. It is not replicated.
    [[nodiscard]] std::uint64_t changes() const { return changes_; }

    /// Applies an entry of KeepingSchema that begins at `position`. `order` is the order before it. An entry
    /// about an unknown application changes nothing.
    /// errors: the entry is malformed or of an unknown kind.
    [[nodiscard]] Status apply(
        std::span<const std::byte> entry, std::int64_t position, const OrderState& order);
    /// Call this after the order has applied a batch. `entry` is the whole log entry.
    void on_batch(std::span<const std::byte> entry, const OrderState& order) {
        if (has_untried_) [[unlikely]] {
            look_at_batch(entry, order);
        }
    }
    /// Call this for a Refused event. The log does not record the cause of a refused output, so the output is
    /// assumed to follow the last switch (see is_untried).
    void on_refused(const SourceState& source) { on_output(source, UINT64_MAX); }
    /// Call this when the log has an Opened event for `name`.
    void on_opened(std::string_view name);
    /// A history begins at `position`. kRestored forgets all snapshots and the released place.
    void on_branch(std::int64_t position, BranchEffect effect, const OrderState& order);

    // The restore functions load a member's snapshot. Each returns false if its record is out of order.

    void restore(ApplicationId last_id, const Place& released);
    void set_limit(std::string_view name, std::string_view application, std::int64_t rate);
    [[nodiscard]] bool restore(ClaimedApplication application);
    /// The next five functions add to the application that was restored last.
    [[nodiscard]] bool restore(Caution caution);
    void restore_untried() { has_untried_ = applications_.back().is_untried = true; }
    [[nodiscard]] bool restore(const RuleChange& change);
    [[nodiscard]] bool restore(VersionUse use);
    [[nodiscard]] bool restore(const KeptSnapshot& snapshot);
    [[nodiscard]] bool restore(std::string_view name, const Retirement& retirement);
    [[nodiscard]] bool restore(OrderAtBranch branch);
    /// Adds to the branch that was restored last.
    [[nodiscard]] bool restore(const GatewayAtBranch& gateway);

  private:
    [[nodiscard]] ClaimedApplication* find_to_change(ApplicationId id);
    [[gnu::cold, gnu::noinline]] void look_at_batch(
        std::span<const std::byte> entry, const OrderState& order);
    void on_output(const SourceState& source, std::uint64_t cause);

    // `here` is the place before the entry.
    void take(const sbe::Decoder<Registered>& entry, const Place& here, const OrderState& order);
    void take(const sbe::Decoder<SnapshotKept>& entry, const Place& here, const OrderState& order);
    void take(const sbe::Decoder<SnapshotDropped>& entry, const Place& here, const OrderState& order);
    void take(const sbe::Decoder<SnapshotsUnusable>& entry, const Place& here, const OrderState& order);
    void take(const sbe::Decoder<Retired>& entry, const Place& here, const OrderState& order);
    void take(const sbe::Decoder<RuleChanged>& entry, const Place& here, const OrderState& order);
    void take(const sbe::Decoder<Limited>& entry, const Place& here, const OrderState& order);
    void take(const sbe::Decoder<CautionChanged>& entry, const Place& here, const OrderState& order);
    void take(const sbe::Decoder<Released>& entry, const Place& here, const OrderState& order);

    std::vector<ClaimedApplication> applications_;
    ApplicationId last_id_ = 0;
    Retirements retirements_;
    Limits limits_;
    Place released_;
    std::vector<OrderAtBranch> branches_;
    std::uint64_t changes_ = 0;
    bool has_untried_ = false;
};

}  // namespace fulmar::sequencer
