// Receiver agent: what goes back to the sender, and the window behind it.
#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "base/position.h"
#include "term/gap.h"
#include "transport/filling.h"
#include "transport/idle_pause.h"
#include "transport/image.h"

namespace fulmar::transport {

using layout::SystemCounter;

namespace {
/// A probe, a status message and the name of the session that answers.
constexpr std::size_t kFramesPerPath = 3;
static_assert(kFramesPerPath * ImagePaths::kPathsMax <= TransmitBatch::kCapacity);
/// An image that gets data without a pause, and loses none, measures its round trip so often.
constexpr Duration kProbeInterval = seconds(1);
constexpr std::int32_t kFirstProbes = 3;
/// On a shorter path, the machines' own delays make up the round trip, and a window is not to blame.
constexpr Duration kLongPath = milliseconds(5);
/// A probe that is slower than the quickest one by less than this has met no queue.
constexpr Duration kNoQueue = milliseconds(1);
}  // namespace

void Image::poll_transmit(Instant now, TransmitBatch& batch) {
    if (state_.load(std::memory_order_relaxed) == State::kLinger ||
        batch.room() < kFramesPerPath * paths_.size()) {
        return;
    }
    if (is_rejected()) {
        if (now >= sm_deadline_) {
            send_error(now, batch);
        }
        return;
    }
    move_window();
    if (sm_due_ || now >= sm_deadline_) {
        const bool draining = state_.load(std::memory_order_relaxed) == State::kDraining;
        watch_path(now, batch);
        send_status_message(now, batch, draining ? wire::flag::kSmEndOfStream : std::uint8_t{0});
        if (is_responding_) {
            send_response_setup(batch);
        }
    }
    if (gaps_.size() > 0) {
        if (options_.reliable) {
            add_naks(now, batch);
        } else {
            fill_gaps(now);
        }
    }
}

void Image::move_window() {
    const std::int64_t consumed = min_subscriber_position();
    FULMAR_SIM_ASSERT(consumed_position_ <= consumed && consumed <= gaps_.contiguous(),
        "consumption only grows, and never passes what has arrived");
    if (consumed != consumed_position_) {
        consumed_position_ = consumed;
        // SYNC(image.consumed): release; pairs with the conductor's acquire where a subscriber joins.
        consumed_.store(consumed, std::memory_order_release);
    }
    if (is_worth_telling(consumed)) {
        sm_due_ = true;
    }
}

/// The first probe leaves before the first status message, so that it meets none of this stream's data.
[[gnu::noinline]] void Image::watch_path(Instant now, TransmitBatch& batch) {
    const bool is_new = !round_trip_.is_known() && round_trip_.unanswered() < kFirstProbes;
    // A multicast group would hear the answer to each of its receivers.
    const bool repeats = options_.window.shrinks || !options_.nak_backoff;
    if (is_new ||
        (repeats && last_data_ - std::max(round_trip_.last_probe(), paused_at_) >= kProbeInterval)) {
        send_probe(now, batch);
    }
    paths_.check_next_address();
    window_.on_progress(now, gaps_.arrived(), round_trip_.least());
    counters_.window.set_relaxed(window_.flight());
    // relaxed: they tell of nothing else.
    loss_percent_.store(window_.loss_percent(), std::memory_order_relaxed);
    hindrance_.store(find_hindrance(now), std::memory_order_relaxed);
}

Image::Hindrance Image::find_hindrance(Instant now) const {
    if (loses_long_packets(now)) {
        return Hindrance::kLongPacketsLost;
    }
    const Duration least = round_trip_.least();
    if (window_.is_at_maximum() && is_heeded() && least >= kLongPath) {
        return Hindrance::kFlightMax;
    }
    // Many streams behind one bottleneck also lose packets at small windows, but they keep its queue full.
    const bool is_steady = window_.is_cut_in_vain() && is_heeded() && now - last_data_ < kProbeInterval &&
                           round_trip_.recent() - least < std::max(least / 4, kNoQueue);
    return is_steady ? Hindrance::kSteadyLoss : Hindrance::kNone;
}

void Image::send_status_message(Instant now, TransmitBatch& batch, std::uint8_t flags) {
    pages_.try_again();  // It invites data.
    wire::StatusMessage message;
    const Duration pause = flags == 0 ? std::exchange(agreed_pause_, {}) : Duration{};
    flags = pause > Duration{} ? kSmAgreesToPause : flags;
    // Zeros and joined datagrams would add to a bottleneck's load.
    const std::uint8_t offers = window_.is_congested() ? std::uint8_t{0} : kSmOffers;
    message.session_id = options_.session_id;
    message.stream_id = options_.stream_id;
    message.consumption_term_id =
        base::compute_term_id(consumed_position_, log_.shift(), options_.initial_term_id);
    message.consumption_term_offset = base::compute_term_offset(consumed_position_, log_.term_length());
    const std::int64_t limit = window_.limit(consumed_position_, gaps_.arrived());
    FULMAR_SIM_ASSERT(consumed_position_ < limit && limit - consumed_position_ <= log_.term_length() / 2,
        "the window is open, and a sender refuses more than half a term");
    message.receiver_window = static_cast<std::int32_t>(limit - consumed_position_);
    message.receiver_id = options_.receiver_id;
    message.has_group_tag = options_.group_tag.has_value();
    message.group_tag = options_.group_tag.value_or(0);
    const std::int32_t length =
        message.has_group_tag ? wire::kStatusMessageWithTagLength : wire::kStatusMessageLength;
    if (paths_.size() > 1 && paths_.expire(now, options_.path_timeout.value_or(options_.liveness_timeout))) {
        show_paths();
    }
    for (const ImagePaths::Path& path : paths_.all()) {
        message.flags =
            flags | (path.binding != nullptr && path.binding->is_socket ? offers : offers & kSmTakesZeros);
        wire::write_status_message(batch.add_control(length, path.binding, path.control), message);
        system_[SystemCounter::kStatusMessagesSent].increment_relaxed();
    }
    FULMAR_SIM_ASSERT(last_sm_position_ <= consumed_position_, "no status message takes consumption back");
    last_sm_position_ = consumed_position_;
    invited_ = std::max(invited_, limit);
    plan_status_message();
    // A sender that stands at the end of its window waits for this one message, and nothing tells us that it
    // was lost: it is repeated soon, and ever later while the window stays.
    const Duration soon = std::max(options_.status_message_probe_delay, round_trip_.recent() / 2);
    sm_interval_ = std::min(sm_due_ ? soon : sm_interval_ * 2, options_.status_message_timeout);
    sm_due_ = false;
    // The sender's next heartbeat ends a pause. This deadline serves if that does not come.
    sm_deadline_ = now + (pause > Duration{} ? pause + options_.status_message_timeout : sm_interval_);
}

void Image::send_response_setup(TransmitBatch& batch) {
    wire::ResponseSetup setup;
    setup.session_id = options_.session_id;
    setup.stream_id = options_.stream_id;
    setup.response_session_id = response_session_id_;
    for (const ImagePaths::Path& path : paths_.all()) {
        wire::write_response_setup(
            batch.add_control(wire::kResponseSetupLength, path.binding, path.control), setup);
    }
}

void Image::send_error(Instant now, TransmitBatch& batch) {
    for (const ImagePaths::Path& path : paths_.all()) {
        batch.add(
            reject_frame_.data(), reject_frame_length_, path.binding, path.control, TransmitBatch::Note());
        system_[SystemCounter::kErrorFramesSent].increment_relaxed();
    }
    sm_deadline_ = now + options_.status_message_timeout;
}

void Image::on_transmitted(const TransmitBatch& batch, std::size_t taken) {
    // NAKs repeat by themselves; a status message that did not get out would stall the sender.
    if (taken < batch.size()) {
        sm_due_ = true;
    }
}

/// Unreliable streams: what is missing after the delay becomes padding, so that readers go on.
void Image::fill_gaps(Instant now) {
    FULMAR_SIM_ASSERT(!options_.reliable, "a reliable stream is never padded over");
    while (gaps_.size() > 0 && now >= gaps_[0].next_nak) {
        const std::int64_t begin = gaps_[0].begin;
        const std::int64_t term_end = (begin | (log_.term_length() - 1)) + 1;
        const std::int64_t end = std::min(gaps_[0].end, term_end);
        if (!gaps_.arrive(begin, end, now)) {
            return;
        }
        stop_readers_at(end);
        term::write_padding_over(log_.default_header(),
            log_.term(base::partition_of_position(begin, log_.shift())),
            base::compute_term_id(begin, log_.shift(), options_.initial_term_id),
            base::compute_term_offset(begin, log_.term_length()), static_cast<std::int32_t>(end - begin));
        system_[SystemCounter::kLossGapFills].increment_relaxed();
        publish_positions();
    }
}

}  // namespace fulmar::transport
