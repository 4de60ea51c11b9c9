#include "sequencer/client/batch_sender.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::sequencer {

std::optional<BatchSender::Outgoing> BatchSender::next(bool is_last_call) {
    // Skip messages that the leader has from another replica. It may have them before this outbox does.
    if (const std::uint64_t first_needed = std::max(outbox_.first(), std::min(expected_, outbox_.next()));
        next_.first < first_needed) {
        restart_at(first_needed);
    }
    const bool is_full = outbox_.fill(next_, length_max_);
    if (next_.count == 0 || !(is_full || is_last_call)) {
        return std::nullopt;
    }
    FULMAR_SIM_ASSERT(next_.first >= outbox_.first() && next_.first + next_.count <= outbox_.next(),
        "a batch has only messages that are in the outbox");
    FULMAR_SIM_ASSERT(
        next_.length <= length_max_ || next_.count == 1, "only a single message exceeds a frame");
    FULMAR_SIM_ASSERT(is_sound(outbox_.messages(next_), next_.count), "the leader can read the batch");
    return Outgoing{next_.first, next_.cause, next_.count, outbox_.messages(next_), next_.is_of_timers};
}

void BatchSender::on_sent(Instant now) {
    FULMAR_SIM_ASSERT(next_.count > 0, "next() has returned a batch");
    if (!is_waiting()) {
        acknowledged_at_ = advanced_at_ = now;
    }
    restart_at(next_.first + next_.count);
}

void BatchSender::on_progress(std::uint64_t next, std::uint64_t sequenced, Instant now) {
    acknowledged_at_ = now;
    if (next != expected_ || sequenced > sequenced_) {
        advanced_at_ = now;
        resend_wait_.reset();
    }
    expected_ = next;
    sequenced_ = std::max(sequenced_, sequenced);
}

void BatchSender::on_new_leader(Instant now) {
    restart_at(outbox_.first());
    expected_ = next_.first;
    acknowledged_at_ = advanced_at_ = now;
    resend_wait_.reset();
}

void BatchSender::watch(Instant now) {
    const bool is_missing = expected_ < next_.first;
    if (!is_waiting() || now - (is_missing ? advanced_at_ : acknowledged_at_) < resend_wait_.wait()) {
        return;
    }
    if (!is_missing) {
        // The leader's last acknowledgement was lost. Any resent message makes it send another one.
        expected_ = outbox_.first();
    }
    restart_at(std::max(expected_, outbox_.first()));
    acknowledged_at_ = advanced_at_ = now;
    resend_wait_.lengthen();
}

void BatchSender::restart_at(std::uint64_t number) {
    next_ = {.first = number};
}

}  // namespace fulmar::sequencer
