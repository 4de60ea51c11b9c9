#include "load.h"

#include <algorithm>

namespace exchange {

int Load::send_due(fulmar::Instant now, const Send& send) {
    constexpr int burst = 64;  // then answers are read again
    for (int count = 0; count < burst; ++count) {
        const fulmar::Instant due_at = due(now);
        if (!may_send() || due_at > now) {
            return count;
        }
        if (request_.empty()) {
            request_ = next_request();
        }
        const fulmar::SendResult result = send(request_);
        if (!result) {
            return count;
        }
        // The round trip begins when the request was due: one that had to wait has waited.
        ledger_.ask(result.number(), request_, due_at);
        request_ = {};
        ++sent_;
    }
    return burst;
}

fulmar::Instant Load::next_due(fulmar::Instant now) const {
    return may_send() && request_.empty() ? due(now) : fulmar::Instant::never();
}

void Load::hear(const fulmar::Sequenced& message, fulmar::Instant now) {
    const auto answer = ledger_.hear(message);
    if (!answer) {
        return;
    }
    if (is_filling()) {
        ++filled_;
        start_ = now;
    } else {
        round_trips_.record((now - answer->asked).ns);
        longest_pause_ = std::max(longest_pause_, now - std::max(last_answer_, answer->asked));
    }
    last_answer_ = now;
    if (message.is_refused) {
        ++refused_;
        refusal_.assign(reinterpret_cast<const char*>(message.bytes.data()), message.bytes.size());
    }
    if (answer->accepted != 0) {
        flow_.accepted(answer->accepted);
        ++accepted_;
        if (options_.open > 0) {
            by_age_.push_back(answer->accepted);
        }
    }
}

std::span<const std::byte> Load::next_request() {
    if (is_filling()) {
        return flow_.next_resting();
    }
    // The ledger lags by the unanswered requests, so cancels alone would overshoot far.
    const bool may_cancel = sent_ % 2 == 0 && ledger_.open_orders() > options_.open;
    while (may_cancel && !by_age_.empty()) {
        const std::uint64_t oldest = by_age_.front();
        by_age_.pop_front();
        if (ledger_.is_open(oldest)) {
            return flow_.cancel(oldest);
        }
    }
    return flow_.next();
}

fulmar::Instant Load::due(fulmar::Instant now) const {
    if (options_.rate == 0 || is_filling()) {
        return now;
    }
    const double seconds = static_cast<double>(sent_ - options_.open) / static_cast<double>(options_.rate);
    return start_ + fulmar::nanoseconds(static_cast<std::int64_t>(seconds * 1e9));
}

}  // namespace exchange
