#include "sequencer/places/stretch_scan.h"

#include <string>
#include <type_traits>

#include "cluster/log_messages.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::sequencer {
namespace {

/// This many are taken in one turn, so that the member's clients do not notice the scan.
constexpr int kScannedFramesMax = 256;

std::int64_t resume_position(PlaceIndex& index, std::int64_t stretch) {
    const auto& checkpoints = index.stretch(stretch)->run.checkpoints();
    return checkpoints.empty() ? stretch : checkpoints.back().place.position;
}

}  // namespace

StretchScan::StretchScan(archive::StorageHub& hub, const cluster::LogStore& log, PlaceIndex& index,
    std::int64_t stretch, const OrderState& now)
    : log_(log),
      index_(index),
      stretch_(stretch),
      cuts_(log.cuts()),
      message_at_(resume_position(index, stretch)),
      reader_(hub, {.recording_id = log.recording_id(),
                       .shape = log.shape(),
                       .session_id = 0,
                       .start_position = log.begin_position(),
                       .position = message_at_,
                       .read_length = log.options().io_length_max}) {
    if (const CheckpointRun& run = index.stretch(stretch)->run; !run.checkpoints().empty()) {
        order_ = run.order_at(run.checkpoints().back(), now);
        term_ = run.checkpoints().back().term;
    }
}

std::int64_t StretchScan::poll(Instant now) {
    const std::optional<std::int64_t> until = index_.unscanned_until(stretch_);
    // A cut rewrites the last files, and a purge removes the first ones.
    is_stopping_ = is_stopping_ || !until || error_ || log_.cuts() != cuts_ || log_.is_cutting();
    if (is_stopping_) {
        is_closed_ = reader_.close();
        return 0;
    }
    PlaceIndex::Stretch& stretch = *index_.stretch(stretch_);
    const std::int64_t from = reader_.position();
    (void)reader_.poll(now, {.until = *until, .recorded = *until});
    for (int frames = 0; frames < kScannedFramesMax && take_frame(stretch.run, *until); ++frames) {
    }
    error_ = error_ ? error_ : reader_.error();
    if (!error_) {
        const std::int64_t reached = reader_.position() >= *until ? *until : message_at_;
        stretch.scanned_until = std::max(stretch.scanned_until, reached);
    }
    return reader_.position() - from;
}

bool StretchScan::take_frame(CheckpointRun& run, std::int64_t until) {
    const cluster::FrameReader::Frame frame = reader_.peek(until);
    if (frame.bytes.empty()) {
        return false;
    }
    // A purge leaves whole segments, so the log may begin with stray fragments.
    if (const auto message = frame.is_padding ? std::nullopt : assembler_.take(frame.bytes)) {
        if (const Status taken = take_message(run, *message); !taken) {
            error_ = Error{ErrorCode::kGeneric, "the entry at position " + std::to_string(message_at_) +
                                                    " is invalid: " + taken.error().message};
            return false;
        }
        message_at_ = reader_.position() + frame.length;
    }
    reader_.pass(frame);
    return true;
}

Status StretchScan::take_message(CheckpointRun& run, std::span<const std::byte> message) {
    const auto header = sbe::read_header<SequencerSchema>(message);
    if (!header) {
        if (const auto event = sbe::Decoder<cluster::NewLeadershipTermEvent>::decode(message)) {
            if (!run.checkpoints().empty()) {
                // Padding before this entry may lie before a branch, and the term must not seem to end there.
                index_.note_term_end(term_, {reader_.position(), order_.index()});
            }
            term_ = event->get<"leadershipTermId">();
            index_.note_term(term_, message_at_);
        }
        return Done{};
    }
    switch (header->template_id) {
        case Batch::kId: return take_event<Batch>(run, message);
        case Opened::kId: return take_event<Opened>(run, message);
        case Gone::kId: return take_event<Gone>(run, message);
        case Refused::kId: return take_event<Refused>(run, message);
        case Tick::kId: return take_event<Tick>(run, message);
        case StateHash::kId: return take_event<StateHash>(run, message);
        case Diverged::kId: return take_event<Diverged>(run, message);
        case Snapshot::kId: return take_event<Snapshot>(run, message);
        case Instruction::kId: return take_event<Instruction>(run, message);
        default: return fail(ErrorCode::kGeneric, "its kind is unknown");
    }
}

template <class M>
Status StretchScan::take_event(CheckpointRun& run, std::span<const std::byte> message) {
    const auto event = sbe::Decoder<M>::decode(message);
    if (!event) {
        return fail(ErrorCode::kGeneric, std::string(sbe::to_string(event.error().fault)));
    }
    const std::uint64_t index = event->template get<"index">();
    const std::int64_t time_ns = event->template get<"time">();
    if (run.checkpoints().empty()) {
        // The entry before this one is gone. Its time was earlier, and its term the same.
        order_.restore(index - 1, index > 1 ? time_ns - 1 : 0);
        term_ = event->template get<"leadershipTerm">();
    }
    if (message_at_ >= run.due_at()) {
        run.add(order_, message_at_, term_);
    }
    if (!run.has_details()) {
        std::uint16_t more = 0;
        if constexpr (std::is_same_v<M, Batch>) {
            more = static_cast<std::uint16_t>(event->template get<"count">() - 1);
        }
        order_.restore(index + more, time_ns + more);
        return Done{};
    }
    if constexpr (std::is_same_v<M, Opened>) {
        index_.note_opening(order_, *event, message_at_);
        const SourceState* opened = nullptr;
        return order_.apply(*event, opened);
    } else {
        return order_.apply(*event);
    }
}

}  // namespace fulmar::sequencer
