#include "backup/restore_survey.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace fulmar::backup {
namespace {

/// Returns where reading can stop. A damaged piece after the cut then does no harm.
std::int64_t end_of_wanted(const Catalog& catalog, const Bound& to, const RestoreRange& range) {
    const Piece* last = nullptr;
    if (to.is(Bound::Kind::kTime)) {
        // Several pieces may end at the same time.
        last = to.time_ns == INT64_MAX ? nullptr : catalog.piece_from_time(to.time_ns + 1);
    } else if (to.is(Bound::Kind::kNumber) && catalog.cluster()->is_sequencer) {
        last = catalog.piece_with_index(to.number);
    } else if (to.is(Bound::Kind::kNumber)) {
        return static_cast<std::int64_t>(to.number);
    }
    const std::int64_t end = range.stretch.end.position;
    return last == nullptr ? end : std::clamp(last->end.position, range.least_position, end);
}

}  // namespace

RestoreSurvey::RestoreSurvey(archive::StorageHub& hub, const Catalog& catalog, RestoreRequest request)
    : hub_(hub), catalog_(catalog), request_(std::move(request)) {
    auto range = find_range(catalog_, request_);
    if (!range) {
        fail(range.error());
        return;
    }
    range_ = *std::move(range);
    until_ = end_of_wanted(catalog_, request_.to, range_);
    search_ = std::make_unique<CutSearch>(*catalog_.cluster(), request_.to, range_.least_position);
    if (range_.member_snapshots.empty()) {
        begin_reading();
        return;
    }
    begin_ = range_.member_snapshots.back().place.position;
    snapshot_ = std::make_unique<cluster::SnapshotInput>(hub_, range_.member_snapshots.back().file.name,
        [this](std::span<const std::byte> record) { return search_->load(record); });
}

void RestoreSurvey::poll() {
    if (is_done_) {
        return;
    }
    if (later_limits_) {
        return read_later_limits();
    }
    if (last_piece_ != nullptr) {
        return read_last_piece();
    }
    if (!gaps_.empty()) {
        return read_after_gap();
    }
    reader_ == nullptr ? load_snapshot() : read_log();
}

void RestoreSurvey::begin_reading() {
    reader_ = std::make_unique<BackupReader>(hub_, catalog_, begin_, until_);
}

void RestoreSurvey::load_snapshot() {
    snapshot_->poll();
    if (!snapshot_->is_done()) {
        return;
    }
    const MemberSnapshot& listed = range_.member_snapshots.back();
    const bool is_other = snapshot_->head().position != begin_;
    if (snapshot_->error() || is_other) {
        return fail({ErrorCode::kGeneric,
            (snapshot_->error() ? snapshot_->error()->message
                                : listed.file.name + " is of another position") +
                ": fetch it from a copy of the backup, or do without it by --skip " + listed.file.name});
    }
    search_->begin_at(snapshot_->head(), listed.place);
    begin_reading();
}

void RestoreSurvey::read_log() {
    reader_->poll();
    while (const auto message = reader_->next()) {
        if (const Status taken = search_->take(*message); !taken) {
            error_ = taken.error();
        }
        if (error_ || search_->is_found()) {
            reader_->stop();
        }
    }
    if (!reader_->is_done()) {
        return;
    }
    if (const Status concluded = error_ ? Status(Unexpected{*error_}) : conclude(); !concluded) {
        return fail(concluded.error());
    }
    for (const Gap& gap : catalog_.gaps()) {
        if (!plan_.application_snapshots.empty() && gap.begin.position >= plan_.cut.place.position &&
            catalog_.member_snapshot_from(gap.end.position) != nullptr) {
            gaps_.push_back(gap);
        }
    }
    if (const Piece& last = catalog_.pieces().back();
        plan_.cut.backups.empty() && last.end.position > plan_.cut.place.position) {
        last_piece_ = std::make_unique<FileRead>(hub_, last.file);
        return;
    }
    look_at_next_gap();
}

/// Damage after the cut must not stop a restore.
void RestoreSurvey::read_last_piece() {
    last_piece_->poll();
    if (!last_piece_->is_done()) {
        return;
    }
    if (const std::unique_ptr<FileRead> read = std::move(last_piece_); !read->error()) {
        PieceMessages messages(catalog_.pieces().back().begin.position, read->bytes());
        while (const auto message = messages.next()) {
            note_backups(plan_.cut.backups, message->bytes);
        }
    }
    look_at_next_gap();
}

