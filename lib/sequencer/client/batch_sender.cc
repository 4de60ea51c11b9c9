#include "sequencer/client/batch_sender.h"

#include <algorithm>

namespace fulmar::sequencer {

std::optional<BatchSender::Outgoing> BatchSender::next(bool is_last_call) {
    // Other replicas' copies may have been taken, even of messages that come into the outbox only now.
    if (const std::uint64_t open = std::max(outbox_.first(), std::min(taken_, outbox_.next()));
        next_.first < open) {
        go_to(open);
    }
    const bool is_full = outbox_.fill(next_, length_max_);
    if (next_.count == 0 || !(is_full || is_last_call)) {
        return std::nullopt;
    }
    return Outgoing{next_.first, next_.cause, next_.count, outbox_.messages(next_)};
}

void BatchSender::on_sent(Instant now) {
    if (!is_waiting()) {
        heard_at_ = moved_at_ = now;
    }
    go_to(next_.first + next_.count);
}

void BatchSender::on_progress(std::uint64_t next, std::uint64_t sequenced, Instant now) {
    heard_at_ = now;
    if (next != taken_ || sequenced > sequenced_) {
        moved_at_ = now;
        patience_ = kPatience;
    }
    taken_ = next;
    sequenced_ = std::max(sequenced_, sequenced);
}

void BatchSender::on_new_leader(Instant now) {
    go_to(outbox_.first());
    taken_ = next_.first;
    heard_at_ = moved_at_ = now;
    patience_ = kPatience;
}

void BatchSender::watch(Instant now) {
    const bool is_missing = taken_ < next_.first;
    if (!is_waiting() || now - (is_missing ? moved_at_ : heard_at_) < patience_) {
        return;
    }
    if (!is_missing) {
        taken_ = outbox_.first();  // the leader's last word was lost, and any message brings it again
    }
    go_to(std::max(taken_, outbox_.first()));
    heard_at_ = moved_at_ = now;
    patience_ = std::min(patience_ * 2, kPatienceMax);
}

void BatchSender::go_to(std::uint64_t number) {
    next_ = {.first = number};
}

}  // namespace fulmar::sequencer
