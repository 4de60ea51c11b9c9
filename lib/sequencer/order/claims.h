/// The replicated state that decides what a sequencer's members keep: the registered applications with their
/// snapshots, the retired names, and the place before which the log is released. The entries of
/// keeping_schema.h build it, so every member and every tool has the same one at the same log position.
/// threads: one owner.  bounds: kApplicationsMax, kVersionsMax and kRetiredMax.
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
    std::int64_t seen_ns = 0;        ///< a replica that uses snapshots
    std::int64_t writer_ns = 0;      ///< such a replica that also writes
    std::int64_t from_start_ns = 0;  ///< a replica that starts from the first place
    std::string unusable{};          ///< If it is not empty, it says why the version has no snapshots.

    bool operator==(const VersionUse&) const = default;
};

struct ClaimedApplication {
    ApplicationId id = 0;
    std::string name;
    ReplicaRole role = ReplicaRole::kObserver;  ///< the highest that a replica has had
    Place first{};                              ///< Its state is empty here.
    std::uint64_t withdrawn_at = 0;         ///< the order's index when a snapshot was last withdrawn, or 0
    std::vector<std::byte> principal{};     ///< Only this one may run it. If it is empty, anybody may.
    std::vector<VersionUse> versions{};     ///< sorted by version
    std::vector<KeptSnapshot> snapshots{};  ///< of all versions, sorted by index and then by version
    Rules rules{};
    /// The log has no output whose cause follows the last switch. It is false if this member does not know.
    bool is_untried = false;

    /// Until the rules name one, it is the version that the log has recorded last, and a writer's if
    /// possible.
    [[nodiscard]] std::uint32_t active_version() const;

    /// These two return null if there is none.
    [[nodiscard]] const VersionUse* find_version(std::uint32_t version) const;
    [[nodiscard]] const KeptSnapshot* find_snapshot(std::uint32_t version, std::uint64_t index) const;
    bool operator==(const ClaimedApplication&) const = default;
};

struct Retirement {
    Place place;               ///< An application that registers under the name begins here at the earliest.
    bool is_reopened = false;  ///< A writer has opened the name since.

    bool operator==(const Retirement&) const = default;
};

/// A gateway's numbers at a branch. The fields are those of SourceState.
struct GatewayAtBranch {
    SourceId source = 0;
    std::uint32_t epoch = 0;
    std::uint64_t sequence = 0;
    std::uint64_t previous = 0;
    bool is_on_trial = false;

    bool operator==(const GatewayAtBranch&) const = default;
};

/// The order at the beginning of a history.
struct OrderAtBranch {
    Place place;  ///< `position` is that of the cluster's Branch, and `index` is the last one that survived.
    std::vector<GatewayAtBranch> gateways{};  ///< sorted by source; empty unless the branch has a cut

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
    /// Beyond this many, an application forgets the version without snapshots that was seen longest ago.
    static constexpr std::size_t kVersionsMax = 32;
    /// Beyond this many retired names, only those of sources are remembered.
    static constexpr std::size_t kRetiredMax = 4096;

    using Retirements = std::map<std::string, Retirement, std::less<>>;

    /// Sorted by id. Retired applications are not among them.
    [[nodiscard]] std::span<const ClaimedApplication> applications() const { return applications_; }
    /// These two return null if there is no such application.
    [[nodiscard]] const ClaimedApplication* find(ApplicationId id) const;
    [[nodiscard]] const ClaimedApplication* find(std::string_view name) const;
    /// The highest id that was ever assigned. Ids are never reused.
    [[nodiscard]] ApplicationId last_id() const { return last_id_; }

    [[nodiscard]] const Retirements& retirements() const { return retirements_; }
    /// Returns the name's last retirement, or null.
    [[nodiscard]] const Retirement* find_retirement(std::string_view name) const;
    /// Whether the name is retired, and nobody has opened or registered it since. The status hides it.
    [[nodiscard]] bool is_retired(std::string_view name) const;

    /// Members may remove the log before this place.
    [[nodiscard]] const Place& released() const { return released_; }

    /// The oldest comes first.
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
    /// Call it after the order has applied a batch. `entry` is all of it.
    void on_batch(std::span<const std::byte> entry, const OrderState& order) {
        if (has_untried_) [[unlikely]] {
            look_at_batch(entry, order);
        }
    }
    /// The log does not say what a refused output has answered, so that counts as written.
    void on_refused(const SourceState& source) { on_output(source, UINT64_MAX); }
    /// The log has an Opened event for this name.
    void on_opened(std::string_view name);
    /// A history begins at `position`. kRestored forgets all snapshots and the released place.
    void on_branch(std::int64_t position, BranchEffect effect, const OrderState& order);

    // The rest loads a member's snapshot. Each returns false if the part does not follow the previous ones.

    void restore(ApplicationId last_id, const Place& released);
    [[nodiscard]] bool restore(ClaimedApplication application);
    /// These four add to the application that was restored last.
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
    void take(const sbe::Decoder<Released>& entry, const Place& here, const OrderState& order);

    std::vector<ClaimedApplication> applications_;
    ApplicationId last_id_ = 0;
    Retirements retirements_;
    Place released_;
    std::vector<OrderAtBranch> branches_;
    std::uint64_t changes_ = 0;
    bool has_untried_ = false;
};

}  // namespace fulmar::sequencer
