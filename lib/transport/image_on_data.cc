// Receiver agent: packets in.
#include <algorithm>

#include "base/plant.h"
#include "base/position.h"
#include "term/rebuild.h"
#include "transport/idle_pause.h"
#include "transport/image.h"

namespace fulmar::transport {

using layout::SystemCounter;

/// Length the datagram covers in the stream: every frame whole, in sequence, of this stream, inside the
/// term. Only the last may be a PAD whose body did not travel. Zeros behind it are taken off `length`
/// (filling.h).
inline bool Image::packet_extent(const std::byte* packet, std::int32_t& length, std::int64_t& extent) const {
    const std::int32_t term_offset = base::load_le<std::int32_t>(packet, wire::field::kTermOffset);
    const std::int32_t room = log_.term_length() - term_offset;
    std::int32_t walked = 0;
    while (walked < length) {
        if (length - walked < wire::kDataHeaderLength) {
            return false;
        }
        const std::byte* frame = packet + walked;
        const std::int32_t frame_length = base::load_le<std::int32_t>(frame, wire::field::kFrameLength);
        if (frame_length < wire::kDataHeaderLength || frame_length > room - walked ||
            base::load_le<std::int32_t>(frame, wire::field::kTermOffset) != term_offset + walked) {
            extent = length = walked;
            return frame_length == 0;
        }
        const auto type = base::load_le<std::uint16_t>(frame, wire::field::kType);
        const std::int32_t aligned = wire::align_frame(frame_length);
        if (type == static_cast<std::uint16_t>(wire::FrameType::kPad)) {
            extent = walked + aligned;
            if (length - extent >= wire::kDataHeaderLength &&
                base::load_le<std::int32_t>(frame + aligned, wire::field::kFrameLength) == 0) {
                length = walked + aligned;
            }
            return walked + wire::kDataHeaderLength == length || walked + aligned == length;
        }
        if (type != static_cast<std::uint16_t>(wire::FrameType::kData)) {
            return false;
        }
        walked += aligned;
    }
    extent = walked;
    return walked == length;
}

/// For all in front of `position`, and for readers who look whether anything is there.
bool Image::has_pages(std::int64_t position) {
    if (pages_.cover(position)) {
        return true;
    }
    lacked_space_.store(true, std::memory_order_relaxed);
    return false;
}

void Image::heard(Instant now, const PacketOrigin& origin) {
    last_packet_ = now;
    if (!paths_.heard_as_usual(now, origin.binding)) [[unlikely]] {
        check_path(now, origin);
    }
}

/// A SETUP moves no path. It may come from another sender with the same session id, which must not take this
/// image's position for its own.
[[gnu::noinline]] void Image::check_path(Instant now, const PacketOrigin& origin) {
    constexpr int kSilenceShare = 10;
    if (paths_.heard(now, origin)) {
        // A merge drops its replay now, so the live sender's flow control must learn of this receiver.
        sm_due_ = true;
        show_paths();
    } else if (paths_.follow(now, origin, options_.liveness_timeout / kSilenceShare)) {
        round_trip_ = RoundTrip(now);
        sm_due_ = true;
    }
}

/// The way is alive, the image need not be: a sender that has left it behind asks for a new one, and sends
/// nothing else while it has no other receivers.
void Image::on_setup(Instant now, const PacketOrigin& origin, std::int64_t position) {
    if (is_rejected()) {
        return;
    }
    if (paths_.heard(now, origin)) {
        sm_due_ = true;
        show_paths();
    }
    on_beyond_window(now, origin, position);
}

void Image::on_data(Instant now, const PacketOrigin& origin, const std::byte* packet, std::int32_t length) {
    if (is_rejected() || state_.load(std::memory_order_relaxed) == State::kLinger) {
        return;
    }
    const std::int32_t term_id = base::load_le<std::int32_t>(packet, wire::field::kTermId);
    const std::int32_t term_offset = base::load_le<std::int32_t>(packet, wire::field::kTermOffset);
    const std::int32_t term_count = base::wrapping_subtract(term_id, options_.initial_term_id);
    if (term_count < 0 || term_offset < 0 || term_offset > log_.term_length() ||
        !base::is_aligned(term_offset, wire::kFrameAlignment)) {
        system_[SystemCounter::kInvalidPackets].increment_shared();
        return;
    }
    const std::int64_t position =
        base::compute_position(term_id, term_offset, log_.shift(), options_.initial_term_id);
    if (base::load_le<std::int32_t>(packet, wire::field::kFrameLength) == 0) {
        if (length == wire::kDataHeaderLength) {
            on_heartbeat(now, origin, position, base::load_le<std::uint8_t>(packet, wire::field::kFlags));
            on_proposed_pause(
                now, position, nanoseconds(base::load_le<std::int64_t>(packet, wire::field::kReservedValue)));
        } else {
            system_[SystemCounter::kInvalidPackets].increment_shared();
        }
        return;
    }
    std::int64_t extent = 0;
    if (!packet_extent(packet, length, extent)) {
        system_[SystemCounter::kInvalidPackets].increment_shared();
        return;
    }
    const std::int64_t end = position + extent;
    FULMAR_SIM_ASSERT(length <= extent && term_offset + extent <= log_.term_length(),
        "a checked packet lies within its term");
    // A window counts what travels: padding that begins in it may take the stream beyond its end.
    if (position + length > window_end()) {
        system_[SystemCounter::kFlowControlOverRuns].increment_relaxed();
        on_beyond_window(now, origin, position);
        return;
    }
    heard(now, origin);
    last_data_ = now;
    if (!has_pages(end)) [[unlikely]] {
        system_[SystemCounter::kFlowControlOverRuns].increment_relaxed();
        return;
    }
    switch (position >= gaps_.hwm() ? GapList::Fit::kNew : fit_old(now, position, end)) {
        case GapList::Fit::kNew: {
            FULMAR_SIM_ASSERT(
                position >= gaps_.contiguous(), "nothing is inserted where subscribers may read");
            const std::int64_t hwm = gaps_.hwm();
            if (gaps_.arrive(position, end, now + nak_delay_)) {
                stop_readers_at(end);
                std::byte* term = log_.term(base::partition_of_position(position, log_.shift()));
                term::insert(term, term_offset, packet, length);
                if (position > hwm) {
                    report_loss(now, hwm, position);
                }
                publish_positions();
            }
            break;
        }
        case GapList::Fit::kPartial:
            if (FULMAR_PLANTED(kPartialPacketWhole)) {
                (void)gaps_.arrive(position, end, now + nak_delay_);
                break;
            }
            insert_frames(now, position, packet, length);
            break;
        case GapList::Fit::kDuplicate:
            if (FULMAR_PLANTED(kDuplicateOverwrites)) {
                term::insert(log_.term(base::partition_of_position(position, log_.shift())), term_offset,
                    packet, length);
            }
            system_[SystemCounter::kFlowControlUnderRuns].increment_relaxed();
            break;
    }
}

bool Image::is_next(const std::byte* packet, std::uint32_t length) {
    if (length < wire::kDataHeaderLength) {
        return false;
    }
    // In 64 bits no length overflows, and a negative one is too long.
    const std::int64_t frame_length = base::load_le<std::uint32_t>(packet, wire::field::kFrameLength);
    if (base::align_up<std::int64_t>(frame_length, wire::kFrameAlignment) != length ||
        frame_length < wire::kDataHeaderLength) {
        return false;
    }
    const std::int64_t position = gaps_.hwm();
    const std::int64_t end = position + length;
    const std::int32_t term_offset = base::compute_term_offset(position, log_.term_length());
    const auto has = [packet](std::size_t field, auto value) {
        return base::load_le<decltype(value)>(packet, field) == value;
    };
    return has(wire::field::kVersion, wire::kFrameVersion) &&
           has(wire::field::kType, static_cast<std::uint16_t>(wire::FrameType::kData)) &&
           has(wire::field::kSessionId, options_.session_id) &&
           has(wire::field::kStreamId, options_.stream_id) &&
           has(wire::field::kTermId,
               base::compute_term_id(position, log_.shift(), options_.initial_term_id)) &&
           (has(wire::field::kTermOffset, term_offset) || FULMAR_PLANTED(kAnyFrameIsNext)) &&
           gaps_.size() == 0 && term_offset + std::int64_t{length} <= log_.term_length() &&
           end <= window_end() && !is_rejected() &&
           state_.load(std::memory_order_relaxed) == State::kActive && pages_.cover(end);
}

void Image::on_next(Instant now, const PacketOrigin& origin, const std::byte* packet, std::int32_t length) {
    const std::int64_t position = gaps_.hwm();
    const std::int64_t end = position + length;
    FULMAR_SIM_ASSERT(
        gaps_.size() == 0 && end <= window_end(), "the next frame follows no gap, and lies in the window");
    heard(now, origin);
    last_data_ = now;
    (void)gaps_.arrive(position, end, now);
    stop_readers_at(end);
    term::insert(log_.at(position), 0, packet, length);
    publish_positions();
}

/// Other receivers or spies may let the sender go on by more than it can send again. The image ends if its
/// subscribers have read everything and nothing useful comes, so that one where the sender is now can take
/// its place. A single packet proves nothing: it may be forged.
[[gnu::noinline]] void Image::on_beyond_window(
    Instant now, const PacketOrigin& origin, std::int64_t position) {
    // The part of the liveness timeout after which it ends. An image that has missed its very start waits
    // longer, since the next one may miss it too.
    constexpr int kLeftBehindShare = 25;
    constexpr int kMissedStartShare = 4;
    constexpr int kRoundTrips = 4;
    const bool is_of_only_sender = paths_.size() == 1 && paths_.all().front().binding == origin.binding;
    if (!is_of_only_sender || position + options_.mtu <= window_end() ||
        state_.load(std::memory_order_relaxed) != State::kActive) {
        return;
    }
    const bool has_nothing = gaps_.contiguous() == options_.initial_position;
    const Duration patience =
        options_.liveness_timeout / (has_nothing ? kMissedStartShare : kLeftBehindShare) +
        round_trip_.least() * kRoundTrips;
    if (!is_overtaken() || consumed_position_ < gaps_.contiguous()) {
        beyond_since_ = now;
    } else if (now - beyond_since_ >= patience) {
        is_left_behind_ = sm_due_ = true;
    }
}

/// What lies behind the end of a run of frames is of an earlier lap, and readers stop where a length is zero.
/// Before the frames in front of it: their first length is released, and takes this store along.
void Image::stop_readers_at(std::int64_t position) {
    FULMAR_SIM_ASSERT(
        position <= gaps_.hwm() && base::is_aligned<std::int64_t>(position, wire::kFrameAlignment),
        "readers stop at the end of a frame that has arrived");
    if (gaps_.is_missing(position) && !FULMAR_PLANTED(kImageEndLeftDirty)) {
        base::store_relaxed<std::uint64_t>(log_.at(position), 0, 0);
    }
}

/// A resend cut differently than the first time: takes the frames that are wholly missing, and never
/// writes over what a subscriber may be reading.
void Image::insert_frames(Instant now, std::int64_t position, const std::byte* packet, std::int32_t length) {
    std::int32_t walked = 0;
    while (walked < length) {
        const std::byte* frame = packet + walked;
        const std::int32_t extent =
            wire::align_frame(base::load_le<std::int32_t>(frame, wire::field::kFrameLength));
        const std::int64_t begin = position + walked;
        if (gaps_.fit(begin, begin + extent) == GapList::Fit::kNew &&
            gaps_.arrive(begin, begin + extent, now + nak_delay_)) {
            stop_readers_at(begin + extent);
            std::byte* term = log_.term(base::partition_of_position(begin, log_.shift()));
            const std::int32_t bytes = std::min(extent, length - walked);
            term::insert(term, base::compute_term_offset(begin, log_.term_length()), frame, bytes);
        }
        walked += extent;
    }
    publish_positions();
}

void Image::on_heartbeat(Instant now, const PacketOrigin& origin, std::int64_t position, std::uint8_t flags) {
    system_[SystemCounter::kHeartbeatsReceived].increment_relaxed();
    if (position < last_sm_position_ - log_.term_length()) {
        system_[SystemCounter::kFlowControlUnderRuns].increment_relaxed();
        return;
    }
    // A sender that heeds us stands in the window or, behind padding that begins in it, at the end of that
    // term. One that stands beyond went there for the sake of faster receivers.
    const bool is_ahead = position > window_end();
    const bool is_behind_padding = position == base::align_up<std::int64_t>(window_end(), log_.term_length());
    if (is_ahead && !is_behind_padding && position > last_sm_position_ + log_.term_length()) {
        // It has left us behind, and can no longer send what we lack.
        system_[SystemCounter::kFlowControlOverRuns].increment_relaxed();
        on_beyond_window(now, origin, position);
        return;
    }
    // While we lack what the window has room for, only data shows that such a sender still serves us.
    if (!is_ahead || gaps_.contiguous() + options_.mtu > window_end()) {
        heard(now, origin);
    } else if (!is_behind_padding) {
        on_beyond_window(now, origin, position);
    }
    const std::int64_t hwm = gaps_.hwm();
    if (position > hwm && has_pages(position) && gaps_.announce(position, now + nak_delay_)) {
        report_loss(now, hwm, position);
        publish_positions();
    }
    // One of several senders that ends leaves the stream to the others.
    if ((flags & wire::flag::kEndOfStream) != 0 && paths_.ended(origin.binding, position)) {
        // Another sender may have brought more before it fell silent.
        end_position_ = std::max(paths_.end_position(), gaps_.contiguous());
        log_.set_end_of_stream_position(end_position_);
        end_of_stream_.store(true, std::memory_order_release);
        if ((flags & wire::flag::kRevoked) != 0 && !revoked_) {
            revoked_ = true;
            base::store_release<std::uint8_t>(log_.metadata(), layout::log_field::kIsPublicationRevoked, 1);
            system_[SystemCounter::kPublicationImagesRevoked].increment_relaxed();
        }
    }
}

void Image::on_proposed_pause(Instant now, std::int64_t position, Duration pause) {
    if (pause > Duration{} && pause <= longest_pause(options_.liveness_timeout) && paths_.size() == 1 &&
        !is_rejected() && position == gaps_.contiguous()) {
        agreed_pause_ = pause;
        sm_deadline_ = paused_at_ = now;
    }
}

void Image::publish_positions() {
    FULMAR_SIM_ASSERT(consumed_position_ <= gaps_.contiguous() && gaps_.contiguous() <= gaps_.hwm(),
        "consumed <= contiguous <= highest position");
    FULMAR_SIM_ASSERT(gaps_.hwm() - consumed_position_ <= std::int64_t{2} * log_.term_length(),
        "the stream never laps its slowest subscriber");
    if (counters_.receiver_hwm.get_relaxed() != gaps_.hwm()) {
        counters_.receiver_hwm.set_release(gaps_.hwm());
    }
    if (counters_.receiver_position.get_relaxed() != gaps_.contiguous()) {
        counters_.receiver_position.set_release(gaps_.contiguous());
    }
}

/// [begin, end) has just become the last gap, or the end of it.
void Image::report_loss(Instant now, std::int64_t begin, std::int64_t end) {
    FULMAR_SIM_ASSERT(begin < end && end <= gaps_.hwm(), "only what is known to exist is lost");
    const std::int64_t bytes = end - begin;
    bool may_be_late = false;
    if (gaps_.size() > 0) {
        Gap& gap = gaps_[gaps_.size() - 1];
        if (gap.begin == begin) {
            gap.opened = now;
            gap.next_nak = gap.next_nak + reordering_.gap_timeout();
            gap.is_unreported = reordering_.gap_timeout() > Duration{};
        }
        may_be_late = gap.is_unreported;
    }
    next_repair_ = {};
    draw_nak_delay();
    if (is_heeded()) {
        window_.on_loss(gaps_.arrived(), bytes);
        plan_status_message();
    }
    if (loss_ != nullptr && !may_be_late) {
        loss_->on_loss(options_.correlation_id, bytes);
    }
}

}  // namespace fulmar::transport
