/// What the manifests of a backup say: its pieces and snapshots, and what can be restored from them.
/// threads: values.  units: lengths in bytes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/manifest.h"
#include "sequencer/order/rule_history.h"

namespace fulmar::backup {

/// A part of the log without a gap. A restore to a place in it is complete from `restorable_from` on.
struct Stretch {
    Place begin;
    Place end;
    /// The oldest member's snapshot in it, or its beginning if that is position 0. Without either, the
    /// stretch can only be exported.
    std::optional<Place> base;
    /// From here to the end, each application can be rebuilt from what follows `base`.
    std::optional<Place> restorable_from;
    /// The applications that cannot be rebuilt at the stretch's end. `restorable_from` leaves them out.
    std::vector<ApplicationFacts> lacking;
};

struct KnownApplication {
    ApplicationFacts facts;
    std::int64_t retired_by = INT64_MAX;  ///< It was retired at or before this position.
    sequencer::RuleHistory rules{};       ///< as RuleSearch has found them
};

class Catalog {
  public:
    /// One for each manifest.
    struct Link {
        std::uint64_t number = 0;
        Hash hash{};
        std::uint64_t length = 0;  ///< of the manifest and its file together
    };
    template <class T>
    struct Listed : T {
        std::uint64_t manifest = 0;  ///< the number of the manifest that says it
    };

    /// Adds the next manifest. The first one may have any number. A pruning takes out what it has removed.
    /// errors: why it cannot follow the last one: "it ...". The catalog is unchanged then.
    [[nodiscard]] Status add(const Manifest& manifest, const Hash& hash, std::uint64_t length);

    /// The log has this application at `position`. The manifests may lack it, since only a leader lists it.
    void add_application(const ApplicationFacts& application, std::int64_t position);
    /// A change of an unknown application is ignored.
    void add_change(sequencer::ApplicationId application, const sequencer::RuleChange& change);
    /// A restore may use this snapshot only if its cut is at or after `position`.
    void set_usable_from(const sequencer::KeptSnapshot& snapshot, std::int64_t position) {
        usable_from_[SnapshotKey::of(snapshot)] = position;
    }

    /// From now on a pruning takes nothing out. It is for a directory that still has the pruned files.
    void keep_pruned() { keeps_pruned_ = true; }
    /// Takes out the manifests before this one.
    void forget_before(std::uint64_t manifest);

    [[nodiscard]] bool is_empty() const { return links_.empty(); }
    [[nodiscard]] const std::vector<Link>& links() const { return links_; }
    /// Returns the last manifest's link, or zeros if there is none.
    [[nodiscard]] Link head() const { return links_.empty() ? Link{} : links_.back(); }
    /// Returns the number of the manifest with this hash.
    [[nodiscard]] std::optional<std::uint64_t> find(const Hash& hash) const;
    [[nodiscard]] const cluster::HistoryId& history() const { return history_; }
    /// Returns the newest facts, or nothing if no manifest has any.
    [[nodiscard]] const std::optional<ClusterFacts>& cluster() const { return cluster_; }
    /// Returns all that any manifest names, the retired ones too.
    [[nodiscard]] const std::map<sequencer::ApplicationId, KnownApplication>& applications() const {
        return known_;
    }

    /// Pieces, gaps and snapshots are in the order of their positions.
    [[nodiscard]] const std::vector<Listed<Piece>>& pieces() const { return pieces_; }
    [[nodiscard]] const std::vector<Listed<Gap>>& gaps() const { return gaps_; }
    [[nodiscard]] const std::vector<Listed<MemberSnapshot>>& member_snapshots() const { return members_; }
    /// The list includes those that are withdrawn. A snapshot may lie outside every stretch.
    [[nodiscard]] const std::vector<Listed<ApplicationSnapshot>>& application_snapshots() const {
        return applications_;
    }
    [[nodiscard]] const std::vector<Listed<Pruning>>& prunings() const { return prunings_; }
    [[nodiscard]] bool is_withdrawn(const sequencer::KeptSnapshot& snapshot) const {
        return withdrawn_.contains(SnapshotKey::of(snapshot));
    }
    /// Returns when the last gap was recorded, or 0 without a gap.  units: ns since 1970
    [[nodiscard]] std::int64_t last_gap_ns() const { return last_gap_ns_; }
    /// Returns the position before which prunings have given up the snapshots, or 0.
    [[nodiscard]] std::int64_t pruned_until() const;
    /// Returns where the next piece must begin, or nothing before the first piece.
    [[nodiscard]] const std::optional<Place>& end() const { return end_; }

    /// Returns null if no piece holds the byte at this position.
    [[nodiscard]] const Piece* piece_at(std::int64_t position) const;
    /// Returns null if no piece holds this index.
    [[nodiscard]] const Piece* piece_with_index(std::uint64_t index) const;
    /// Returns the first piece that ends at or after this time, or null.
    [[nodiscard]] const Piece* piece_from_time(std::int64_t time_ns) const;

    /// Returns the first member's snapshot at or after this position, or null.
    [[nodiscard]] const MemberSnapshot* member_snapshot_from(std::int64_t position) const;
    /// Returns null if the backup has no snapshot of this version and place. Repeated hand-overs of a parked
    /// replica bring several, and it prefers the equal one.
    [[nodiscard]] const ApplicationSnapshot* find(const sequencer::KeptSnapshot& snapshot) const;
    [[nodiscard]] bool has(const sequencer::KeptSnapshot& snapshot) const {
        const ApplicationSnapshot* found = find(snapshot);
        return found != nullptr && found->kept.checksum == snapshot.checksum;
    }
    /// Whether a restore that cuts the log at this position may use the snapshot. It must not be withdrawn,
    /// and must not depend on an entry that the restore cuts off.
    [[nodiscard]] bool is_usable(const sequencer::KeptSnapshot& snapshot, std::int64_t cut) const;
    /// Returns those that are usable. The oldest comes first.
    [[nodiscard]] std::vector<sequencer::KeptSnapshot> snapshots_of(
        sequencer::ApplicationId application, std::int64_t cut) const;

    /// The oldest comes first.
    [[nodiscard]] std::vector<Stretch> stretches() const;

  private:
    [[nodiscard]] Status check(const Manifest& manifest) const;
    void learn(const ClusterFacts& facts);
    void find_restorable(Stretch& stretch) const;

    std::vector<Link> links_;
    cluster::HistoryId history_;
    std::optional<ClusterFacts> cluster_;
    std::map<sequencer::ApplicationId, KnownApplication> known_;
    std::vector<Listed<Piece>> pieces_;
    std::vector<Listed<Gap>> gaps_;
    std::vector<Listed<MemberSnapshot>> members_;
    std::vector<Listed<ApplicationSnapshot>> applications_;
    std::vector<Listed<Pruning>> prunings_;
    std::set<SnapshotKey> withdrawn_;
    std::map<SnapshotKey, std::int64_t> usable_from_;
    std::optional<Place> end_;
    std::int64_t last_gap_ns_ = 0;
    bool keeps_pruned_ = false;
};

}  // namespace fulmar::backup
