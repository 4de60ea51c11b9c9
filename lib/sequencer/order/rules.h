/// An application's rules: which version is active in each part of the log, and which messages are skipped
/// (lib/decisions/0069). Members, replicas and tools all use this class.
/// threads: plain values, with no shared state.
/// bounds: Rules::kChangesMax.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sequencer/order/kept_snapshot.h"

namespace fulmar::sequencer {

/// The versions that a build can act as.
struct VersionRange {
    std::uint32_t oldest = 0;
    std::uint32_t newest = 0;

    [[nodiscard]] bool has(std::uint32_t version) const { return oldest <= version && version <= newest; }
    bool operator==(const VersionRange&) const = default;
};

enum class ChangeKind : std::uint8_t {
    /// Records that `to` is the version that writes. This occurs only before the first switch.
    kAdopted = 0,
    kInPlace = 1,
    /// A hand-over begins. kDone or kCancelled ends it, and repeats all its fields except `logged_at`.
    kBegun = 2,
    kDone = 3,
    kCancelled = 4,
    kSkipped = 5,
    kOptional = 6,
    kRequired = 7,
    // The following kinds exist from Level::kRepair on.
    kTimerSkipped = 8,  ///< The timer `number()` does not fire at `index`.
    /// An operator has accepted the logged outputs and state hashes up to `index`. See revives().
    kAccepted = 9,
    kAbandoned = 10,  ///< Version `from` has written nothing, and its switch is undone.
    // These kinds appear only on the wire. They encode kInPlace to kCancelled with RuleChange::is_parked.
    kParkedInPlace = 17,
    kParkedBegun = 18,
    kParkedDone = 19,
    kParkedCancelled = 20,
};

/// A replica reports this as its number of outputs if it has thrown anywhere but in on_message.
inline constexpr std::uint64_t kUnskippable = UINT64_MAX;

/// The version under which the members list the snapshot that a parked replica hands over. The replica's own
/// version cannot be used, since it may already have a snapshot of that place in another layout.
inline constexpr std::uint32_t kVersionInTransit = UINT32_MAX;

struct RuleChange {
    ChangeKind kind = ChangeKind::kAdopted;
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::uint64_t index = 0;     ///< the last index of version `from`, or the index that is skipped
    std::int64_t position = 0;   ///< A state beyond this position belongs to version `to`.
    std::int64_t logged_at = 0;  ///< the log position at which this change's entry begins
    /// The change takes effect at the place where a replica is parked, which precedes the change's entry.
    bool is_parked = false;
    bool is_abandoned = false;  ///< set by Rules::apply() when a later change undoes this switch

    /// The 64-bit number that a change without versions, such as a timer's skip, stores in `from` and `to`.
    [[nodiscard]] std::uint64_t number() const { return std::uint64_t{from} << 32 | to; }
    void set_number(std::uint64_t number) {
        from = static_cast<std::uint32_t>(number >> 32);
        to = static_cast<std::uint32_t>(number);
    }
    /// Whether this is an acceptance after which the diverged replicas write again. That happens if no
    /// replica agreed with the order, and number() is then 1. `position` is then a start from before the
    /// divergence.
    [[nodiscard]] bool revives() const { return kind == ChangeKind::kAccepted && number() != 0; }
    [[nodiscard]] bool is_switch() const {
        return (kind == ChangeKind::kInPlace || kind == ChangeKind::kDone) && !is_abandoned;
    }
    /// Whether the change makes version `to` active.
    [[nodiscard]] bool activates() const { return is_switch() || kind == ChangeKind::kAbandoned; }
    /// Whether the change activates a version retroactively, for log that replicas may have read under other
    /// rules (lib/decisions/0087).
    [[nodiscard]] bool reaches_back() const {
        return kind == ChangeKind::kAbandoned || (is_parked && is_switch());
    }
    /// Whether the change ends the hand-over `open`, or a later one. Several hand-overs may begin at one
    /// parked place.
    [[nodiscard]] bool ends(const RuleChange& open) const {
        return (kind == ChangeKind::kDone || kind == ChangeKind::kCancelled) && logged_at >= open.logged_at;
    }
    /// The version under which the members list a hand-over's outgoing snapshot.
    [[nodiscard]] std::uint32_t outgoing() const { return is_parked ? kVersionInTransit : from; }
    [[nodiscard]] bool is_skip() const {
        return kind == ChangeKind::kSkipped || kind == ChangeKind::kTimerSkipped;
    }
    /// Whether `place` is where this hand-over's outgoing and incoming snapshots are taken.
    [[nodiscard]] bool hands_over_at(const Place& place) const {
        return place.index == index && place.position > position;
    }
    /// Whether a snapshot of `version` at `place` is this hand-over's outgoing or incoming one.
    [[nodiscard]] bool hands_over(std::uint32_t version, const Place& place) const {
        return hands_over_at(place) && (!is_parked || version == to || version == kVersionInTransit);
    }
    /// Describes the change as a sentence that lacks its subject, the application, such as `skips index 7`.
    [[nodiscard]] std::string text() const;
    bool operator==(const RuleChange&) const = default;
};

class Rules {
  public:
    static constexpr std::size_t kChangesMax = 256;

