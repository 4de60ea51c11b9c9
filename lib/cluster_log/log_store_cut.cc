// Ends, cuts and closes: what the catalog says, and when, so that every crash leaves a log.
#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "cluster_log/log_store.h"

namespace fulmar::cluster {

using archive::RecordingWriter;
using archive::SyncPolicy;
using archive::Truncation;

void LogStore::stop() {
    FULMAR_ASSERT(state_ == State::kTaking, "it is appended to");
    state_ = State::kStopping;
}

void LogStore::truncate(std::int64_t position) {
    FULMAR_ASSERT(state_ == State::kStill, "the log stands still before it is cut");
    FULMAR_ASSERT(position >= start_position_ && position <= end(), "it is cut where it is");
    if (position == end()) {
        return;
    }
    terms_.truncate(position);
    scan_ = LogScan(position, terms_.last_term());
    begin_cut();
}

void LogStore::purge(std::int64_t position) {
    FULMAR_ASSERT(position <= end(), "what is purged was appended");
    const std::int64_t base =
        archive::segment_base(start_position_, position, shape_.term_length, shape_.segment_length);
    if (purge_ != nullptr || base <= start_position_) {
        return;
    }
    start_position_ = base;
    catalog_->catalog().set_start_position(0, base);
    purge_ticket_ = catalog_->commit();
    purge_ = std::make_unique<archive::SegmentRemoval>(
        hub_, archive::SegmentRemoval::Range{.recording_id = recording_id_, .from = 0, .to = base});
}

void LogStore::drive_purge() {
    if (purge_ == nullptr) {
        return;
    }
    if (catalog_->is_persisted(purge_ticket_)) {
        purge_->allow();
    }
    purge_->poll();
    if (purge_->is_done()) {
        if (purge_->error()) {
            fail(*purge_->error());
        }
        purge_.reset();
    }
}

void LogStore::close() {
    is_closing_ = true;
    if (state_ == State::kTaking) {
        state_ = State::kStopping;
    }
}

bool LogStore::is_drained() const {
    return gathered_.empty() && writer_->written_position() == writer_->submitted_position() &&
           (options_.durability == raft::Durability::kMemory ||
               safe_position() == writer_->submitted_position());
}

void LogStore::drive(Instant now) {
    switch (state_) {
        case State::kStill: state_ = is_closing_ ? State::kClosing : state_; return;
        case State::kStopping:
            if (!is_drained()) {
                return;
            }
            source_.reset();
            source_id_ = -1;
            durable_ = end();  // or, in memory, as good as that: the consensus goes on from there
            state_ = State::kStill;
            if (scan_.position() > scan_.end()) {
                scan_.drop_tail();
                begin_cut();
            }
            return;
        case State::kEnding:
        case State::kRemoving:
        case State::kPreparing:
        case State::kReviving: return drive_cut(now);
        case State::kClosing: return drive_close(now);
        case State::kTaking:
        case State::kClosed: return;
    }
}

void LogStore::begin_cut() {
    ++cuts_;
    end_ring();
    partial_.clear();
    written_ = std::min(written_, end());
    durable_ = std::min(durable_, end());
    told_end_ = std::min(told_end_, end());
    told_durable_ = std::min(told_durable_, end());
    if (writer_ != nullptr) {
        recorded_end_ = writer_->submitted_position();
        writer_->finish();
    }
    has_stop_ = false;
    state_ = State::kEnding;
}

void LogStore::drive_cut(Instant now) {
    if (state_ == State::kEnding) {
        end_recording(now);
    } else if (state_ == State::kRemoving) {
        removal_->poll();
        if (removal_->is_done()) {
            const auto removal = std::exchange(removal_, nullptr);
            removal->error() ? fail(*removal->error()) : prepare();
        }
    } else if (state_ == State::kPreparing && writer_->is_ready()) {
        revive();
    } else if (state_ == State::kReviving && catalog_->is_persisted(ticket_)) {
        state_ = State::kStill;
    }
}

void LogStore::end_recording(Instant now) {
    // What the catalog says that there is, is there.
    if (!has_stop_ && (writer_ == nullptr || writer_->durable_position() >= end())) {
        set_stop(now);
        has_stop_ = true;
    }
    if (has_stop_ && catalog_->is_persisted(ticket_) && (writer_ == nullptr || writer_->is_finished())) {
        writer_.reset();
        remove_segments();
    }
}

/// The segments hold all that stays, so the ring's records count no more.
void LogStore::set_stop(Instant now) {
    if (!FULMAR_PLANTED(kRingOutlivesCut)) {
        catalog_->catalog().set_ring_generation(0);
    }
    catalog_->catalog().set_stop(0, end(), epoch_offset_ms_ + now.ns / 1'000'000);
    ticket_ = catalog_->commit();
}

/// What lies behind the end in its own segment is removed by the writer that goes on there.
void LogStore::remove_segments() {
    const std::int64_t own =
        archive::segment_base(start_position_, end(), shape_.term_length, shape_.segment_length);
    if (recorded_end_ < own + shape_.segment_length) {
        return prepare();
    }
    Truncation::Cut cut{
        .recording_id = recording_id_, .shape = shape_, .start_position = start_position_, .position = end()};
    for (std::int64_t base = own; base <= recorded_end_; base += shape_.segment_length) {
        if (base >= cut.position || cut.position == start_position_) {
            cut.bases.push_back(base);
        }
    }
    removal_ = std::make_unique<Truncation>(hub_, std::move(cut));
    state_ = State::kRemoving;
}

void LogStore::prepare() {
    const bool in_memory = options_.durability == raft::Durability::kMemory;
    writer_ = std::make_unique<RecordingWriter>(hub_, recording_id_, shape_, start_position_, end(),
        archive::WriterOptions{.extends = true,
            .sync = in_memory ? SyncPolicy::kInterval : SyncPolicy::kBatch,
            .sync_interval = options_.sync_interval});
    recorded_end_ = end();
    state_ = State::kPreparing;
}

void LogStore::revive() {
    archive::Catalog& catalog = catalog_->catalog();
    const archive::Recording recording = catalog.at(0);
    catalog.extend(0, recording.session_id, recording.control_session_id, recording.correlation_id);
    ticket_ = catalog_->commit();
    state_ = State::kReviving;
}

/// But for what waits for a catalog that an error has stopped.
bool LogStore::are_tasks_over() {
    if (removal_ != nullptr) {
        removal_->poll();
        if (removal_->is_done()) {
            removal_.reset();
        }
    }
    if (purge_ != nullptr && purge_->is_counted() && !catalog_->is_persisted(purge_ticket_) && error_) {
        purge_.reset();
    }
    return removal_ == nullptr && purge_ == nullptr;
}

void LogStore::drive_close(Instant now) {
    if (!are_tasks_over() || !close_ring(now)) {
        return;
    }
    if (writer_ != nullptr) {
        writer_->finish();
        if (!writer_->is_finished()) {
            return;
        }
        writer_.reset();
        if (!error_) {
            set_stop(now);
        }
    }
    // After an error the catalog stays as it is: the next start finds out where the log ends.
    if (error_ || catalog_->is_persisted(ticket_)) {
        state_ = State::kClosed;
    }
}

}  // namespace fulmar::cluster
