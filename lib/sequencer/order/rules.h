/// The rules under which an application handles each stretch of the log: the active version, and the skipped
/// messages (lib/decisions/0069). Members, replicas and tools all ask this class.
/// threads: values.  bounds: Rules::kChangesMax.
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
    kAdopted = 0,  ///< `to` is the version that writes. It occurs only before the first switch.
    kInPlace = 1,
    kBegun = 2,  ///< A hand-over begins. The next two end it, and repeat all its fields but `logged_at`.
    kDone = 3,
    kCancelled = 4,
    kSkipped = 5,
    kOptional = 6,
    kRequired = 7,
    // The following ones exist from Level::kRepair on.
    kTimerSkipped = 8,  ///< The timer `number()` does not fire at `index`.
    kAccepted = 9,      ///< The outputs and state hashes up to `index` stand. See revives().
    kAbandoned = 10,    ///< Version `from` has written nothing, and its switch is undone.
    // Only the wire has these. They stand for kInPlace to kCancelled with RuleChange::is_parked.
    kParkedInPlace = 17,
    kParkedBegun = 18,
    kParkedDone = 19,
    kParkedCancelled = 20,
};

/// A replica reports this as its number of outputs if it has thrown anywhere but in on_message.
inline constexpr std::uint64_t kUnskippable = UINT64_MAX;

/// The members list the snapshot that a parked replica hands over under this version. Its own version may
/// have a snapshot of that place already, and in another layout.
inline constexpr std::uint32_t kVersionInTransit = UINT32_MAX;

struct RuleChange {
    ChangeKind kind = ChangeKind::kAdopted;
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::uint64_t index = 0;     ///< the last index of version `from`, or the one that is skipped
    std::int64_t position = 0;   ///< A state beyond this position is one of version `to`.
    std::int64_t logged_at = 0;  ///< the log's end before this entry
    bool is_parked = false;      ///< It takes effect where a replica is parked, which is before its entry.
    bool is_abandoned = false;   ///< Rules::apply() sets it when a later change undoes this switch.

    /// A change that names no version keeps a number in `from` and `to`.
    [[nodiscard]] std::uint64_t number() const { return std::uint64_t{from} << 32 | to; }
    void set_number(std::uint64_t number) {
        from = static_cast<std::uint32_t>(number >> 32);
        to = static_cast<std::uint32_t>(number);
    }
    /// An acceptance has the number 1 if no replica agreed with the order. The diverged ones then write
    /// again. Its `position` is a start from before the divergence.
    [[nodiscard]] bool revives() const { return kind == ChangeKind::kAccepted && number() != 0; }
    [[nodiscard]] bool is_switch() const {
        return (kind == ChangeKind::kInPlace || kind == ChangeKind::kDone) && !is_abandoned;
    }
    /// Whether it makes version `to` active.
    [[nodiscard]] bool activates() const { return is_switch() || kind == ChangeKind::kAbandoned; }
    /// Whether it does so for log that replicas may have read under other rules (lib/decisions/0087).
    [[nodiscard]] bool reaches_back() const {
        return kind == ChangeKind::kAbandoned || (is_parked && is_switch());
    }
    /// Whether it ends the hand-over `open`, or a later one. Several may begin at one parked place.
    [[nodiscard]] bool ends(const RuleChange& open) const {
        return (kind == ChangeKind::kDone || kind == ChangeKind::kCancelled) && logged_at >= open.logged_at;
    }
    /// The version under which the members list a hand-over's first snapshot.
    [[nodiscard]] std::uint32_t outgoing() const { return is_parked ? kVersionInTransit : from; }
    [[nodiscard]] bool is_skip() const {
        return kind == ChangeKind::kSkipped || kind == ChangeKind::kTimerSkipped;
    }
    /// Whether this is the place of a hand-over's two snapshots.
    [[nodiscard]] bool hands_over_at(const Place& place) const {
        return place.index == index && place.position > position;
    }
    /// Whether this is one of those two.
    [[nodiscard]] bool hands_over(std::uint32_t version, const Place& place) const {
        return hands_over_at(place) && (!is_parked || version == to || version == kVersionInTransit);
    }
    /// A sentence for people, without its subject, which is the application.
    [[nodiscard]] std::string text() const;
    bool operator==(const RuleChange&) const = default;
};

class Rules {
  public:
    static constexpr std::size_t kChangesMax = 256;

    /// Applying changes() to empty rules gives equal rules.
    void apply(const RuleChange& change);
    /// The oldest comes first.
    [[nodiscard]] std::span<const RuleChange> changes() const { return changes_; }
    /// Returns the change that a further one would displace, or null if there is room.
    [[nodiscard]] const RuleChange* next_forgotten() const;

    /// These three return null if there is none. Going back counts as a switch.
    [[nodiscard]] const RuleChange* last(ChangeKind kind) const;
    [[nodiscard]] const RuleChange* last_switch() const;
    [[nodiscard]] const RuleChange* hand_over() const { return last(ChangeKind::kBegun); }

    /// These two are empty while the log has not named a version.
    [[nodiscard]] std::optional<std::uint32_t> version_at(std::int64_t position) const;
    [[nodiscard]] std::optional<std::uint32_t> active() const { return version_at(INT64_MAX); }
    [[nodiscard]] bool is_optional() const { return last(ChangeKind::kOptional) != nullptr; }
    /// The skipped indexes, sorted.
    [[nodiscard]] std::vector<std::uint64_t> skipped() const;
    /// Whether a replica that knows nothing of rules would compute something else.
    [[nodiscard]] bool binds() const {
        return last_switch() != nullptr || last(ChangeKind::kSkipped) != nullptr || has_repairs();
    }

    /// The same for a replica that knows only the rules of level 3.
    [[nodiscard]] bool has_repairs() const;

    /// Whether a state of this version at this place has followed the rules.
    [[nodiscard]] bool admits(std::uint32_t version, const Place& place) const;
    [[nodiscard]] bool admits(const KeptSnapshot& snapshot) const {
        return admits(snapshot.version, snapshot.place);
    }
    /// The members also keep the snapshots of an open hand-over, and those that going back may need.
    [[nodiscard]] bool keeps(const KeptSnapshot& snapshot) const;
    /// Whether a build knows the rules of all the log after this position.
    [[nodiscard]] bool can_replay(VersionRange build, std::int64_t position) const;
    /// Whether a replica of this build loads the snapshot of the open hand-over.
    [[nodiscard]] bool hands_over_to(VersionRange build) const {
        const RuleChange* open = hand_over();
        return open != nullptr && build.has(open->to) && !build.has(open->from);
    }
    /// Whether a replica's outputs count if it acted as this version when it had read up to this position.
    /// It follows later switches in place by itself, or ends.
    [[nodiscard]] bool lets_write(std::uint32_t version, std::int64_t position) const;

    bool operator==(const Rules&) const = default;

  private:
    std::vector<RuleChange> changes_;
};

}  // namespace fulmar::sequencer
