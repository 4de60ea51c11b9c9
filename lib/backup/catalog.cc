#include "backup/catalog.h"

#include <algorithm>

#include "backup/eras.h"

namespace fulmar::backup {
namespace {

std::int64_t position_of(const MemberSnapshot& snapshot) {
    return snapshot.place.position;
}

std::int64_t position_of(const ApplicationSnapshot& snapshot) {
    return snapshot.kept.place.position;
}

template <class T>
auto first_from(const std::vector<T>& snapshots, std::int64_t position) {
    return std::ranges::partition_point(
        snapshots, [&](const T& each) { return position_of(each) < position; });
}

template <class T>
void insert_in_order(std::vector<Catalog::Listed<T>>& snapshots, const T& snapshot, std::uint64_t manifest) {
    snapshots.insert(first_from(snapshots, position_of(snapshot)), {snapshot, manifest});
}

}  // namespace

Status Catalog::check(const Manifest& manifest) const {
    if (links_.empty()) {
        return Done{};
    }
    if (manifest.history != history_) {
        return fail(ErrorCode::kGeneric, "it is of history " + to_string(manifest.history) +
                                             ", and the backup is of " + to_string(history_));
    }
    if (manifest.number != head().number + 1 || manifest.previous != head().hash) {
        return fail(ErrorCode::kGeneric, "it does not have the SHA-256 of " + manifest_name(head().number));
    }
    const auto* piece = std::get_if<Piece>(&manifest.content);
    const auto* gap = std::get_if<Gap>(&manifest.content);
    const Place* begin = piece != nullptr ? &piece->begin : gap != nullptr ? &gap->begin : nullptr;
    if (begin != nullptr && end_ && *begin != *end_) {
        return fail(ErrorCode::kGeneric,
            "it does not continue the log, which ends at position " + std::to_string(end_->position));
    }
    return Done{};
}

Status Catalog::add(const Manifest& manifest, const Hash& hash, std::uint64_t length) {
    FULMAR_TRY_VOID(check(manifest));
    const FileEntry* file = manifest.file();
    links_.push_back({manifest.number, hash, length + (file != nullptr ? file->length : 0)});
    history_ = manifest.history;
    if (manifest.cluster) {
        learn(*manifest.cluster);
    }
    if (const auto* piece = std::get_if<Piece>(&manifest.content)) {
        pieces_.push_back({*piece, manifest.number});
        withdrawn_.insert(piece->withdrawn.begin(), piece->withdrawn.end());
        end_ = piece->end;
    } else if (const auto* gap = std::get_if<Gap>(&manifest.content)) {
        gaps_.push_back({*gap, manifest.number});
        end_ = gap->end;
        last_gap_ns_ = manifest.written_ns;
    } else if (const auto* of_member = std::get_if<MemberSnapshot>(&manifest.content)) {
        insert_in_order(members_, *of_member, manifest.number);
    } else if (const auto* of_application = std::get_if<ApplicationSnapshot>(&manifest.content)) {
        insert_in_order(applications_, *of_application, manifest.number);
    } else if (const auto* pruning = std::get_if<Pruning>(&manifest.content)) {
        prunings_.push_back({*pruning, manifest.number});
        forget_before(keeps_pruned_ ? 0 : pruning->first_kept);
        // A cut at a gap's end keeps its manifest, but the backup now begins there.
        std::erase_if(gaps_,
            [this](const auto& each) { return pieces_.empty() || each.manifest < pieces_.front().manifest; });
        last_gap_ns_ = gaps_.empty() ? 0 : last_gap_ns_;
    }
    return Done{};
}

void Catalog::learn(const ClusterFacts& facts) {
    cluster_ = facts;
    for (auto& each : known_) {
        each.second.retired_by = std::min(each.second.retired_by, facts.listed_at);
    }
    for (const ApplicationFacts& application : facts.applications) {
        KnownApplication& known = known_[application.id];
        known.facts = application;
        known.retired_by = INT64_MAX;
    }
}

void Catalog::add_application(const ApplicationFacts& application, std::int64_t position) {
    if (cluster_ && position > cluster_->listed_at && !known_.contains(application.id)) {
        known_[application.id].facts = application;
    }
}

void Catalog::add_change(sequencer::ApplicationId application, const sequencer::RuleChange& change) {
    if (const auto known = known_.find(application); known != known_.end()) {
        known->second.rules.add(change);
    }
}

void Catalog::forget_before(std::uint64_t manifest) {
    const auto is_removed = [&](const auto& each) { return each.manifest < manifest; };
    std::erase_if(links_, [&](const Link& each) { return each.number < manifest; });
    std::erase_if(pieces_, is_removed);
    std::erase_if(gaps_, is_removed);
    std::erase_if(members_, is_removed);
    std::erase_if(applications_, is_removed);
    std::erase_if(prunings_, is_removed);
}

std::optional<std::uint64_t> Catalog::find(const Hash& hash) const {
    const auto found = std::ranges::find(links_.rbegin(), links_.rend(), hash, &Link::hash);
    return found == links_.rend() ? std::nullopt : std::optional(found->number);
}

std::int64_t Catalog::pruned_until() const {
    if (pieces_.empty() || links_.front().number == 1) {
        return 0;
    }
    const MemberSnapshot* base = member_snapshot_from(pieces_.front().begin.position);
    return base != nullptr ? base->place.position : pieces_.front().begin.position;
}

const Piece* Catalog::piece_at(std::int64_t position) const {
    const auto found = std::ranges::partition_point(
        pieces_, [&](const Piece& each) { return each.end.position <= position; });
    return found != pieces_.end() && found->begin.position <= position ? &*found : nullptr;
}

const Piece* Catalog::piece_with_index(std::uint64_t index) const {
    const auto found =
        std::ranges::partition_point(pieces_, [&](const Piece& each) { return each.end.index < index; });
    return found != pieces_.end() && found->begin.index < index ? &*found : nullptr;
}

const Piece* Catalog::piece_from_time(std::int64_t time_ns) const {
    const auto found =
        std::ranges::partition_point(pieces_, [&](const Piece& each) { return each.end.time_ns < time_ns; });
    return found != pieces_.end() ? &*found : nullptr;
}

const MemberSnapshot* Catalog::member_snapshot_from(std::int64_t position) const {
    const auto found = first_from(members_, position);
    return found != members_.end() ? &*found : nullptr;
}

const ApplicationSnapshot* Catalog::find(const sequencer::KeptSnapshot& snapshot) const {
    const ApplicationSnapshot* found = nullptr;
    for (auto each = first_from(applications_, snapshot.place.position);
         each != applications_.end() && position_of(*each) == snapshot.place.position; ++each) {
        if (SnapshotKey::of(each->kept) == SnapshotKey::of(snapshot) &&
            (found == nullptr || each->kept.checksum == snapshot.checksum)) {
            found = &*each;
        }
    }
    return found;
}

bool Catalog::is_usable(const sequencer::KeptSnapshot& snapshot, std::int64_t cut) const {
    const auto from = usable_from_.find(SnapshotKey::of(snapshot));
    return !is_withdrawn(snapshot) && (from == usable_from_.end() || cut >= from->second);
}

std::vector<sequencer::KeptSnapshot> Catalog::snapshots_of(
    sequencer::ApplicationId application, std::int64_t cut) const {
    std::vector<sequencer::KeptSnapshot> snapshots;
    for (const ApplicationSnapshot& each : applications_) {
        if (each.kept.application == application && is_usable(each.kept, cut)) {
            snapshots.push_back(each.kept);
        }
    }
    return snapshots;
}

std::vector<Stretch> Catalog::stretches() const {
    std::vector<Stretch> stretches;
    for (const Piece& piece : pieces_) {
        if (stretches.empty() || stretches.back().end != piece.begin) {
            stretches.push_back({.begin = piece.begin});
        }
        stretches.back().end = piece.end;
    }
    for (Stretch& stretch : stretches) {
        find_restorable(stretch);
    }
    return stretches;
}

void Catalog::find_restorable(Stretch& stretch) const {
    Place from = stretch.begin;
    if (from.position > 0) {
        const MemberSnapshot* oldest = member_snapshot_from(from.position);
        if (oldest == nullptr || oldest->place.position > stretch.end.position) {
            return;
        }
        from = oldest->place;
    }
    stretch.base = from;
    for (const auto& [id, application] : known_) {
        const std::vector<Era> eras = eras_of(*this, application, stretch);
        if (const std::optional<Place> own = restorable_from(eras)) {
            from = later_place(from, *own);
        } else if (!eras.empty()) {
            stretch.lacking.push_back(application.facts);
        }
    }
    stretch.restorable_from = from;
}

}  // namespace fulmar::backup
