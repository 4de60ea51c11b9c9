// Sender agent: what receivers send back.
#include <algorithm>

#include "base/plant.h"
#include "base/position.h"
#include "transport/idle_pause.h"
#include "transport/moving_address.h"
#include "transport/network_publication.h"

namespace fulmar::transport {

using layout::SystemCounter;

namespace {
/// However many ask, setups are no closer together than that.
constexpr Duration kSetupReplyInterval = milliseconds(1);

/// A receiver that several senders feed is as far as the fastest of them, which the others must go on
/// hearing.
/// source: Aeron since 1.52.3.
constexpr std::int64_t furthest_ahead(std::int32_t term_length) {
    return std::int64_t{term_length} + term_length / 2;
}
}  // namespace

bool NetworkPublication::on_status_message(
    Instant now, const wire::StatusMessage& message, const port::Endpoint& source) {
    const std::int32_t term_length = log_.term_length();
    const bool in_range = message.consumption_term_offset >= 0 &&
                          message.consumption_term_offset < term_length &&
                          base::is_aligned(message.consumption_term_offset, wire::kFrameAlignment) &&
                          message.receiver_window >= 0 && message.receiver_window <= term_length / 2;
    offers_ = options_.group ? std::uint8_t{0} : message.flags;
    if ((message.flags & wire::flag::kSendSetup) != 0) {
        if (!end_of_stream_.load(std::memory_order_acquire)) {
            setup_elicited_ = true;
            // Who asks does not wait for the rest of an interval that began for somebody else.
            next_setup_ = std::min(next_setup_, last_setup_ + kSetupReplyInterval);
            if (group_) {
                group_->on_setup(now, message, sender_limit_);
            }
            if (options_.is_response) {
                destination_ = receivers_.empty() ? source : destination_;
                follow_receiver(now, source, destination_, requester_heard_);
            }
        }
        return true;
    }
    if (!in_range) {
        system_[SystemCounter::kInvalidPackets].increment_shared();
        return false;
    }
    const std::int64_t position = base::compute_position(
        message.consumption_term_id, message.consumption_term_offset, log_.shift(), options_.initial_term_id);
    if (position > sender_position_ + furthest_ahead(term_length) || position < oldest_unconsumed()) {
        system_[SystemCounter::kStatusMessagesRejected].increment_relaxed();
        return false;
    }
    if ((message.flags & wire::flag::kSmEndOfStream) != 0) {
        confirmed_ = receivers_.remove(message.receiver_id) ? sender_position_ : confirmed_;
        if (group_) {
            group_->remove(message.receiver_id);
        }
        if (!options_.group) {
            receiver_saw_eos_.store(true, std::memory_order_release);
        }
        show_receivers();
        return true;
    }
    if (options_.is_response) {
        follow_receiver(now, source, destination_, requester_heard_);
    }
    receivers_.heard(message.receiver_id, now, position);
    confirmed_ = position;
    if (log_.is_unreachable()) {
        log_.set_unreachable(false);
    }
    if (!has_initial_connection_) {
        has_initial_connection_ = true;
        restart_heartbeats(now);
    }
    // An agreement at an earlier position may be older than the last data, so it ends no tail probes.
    if ((message.flags & kSmAgreesToPause) != 0 &&
        (position == sender_position_ || heartbeat_backoff_.wait() >= options_.heartbeat_interval)) {
        if (const Duration pause = proposed_pause(); pause > Duration{}) {
            next_heartbeat_ = next_expiry_check_ = now + pause;
        }
    }
    if (receiver_saw_eos_.load(std::memory_order_relaxed)) {  // relaxed: only this agent writes it
        receiver_saw_eos_.store(false, std::memory_order_release);
    }
    set_sender_limit(group_ ? group_->on_status_message(now, message, position, sender_limit_)
                            : position + message.receiver_window);
    show_receivers();
    update_connected();
    return true;
}

void NetworkPublication::on_nak(Instant now, const wire::Nak& nak) {
    const std::int32_t term_length = log_.term_length();
    const bool in_range = nak.term_offset >= 0 && nak.term_offset < term_length &&
                          base::is_aligned(nak.term_offset, wire::kFrameAlignment) && nak.length > 0 &&
                          nak.length <= term_length - nak.term_offset;
    if (!in_range) {
        system_[SystemCounter::kInvalidPackets].increment_shared();
        return;
    }
    counters_.naks_received.increment_relaxed();
    note_loss(now);
    const std::int64_t position =
        base::compute_position(nak.term_id, nak.term_offset, log_.shift(), options_.initial_term_id);
    if (position >= sender_position_ ||
        (position < retransmit_floor() && !FULMAR_PLANTED(kRetransmitTrustsNak))) {
        return;
    }
    const std::int64_t length = std::min<std::int64_t>(
        {nak.length, sender_position_ - position, std::int64_t{options_.flow_window_max}});
    FULMAR_SIM_ASSERT(
        length > 0 && position + length <= sender_position_, "only what was sent is sent again");
    const auto verdict = retransmits_.on_nak(now, position, static_cast<std::int32_t>(length));
    if (verdict == RetransmitHandler::Verdict::kOverflow) {
        system_[SystemCounter::kRetransmitOverflow].increment_relaxed();
    }
}

void NetworkPublication::on_rtt_measurement(const wire::RttMeasurement& request, port::Binding* binding,
    const port::Endpoint& source, TransmitBatch& batch) {
    if ((request.flags & wire::flag::kReply) == 0 || batch.full()) {
        return;
    }
    if (!options_.group) {
        least_probe_delay_ =
            std::clamp(Duration{request.reception_delta} / 4, Duration{}, options_.heartbeat_interval / 2);
    }
    wire::RttMeasurement reply = request;
    reply.flags = 0;
    reply.reception_delta = 0;
    wire::write_rtt_measurement(batch.add_control(wire::kRttMeasurementLength, binding, source), reply);
}

bool NetworkPublication::on_error(const wire::ErrorFrame& error) {
    const bool was_live = receivers_.remove(error.receiver_id);
    if (group_) {
        group_->remove(error.receiver_id);
    }
    show_receivers();
    if (was_live && receivers_.empty()) {
        update_connected();
    }
    return was_live;
}

}  // namespace fulmar::transport