void RestoreSurvey::look_at_next_gap() {
    if (!gaps_.empty()) {
        after_gap_ = std::make_unique<sequencer::MemberOrder>();
        snapshot_ = std::make_unique<cluster::SnapshotInput>(hub_,
            catalog_.member_snapshot_from(gaps_.back().end.position)->file.name,
            [this](std::span<const std::byte> record) { return load_order_record(*after_gap_, record); });
    } else if (plan_.cluster.is_sequencer) {
        later_limits_.emplace(hub_, catalog_, plan_.cut.place.position, search_->state().claims().limits());
    } else {
        is_done_ = true;
    }
}

void RestoreSurvey::read_later_limits() {
    FULMAR_ASSERT(later_limits_.has_value(), "the limits are being read");
    auto& later = *later_limits_;
    is_done_ = later.poll();
    if (!is_done_) {
        return;
    }
    plan_.later_limits = later.changes();
    if (const auto& error = later.error()) {
        plan_.warnings.push_back(
            "limits on gateways may be older than the backup's end, so check them with `fulmar status`: " +
            error->message);
    }
}

/// No piece records a withdrawal in a gap. The state after the gap tells that there was one, but not which of
/// the snapshots that are gone it has hit.
void RestoreSurvey::read_after_gap() {
    snapshot_->poll();
    if (!snapshot_->is_done()) {
        return;
    }
    const Gap& gap = gaps_.back();
    const std::string where = "in the gap after index " + std::to_string(gap.begin.index);
    if (const auto& error = snapshot_->error()) {
        plan_.warnings.push_back(
            "a snapshot that is used here may have been withdrawn " + where + ": " + error->message);
    } else {
        for (const ApplicationSnapshot& used : plan_.application_snapshots) {
            const sequencer::ClaimedApplication* owner = after_gap_->claims().find(used.kept.application);
            if (owner != nullptr && owner->withdrawn_at >= std::max<std::uint64_t>(gap.begin.index, 1) &&
                owner->find_snapshot(used.kept.version, used.kept.place.index) == nullptr) {
                plan_.warnings.push_back("a snapshot of '" + owner->name + "' was withdrawn " + where +
                                         ": if it may be the one at index " +
                                         std::to_string(used.kept.place.index) + ", restore with --skip " +
                                         used.file.name);
            }
        }
    }
    gaps_.pop_back();
    look_at_next_gap();
}

Status RestoreSurvey::conclude() {
    if (reader_->error()) {
        return Unexpected{*reader_->error()};
    }
    Cut cut = search_->cut();
    const bool is_sequencer = catalog_.cluster()->is_sequencer;
    const std::string wanted = request_.to.text(is_sequencer ? "index" : "position");
    if (is_sequencer && request_.to.is(Bound::Kind::kNumber) && cut.place.index != request_.to.number) {
        return fulmar::fail(
            ErrorCode::kGeneric, "the backup's log does not hold " + wanted +
                                     ", although its manifests say so: run `fulmar backup verify`");
    }
    if (cut.place.time_ns == 0 && !request_.to.is(Bound::Kind::kEnd)) {
        return fulmar::fail(ErrorCode::kGeneric,
            "nothing had happened up to " + wanted + ": choose a later place from `fulmar backup list`");
    }
    // The manifests know the time of more kinds of entries, and one position is to have one time.
    if (const Piece* last = catalog_.piece_at(cut.place.position - 1);
        !is_sequencer && last != nullptr && last->end.position == cut.place.position) {
        cut.place.time_ns = std::max(cut.place.time_ns, last->end.time_ns);
    }
    const sequencer::MemberOrder& state = search_->state();
    FULMAR_TRY(plan, plan_restore(catalog_, request_, range_, std::move(cut), state.order(), state.claims()));
    plan_ = std::move(plan);
    return Done{};
}

void RestoreSurvey::fail(Error error) {
    error_ = std::move(error);
    is_done_ = true;
}

std::uint64_t RestoreSurvey::length_read() const {
    return reader_ == nullptr ? 0 : static_cast<std::uint64_t>(reader_->position() - begin_);
}

std::uint64_t RestoreSurvey::length_to_read() const {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(until_ - begin_, 0));
}

}  // namespace fulmar::backup
