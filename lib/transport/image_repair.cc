// Receiver agent: asking for what is missing, and the probes that show whether a repair is lost.
#include <algorithm>
#include <bit>

#include "base/plant.h"
#include "base/position.h"
#include "transport/image.h"

namespace fulmar::transport {

namespace {
/// A sender that does not answer is busy, or still within its linger of a repeat that was lost (a stock one's
/// is 100 of our retry intervals): asking at full pace would only add to its load.
constexpr std::int32_t kNakBackoffDoublings = 3;
/// That linger is over after so many. What is missing still was lost again and again, since machines have too
/// much to do: when a thousand streams go on asking at this pace, they never recover.
constexpr std::int32_t kNaksInLinger = 16;
constexpr std::int32_t kNakBackoffDoublingsMax = 10;
/// So many lost repairs of one gap are no chance. They take a second on a short path.
constexpr std::int32_t kNaksInVain = 32;
/// Every IPv4 path carries a UDP payload of this length.  source: RFC 791.
constexpr std::int64_t kSafePayload = 548;
constexpr Duration kAnsweredLately = seconds(2);
/// On a shorter path, a stall of either machine looks like a queue.
constexpr Duration kShortestQueuedPath = milliseconds(1);

/// Retry intervals until a gap is asked for again, which it was so many times before.
[[nodiscard]] constexpr std::int64_t nak_pause(std::int32_t naks) {
    const std::int32_t late = std::max(naks - kNaksInLinger, 0);
    return std::int64_t{1} << std::min(std::min(naks, kNakBackoffDoublings) + late, kNakBackoffDoublingsMax);
}
}  // namespace

/// The probe that follows this pause takes a round trip, so the first repeat comes after one and a half.
Duration Image::pause_after(std::int32_t repeats) const {
    const std::int64_t slower = nak_pause(repeats);
    return std::max(options_.nak_retry * slower,
        std::min(round_trip_.recent() / 2 * slower, options_.status_message_timeout));
}

/// A repair may wait in a queue until a later probe has come back. A sender that has never answered, or has
/// stopped answering, is asked by time alone.
bool Image::may_be_under_way(Instant now, const Gap& gap) const {
    return round_trip_.is_known() && !round_trip_.is_answered_since(gap.next_nak) &&
           now - gap.next_nak < std::max(options_.status_message_timeout, round_trip_.recent() * 4);
}

void Image::add_naks(Instant now, TransmitBatch& batch) {
    const std::size_t last = std::min(batch.size() + kNaksPerPass, TransmitBatch::kCapacity - paths_.size());
    std::int64_t ahead = 0;  // what earlier gaps lack
    bool needs_probe = false;
    next_repair_ = Instant::never();
    for (std::size_t i = 0; i < gaps_.size() && ahead < repairs_max() && !paths_.empty(); ++i) {
        Gap& gap = gaps_[i];
        if (gap.naks > 0 && gap.begin >= gap.asked_end) {
            gap = {gap.begin, gap.end, now};  // All that was asked for has come.
        }
        const bool is_due = now >= gap.next_nak || FULMAR_PLANTED(kNakWithoutDelay);
        const bool is_repeat = is_due && gap.naks > 0 && !FULMAR_PLANTED(kNakWithoutDelay);
        needs_probe |= is_repeat && !round_trip_.is_answered_since(gap.next_nak);
        if (!is_repeat || !may_be_under_way(now, gap)) {
            if (is_due && batch.size() < last) {
                ask_for(now, gap, ahead, batch);
            }
            next_repair_ = earlier(next_repair_, gap.next_nak);
        }
        ahead += gap.end - gap.begin;
    }
    if (needs_probe) {
        const auto next_probe = [this] {
            return round_trip_.last_probe() + pause_after(round_trip_.unanswered());
        };
        if (now >= next_probe() && batch.room() >= paths_.size()) {
            send_probe(now, batch);
        }
        next_repair_ = earlier(next_repair_, next_probe());
    }
}

/// Repairs are part of the flight. A sender that does not wait for this image must be caught up with, though.
std::int64_t Image::repairs_max() const {
    return options_.window.shrinks && is_heeded() ? window_.flight() : log_.term_length();
}

void Image::ask_for(Instant now, Gap& gap, std::int64_t ahead, TransmitBatch& batch) {
    FULMAR_SIM_ASSERT(options_.reliable, "an unreliable image sends no NAK");
    FULMAR_SIM_ASSERT(gap.begin >= consumed_position_, "no NAK asks for what was consumed");
    if (std::exchange(gap.is_unreported, false) && loss_ != nullptr) {
        loss_->on_loss(options_.correlation_id, gap.end - gap.begin);
    }
    // A sender ignores repeats for a while, so not each of them is a loss.
    if (std::has_single_bit(static_cast<std::uint32_t>(gap.naks)) && is_heeded() &&
        round_trip_.is_answered_since(gap.next_nak)) {
        window_.on_loss(gaps_.arrived(), std::min(gap.end, gap.asked_end) - gap.begin);
        plan_status_message();
    }
    const std::int64_t room = base::align_up<std::int64_t>(
        std::max<std::int64_t>(repairs_max() - ahead, options_.mtu), wire::kFrameAlignment);
    // What lies beyond the window would not be taken.
    const std::int64_t gap_end = std::min({gap.end, gap.begin + room, window_end()});
    const std::size_t before = batch.size();
    // A NAK names one term; a gap across the end of a term takes two.
    for (std::int64_t begin = gap.begin; begin < gap_end && batch.room() >= paths_.size();) {
        const std::int64_t term_end = (begin | (log_.term_length() - 1)) + 1;
        const std::int64_t end = std::min(gap_end, term_end);
        wire::Nak nak;
        nak.session_id = options_.session_id;
        nak.stream_id = options_.stream_id;
        nak.term_id = base::compute_term_id(begin, log_.shift(), options_.initial_term_id);
        nak.term_offset = base::compute_term_offset(begin, log_.term_length());
        nak.length = static_cast<std::int32_t>(end - begin);
        FULMAR_SIM_ASSERT(nak.length > 0 && nak.length <= log_.term_length() - nak.term_offset,
            "a sender refuses a NAK that leaves its term");
        for (const ImagePaths::Path& path : paths_.all()) {
            wire::write_nak(batch.add_control(wire::kNakLength, path.binding, path.control), nak);
        }
        gap.asked_end = begin = end;
    }
    // One of a group draws anew, and asks no sooner than one that is alone would.
    const Duration wait =
        nak_backoff_ ? std::max(pause_after(0), nak_backoff_->next()) : pause_after(gap.naks);
    gap.next_nak = FULMAR_PLANTED(kNakOnce) ? Instant::never() : now + wait;
    if (const auto sent = static_cast<std::int64_t>(batch.size() - before); sent > 0) {
        ++gap.naks;
        counters_.naks_sent.increment_relaxed(sent);
        system_[layout::SystemCounter::kNaksSent].increment_relaxed(sent);
    }
}

/// Data from below the highest position may show that a packet was late and not lost.
[[gnu::noinline]] GapList::Fit Image::fit_old(Instant now, std::int64_t begin, std::int64_t end) {
    if (const std::int64_t bytes = learns_reordering() ? late_bytes(now, begin, end) : 0;
        bytes > 0 && is_heeded()) {
        window_.on_late(bytes);
        plan_status_message();
    }
    return gaps_.fit(begin, end);
}

std::int64_t Image::late_bytes(Instant now, std::int64_t begin, std::int64_t end) {
    // Other receivers' NAKs and other senders also fill gaps and cause copies.
    const bool is_alone = !nak_backoff_ && paths_.size() == 1;
    const Gap* gap = gaps_.find(begin);
    if (gap == nullptr) {
        return is_alone ? reordering_.on_duplicate(begin, end) : 0;
    }
    if (gap->opened == Instant::never()) {
        return 0;
    }
    const Duration age = now - gap->opened;
    const std::int64_t filled = std::min(end, gap->end);
    if (age < round_trip_.least() / 2 || (is_alone && gap->naks == 0)) {
        reordering_.on_late(age);
        return filled - begin;
    }
    if (gap->naks <= 1) {
        reordering_.on_repair(begin, filled, age);
    }
    return 0;
}

/// Probes come back, and the repairs in front of them never do. A sender that has moved on sends none.
bool Image::loses_long_packets(Instant now) const {
    return gaps_.size() > 0 && gaps_[0].naks >= kNaksInVain && is_heeded() && !is_overtaken() &&
           std::min<std::int64_t>(gaps_[0].end - gaps_[0].begin, options_.mtu) > kSafePayload &&
           round_trip_.is_answered_since(now - kAnsweredLately);
}

void Image::send_probe(Instant now, TransmitBatch& batch) {
    wire::RttMeasurement probe;
    probe.flags = wire::flag::kReply;
    probe.session_id = options_.session_id;
    probe.stream_id = options_.stream_id;
    probe.echo_timestamp = now.ns;
    // A stock sender ignores this field of a request.
    const bool is_queued = round_trip_.recent() > round_trip_.least() * 2;
    probe.reception_delta = round_trip_.least() > kShortestQueuedPath && (is_queued || window_.is_congested())
                                ? round_trip_.recent().ns
                                : 0;
    probe.receiver_id = options_.receiver_id;
    for (const ImagePaths::Path& path : paths_.all()) {
        wire::write_rtt_measurement(
            batch.add_control(wire::kRttMeasurementLength, path.binding, path.control), probe);
    }
    round_trip_.on_probe(now);
}

void Image::on_rtt_measurement(
    Instant now, const wire::RttMeasurement& frame, const PacketOrigin& origin, TransmitBatch& batch) {
    if ((frame.flags & wire::flag::kReply) == 0) {
        if (round_trip_.on_answer(now, Instant{frame.echo_timestamp}) &&
            !window_.on_queueing(now, round_trip_.recent() - round_trip_.least())) {
            round_trip_.on_longer_path();
        }
        // After a round trip the repair would be there.
        reordering_.limit_to(std::min(round_trip_.recent(), options_.status_message_timeout));
        counters_.round_trip.set_relaxed(round_trip_.recent().ns);
        plan_status_message();
    } else if (!batch.full()) {
        wire::RttMeasurement reply = frame;
        reply.flags = 0;
        reply.reception_delta = 0;
        reply.receiver_id = options_.receiver_id;
        wire::write_rtt_measurement(
            batch.add_control(wire::kRttMeasurementLength, origin.binding, origin.control), reply);
    }
}

}  // namespace fulmar::transport
