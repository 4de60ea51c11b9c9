#include "cluster_log/log_opening.h"

#include <string>
#include <utility>

#include "base/assert.h"
#include "cluster/export_advice.h"
#include "wire/frame.h"

namespace fulmar::cluster {

namespace {

/// Frames looked at in one poll.
constexpr int kFramesPerPoll = 4096;

std::string take_in_again() {
    return ": " + export_first() +
           "empty the member's directory and take it in again with `fulmar cluster replace ID`";
}

/// A log that looks damaged while its disk fails may be sound, and may be the only copy.
Error damage_error(const archive::StorageHub& hub, const std::string& why, const std::string& advice) {
    if (hub.disk_failures() > 0) {
        return {ErrorCode::kGeneric,
            "cannot open the cluster's log: " + why +
                ": keep the directory, fix its disk or its permissions, and restart the member"};
    }
    return {ErrorCode::kGeneric, "the cluster's log is damaged: " + why + advice};
}

}  // namespace

Status check_log_shape(const archive::Recording& recording, const LogOptions& options) {
    const auto shape = archive::SegmentShape::of(recording);
    if (!shape) {
        return Unexpected{shape.error()};
    }
    const auto differs = [](const char* what, std::int64_t theirs, std::int64_t ours) {
        return fulmar::fail(ErrorCode::kGeneric, std::string("the cluster's log was made with a ") + what +
                                                     " of " + std::to_string(theirs) + ", and " +
                                                     std::to_string(ours) + " is configured: set it back");
    };
    if (shape->term_length != options.term_length) {
        return differs("term length", shape->term_length, options.term_length);
    }
    if (shape->mtu != options.mtu && shape->mtu % wire::kFrameAlignment != 0) {
        // Earlier versions stored such a value. No driver publishes with it, so setting it back cannot help.
        return fulmar::fail(ErrorCode::kGeneric,
            "the cluster's log was made with an mtu of " + std::to_string(shape->mtu) +
                ", which cannot work because it is no multiple of 32: " + export_first() +
                "empty the member's directory and start again");
    }
    if (shape->mtu != options.mtu) {
        return differs("mtu", shape->mtu, options.mtu);
    }
    if (shape->stream_id != options.stream_id) {
        return differs("stream id", shape->stream_id, options.stream_id);
    }
    return Done{};
}

LogOpening::LogOpening(archive::StorageHub& hub, Subject subject)
    : hub_(hub),
      subject_(std::move(subject)),
      start_up_(hub, {.now_ms = subject_.epoch_ms, .replays_ring = true}),
      vote_(hub, subject_.fresh_disk),
      scan_(subject_.begin.position, subject_.begin.term),
      history_(subject_.begin.history, subject_.begin.position, subject_.begin.term),
      facts_{.terms = raft::TermTable({subject_.begin.term, subject_.begin.position}),
          .memberships = {{subject_.begin.position, subject_.begin.membership}},
          .end = subject_.begin.position,
          .commit = subject_.begin.position} {}

void LogOpening::poll(Instant now) {
    switch (state_) {
        case State::kStartUp: (void)start_up_.poll(now); return start_up_.is_done() ? on_started() : void();
        case State::kVote: vote_.poll(); return vote_.is_done() ? find_recording() : void();
        case State::kReplaying: replay_->poll(now); return replay_->is_done() ? on_replayed() : void();
        case State::kRenewing:
            (void)catalog_->poll();
            if (catalog_->error()) {
                fail(*catalog_->error());
            } else if (catalog_->is_persisted(ticket_)) {
                tidy();
            }
            return;
        case State::kTidying:
            removal_->poll();
            if (removal_->is_done()) {
                removal_->error() ? fail(*removal_->error()) : begin_scan();
            }
            return;
        case State::kScan: return scan(now);
        case State::kClosing:
            if (reader_->close()) {
                reader_.reset();
                error_ ? void(state_ = State::kDone) : make_store(now);
            }
            return;
        case State::kPreparing:
            (void)store_->poll(now);
            if (store_->error()) {
                fail(*store_->error());
            } else if (store_->is_still()) {
                state_ = State::kDone;
            }
            return;
        case State::kDone: return;
    }
}

void LogOpening::fail(Error error) {
    error_ = std::move(error);
    state_ = reader_ != nullptr ? State::kClosing : State::kDone;
}

void LogOpening::on_started() {
    notes_ = start_up_.notes();
    if (start_up_.error()) {
        return fail(*start_up_.error());
    }
    state_ = State::kVote;
}

void LogOpening::find_recording() {
    if (vote_.error()) {
        return fail(*vote_.error());
    }
    vote_file_ = std::make_unique<VoteFile>(hub_, vote_);
    catalog_ = std::make_unique<archive::CatalogFile>(
        hub_, start_up_.catalog_file(), start_up_.take_catalog(), true);
    archive::Catalog& catalog = catalog_->catalog();
    if (catalog.size() == 0) {
        if (const Status made = make_recording(catalog); !made) {
            return fail(made.error());
        }
    }
    const archive::Recording recording = catalog.at(0);
    if (const Status fits = check(recording); !fits) {
        return fail(fits.error());
    }
    replay_ = std::make_unique<RingReplay>(
        hub_, recording, *archive::SegmentShape::of(recording), catalog.ring_generation());
    state_ = State::kReplaying;
}

/// A snapshot may lie behind the segments and within the ring. So only now can the log be too short for it.
void LogOpening::on_replayed() {
    const auto replay = std::exchange(replay_, nullptr);
    if (replay->is_damaged()) {
        return fail(damage_error(hub_, replay->error()->message,
            take_in_again() +
                "; if no member has a sound log, keep the directory, and see \"A member's directory\" in deployment.md"));
    }
    if (replay->error()) {
        return fail(*replay->error());
    }
    archive::Catalog& catalog = catalog_->catalog();
    const RingTail& tail = replay->tail();
    catalog.set_ring_generation(0);
    if (!tail.bytes.empty()) {
        catalog.set_stop(0, tail.end(), subject_.epoch_ms);
        notes_.push_back(std::string(kRingFileName) + ": took " + std::to_string(tail.bytes.size()) +
                         " bytes that the segments lacked, up to " + std::to_string(tail.end()));
    }
    if (const std::int64_t begin = subject_.begin.position; begin > tail.end()) {
        catalog.set_start_position(0, begin);
        catalog.set_stop(0, begin, subject_.epoch_ms);
        ticket_ = catalog_->commit();
    }
    state_ = State::kRenewing;
}

/// An end of the process in the middle of a purge, or of this, leaves some.
void LogOpening::tidy() {
    const archive::Recording recording = catalog_->catalog().at(0);
    const std::int64_t first = archive::segment_base(recording.start_position, recording.start_position,
        recording.term_buffer_length, recording.segment_file_length);
    const bool is_anew = ticket_ != 0;
    removal_ = std::make_unique<archive::SegmentRemoval>(
        hub_, archive::SegmentRemoval::Range{
                  .recording_id = recording.id, .from = 0, .to = is_anew ? INT64_MAX : first});
    removal_->allow();
    state_ = State::kTidying;
}

void LogOpening::begin_scan() {
    const archive::Recording recording = catalog_->catalog().at(0);
    recorded_end_ = recording.stop_position;
    reader_ = std::make_unique<FrameReader>(hub_, FrameReader::Subject{.recording_id = recording.id,
                                                      .shape = *archive::SegmentShape::of(recording),
                                                      .session_id = recording.session_id,
                                                      .start_position = recording.start_position,
                                                      .position = subject_.begin.position,
                                                      .read_length = subject_.options.io_length_max});
    state_ = State::kScan;
}

/// It is stopped at its begin, as any log that was cut there, and goes on like one.
Status LogOpening::make_recording(archive::Catalog& catalog) const {
    if (const raft::Term term = vote_.promise().state.term; term > 0 && !subject_.has_old_copy) {
        return fulmar::fail(ErrorCode::kGeneric, "this member has taken part in term " +
                                                     std::to_string(term) + ", and its log is gone" +
                                                     take_in_again());
    }
    const LogOptions& options = subject_.options;
    const auto id = catalog.add({.start_timestamp = subject_.epoch_ms,
        .stop_timestamp = subject_.epoch_ms,
        .start_position = subject_.begin.position,
        .stop_position = subject_.begin.position,
        .initial_term_id = kLogInitialTermId,
        .segment_file_length = options.segment_length,
        .term_buffer_length = options.term_length,
        .mtu_length = options.mtu,
        .stream_id = options.stream_id,
        .stripped_channel = options.channel,
        .original_channel = options.channel,
        .source_identity = "cluster"});
    if (!id) {
        return Unexpected{id.error()};
    }
    return Done{};
}

Status LogOpening::check(const archive::Recording& recording) {
    if (recording.state != archive::RecordingState::kValid) {
        return fulmar::fail(
            ErrorCode::kGeneric, std::string("the cluster's log was deleted") + take_in_again());
    }
    for (const archive::DamagedRecording& damaged : start_up_.damaged()) {
        if (damaged.id == recording.id) {
            return Unexpected{damage_error(hub_, damaged.why, take_in_again())};
        }
    }
    FULMAR_TRY_VOID(check_log_shape(recording, subject_.options));
    lacks_begin_ = subject_.begin.position < recording.start_position;
    if (lacks_begin_) {
        return fulmar::fail(ErrorCode::kGeneric,
            "the cluster's log begins at position " + std::to_string(recording.start_position) +
                ", and what the member has of it "
                "ends at " +
                std::to_string(subject_.begin.position) + take_in_again());
    }
    return Done{};
}

void LogOpening::scan(Instant now) {
    (void)reader_->poll(now, {.until = recorded_end_, .recorded = recorded_end_});
    for (int frames = 0; frames < kFramesPerPoll && scan_next(); ++frames) {
    }
    if (reader_->error()) {
        return fail(*reader_->error());
    }
    if (scan_.position() >= std::min(recorded_end_, subject_.until) && !error_) {
        facts_.end = scan_.end();
        name_disk();
        state_ = State::kClosing;
    }
}

/// Scans the next frame. False: no frame has been read yet.
bool LogOpening::scan_next() {
    const FrameReader::Frame frame = reader_->peek(recorded_end_);
    if (frame.bytes.empty() || scan_.position() >= subject_.until) {
        return false;
    }
    if (frame.is_padding) {
        scan_.skip_padding(frame.length);
    } else if (const Status status = scan_.take(frame.bytes); !status) {
        fail({status.error().code, status.error().message + take_in_again()});
        return false;
    } else {
        history_.take(frame.bytes, scan_.position());
    }
    note_found();
    reader_->pass(frame);
    return true;
}

void LogOpening::note_found() {
    for (const raft::TermEntry& entry : scan_.terms()) {
        facts_.terms.add(entry);
    }
    facts_.memberships.insert(
        facts_.memberships.end(), scan_.memberships().begin(), scan_.memberships().end());
    scan_.clear();
}

void LogOpening::name_disk() {
    const bool in_memory = subject_.options.durability == raft::Durability::kMemory;
    const bool is_whole = !in_memory || is_untouched_branch(vote_.promise(), facts_.terms.last_term(),
                                            facts_.memberships.back().membership);
    disk_ = is_whole ? vote_.promise().disk : subject_.fresh_disk;
    vote_file_->set_owner(in_memory ? subject_.member : raft::kNobody);
}

void LogOpening::make_store(Instant now) {
    store_ = std::make_unique<LogStore>(hub_, subject_.options,
        LogStore::Init{.catalog = std::move(catalog_),
            .terms = facts_.terms,
            .end = facts_.end,
            .recorded_end = recorded_end_,
            .epoch_offset_ms = subject_.epoch_ms - now.ns / 1'000'000});
    state_ = State::kPreparing;
}

}  // namespace fulmar::cluster
