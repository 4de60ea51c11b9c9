#include "apps/examples/exchange/load.h"

namespace exchange {

int Load::send_due(fulmar::Instant now, const Send& send) {
    constexpr int burst = 64;  // then answers are read again
    for (int count = 0; count < burst; ++count) {
        const fulmar::Instant due_at = due(now);
        if (!may_send() || due_at > now) {
            return count;
        }
        if (request_.empty()) {
            request_ = flow_.next();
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
    round_trips_.record((now - answer->asked).ns);
    last_answer_ = now;
    if (message.is_refused) {
        ++refused_;
        refusal_.assign(reinterpret_cast<const char*>(message.bytes.data()), message.bytes.size());
    }
    if (answer->accepted != 0) {
        flow_.accepted(answer->accepted);
        ++accepted_;
    }
}

fulmar::Instant Load::due(fulmar::Instant now) const {
    if (options_.rate == 0) {
        return now;
    }
    const double seconds = static_cast<double>(sent_) / static_cast<double>(options_.rate);
    return start_ + fulmar::nanoseconds(static_cast<std::int64_t>(seconds * 1e9));
}

}  // namespace exchange