    /// Adds a change. Applying changes() in order to empty rules gives equal rules.
    void apply(const RuleChange& change);
    /// The remembered changes, oldest first.
    [[nodiscard]] std::span<const RuleChange> changes() const { return changes_; }
    /// Returns the change that the next apply() would displace, or null if there is still room.
    [[nodiscard]] const RuleChange* next_forgotten() const;

    /// These three functions return null if there is no such change. Undoing a switch counts as a switch.
    [[nodiscard]] const RuleChange* last(ChangeKind kind) const;
    [[nodiscard]] const RuleChange* last_switch() const;
    [[nodiscard]] const RuleChange* hand_over() const { return last(ChangeKind::kBegun); }

    /// These two functions return nothing while the log has not named a version.
    [[nodiscard]] std::optional<std::uint32_t> version_at(std::int64_t position) const;
    [[nodiscard]] std::optional<std::uint32_t> active() const { return version_at(INT64_MAX); }
    [[nodiscard]] bool is_optional() const { return last(ChangeKind::kOptional) != nullptr; }
    /// The skipped indexes, sorted.
    [[nodiscard]] std::vector<std::uint64_t> skipped() const;
    /// Whether a replica that does not support rules would compute different results.
    [[nodiscard]] bool binds() const {
        return last_switch() != nullptr || last(ChangeKind::kSkipped) != nullptr || has_repairs();
    }

    /// Whether a replica that supports only the rules of level 3 would compute different results.
    [[nodiscard]] bool has_repairs() const;

    /// Whether a state of this version at this place is known to have followed the rules, so that a replica
    /// may start from it.
    [[nodiscard]] bool admits(std::uint32_t version, const Place& place) const;
    [[nodiscard]] bool admits(const KeptSnapshot& snapshot) const {
        return admits(snapshot.version, snapshot.place);
    }
    /// Whether the members keep the snapshot. Besides the admitted ones, they keep those of an open
    /// hand-over, and those that undoing a switch may need.
    [[nodiscard]] bool keeps(const KeptSnapshot& snapshot) const;
    /// Whether a build can act as every version that is active after `position`, without a hand-over in
    /// between.
    [[nodiscard]] bool can_replay(VersionRange build, std::int64_t position) const;
    /// Whether a replica of this build loads the snapshot of the open hand-over.
    [[nodiscard]] bool hands_over_to(VersionRange build) const {
        const RuleChange* open = hand_over();
        return open != nullptr && build.has(open->to) && !build.has(open->from);
    }
    /// Whether the leader accepts the outputs of a replica that acted as `version` when it had read up to
    /// `position`. Later switches in place do not matter, because a replica either follows them or ends.
    [[nodiscard]] bool lets_write(std::uint32_t version, std::int64_t position) const;

    bool operator==(const Rules&) const = default;

  private:
    std::vector<RuleChange> changes_;
};

}  // namespace fulmar::sequencer
