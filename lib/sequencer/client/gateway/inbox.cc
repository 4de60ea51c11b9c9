#include "sequencer/client/gateway/inbox.h"

#include <utility>

#include "sequencer/client/ends.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/refusal.h"
#include "sequencer/order/sequenced.h"

namespace fulmar::sequencer {

int Inbox::take(std::span<const std::byte> message, const Gateway::Handler& handler) {
    const auto header = sbe::read_header<SequencerSchema>(message);
    if (!header) {
        return 0;  // an event of the cluster itself
    }
    // After a fence, the source's messages and their answers are the successor's.
    if (error_) [[unlikely]] {
        return 0;
    }
    // Every event has its index at the same offset.
    index_ = base::load_le<std::uint64_t>(
        message.data(), sbe::header_length<Batch> + sbe::offset_of<Batch, "index">);
    is_of_timer_ = (header->version & kOfTimers) != 0;
    const int delivered = dispatch(header->template_id, message, handler);
    handled_ = std::max(handled_, index_);
    return delivered;
}

std::uint64_t Inbox::first_cause(std::span<const std::byte> message, std::uint64_t until) const {
    const auto batch = sbe::Decoder<Batch>::decode(message);
    if (!batch || batch->get<"cause">() == 0 || batch->get<"cause">() > until ||
        own_.size() == OwnMessages::kRunsMax) {
        return 0;
    }
    const std::span<const std::byte> messages = message.subspan(batch->encoded_length());
    std::uint64_t first = 0;
    if (is_sound(messages, batch->get<"count">())) {
        each_message(*batch, messages, [&](const Sequenced& each) {
            if (delivers(each, false) && each.cause <= until && (first == 0 || each.cause < first)) {
                first = each.cause;
            }
        });
    }
    return first;
}

void Inbox::rewind() {
    from_ = std::max(from_, handled_ + 1);
    interrupted_at_ = 0;
    own_ = {};
}

inline int Inbox::dispatch(
    std::uint16_t template_id, std::span<const std::byte> message, const Gateway::Handler& handler) {
    switch (template_id) {
        case Batch::kId: return take_as<Batch>(message, handler);
        case Refused::kId: return take_as<Refused>(message, handler);
        case Opened::kId: return take_as<Opened>(message, handler);
        case Gone::kId: return take_as<Gone>(message, handler);
        default: return 0;  // ticks, and events that concern replicas
    }
}

template <class M>
int Inbox::take_as(std::span<const std::byte> message, const Gateway::Handler& handler) {
    const auto event = sbe::Decoder<M>::decode(message);
    return event ? on(*event, message.subspan(event->encoded_length()), handler) : 0;
}

int Inbox::on(
    const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages, const Gateway::Handler& handler) {
    const std::uint16_t count = batch.get<"count">();
    const bool is_own = batch.get<"source">() == owner_.id;
    index_ += count - 1U;
    if (!is_sound(messages, count)) [[unlikely]] {
        // No leader writes a malformed batch, but all readers must treat one the same way.
        return is_own ? refuse(batch, count - 1U, explain(RefusalReason::kMalformed), handler) : 0;
    }
    if (std::exchange(interrupted_at_, 0) == 0 && is_own) {
        own_.add({batch.get<"index">(), batch.get<"sequence">(), count});
        note_sequenced(batch.get<"epoch">(), batch.get<"sequence">() + count - 1);
    }
    int delivered = 0;
    each_message(batch, messages, [&](Sequenced& message) {
        if (delivers(message, is_own)) {
            handled_ = message.index;
            message.answers = message.cause == 0 || is_of_timer_ ? 0 : own_.find(message.cause);
            try {
                handler(message);
            } catch (...) {
                from_ = message.index + 1;
                interrupted_at_ = static_cast<std::uint16_t>(from_ - batch.get<"index">());
                throw;
            }
            ++delivered;
        }
    });
    return delivered;
}

int Inbox::on(
    const sbe::Decoder<Refused>& event, std::span<const std::byte>, const Gateway::Handler& handler) {
    const RefusalReason reason = event.get<"reason">();
    if (event.get<"source">() != owner_.id) {
        if (reason == RefusalReason::kTooLong && owner_.on_long_answer && index_ >= from_) {
            if (const auto answer = parse_long_answer(event.data<"awaited">());
                answer && answer->to == owner_.id) {
                owner_.on_long_answer(event.get<"source">(), *answer);
            }
        }
        return 0;
    }
    const bool is_unsent = reason == RefusalReason::kTooLong && event.get<"epoch">() == owner_.epoch &&
                           owner_.why_unsent != nullptr && !owner_.why_unsent->empty();
    const std::string why = is_unsent ? *owner_.why_unsent : explain(reason, event.data<"awaited">());
    if (event.get<"epoch">() == owner_.epoch &&
        (reason == RefusalReason::kAway || reason == RefusalReason::kLogFull)) {
        refused_ = event.get<"sequence">() + event.get<"count">() - 1;
        why_refused_ = why;
    }
    return refuse(event, 0, why, handler);
}

template <class M>
int Inbox::refuse(const sbe::Decoder<M>& event, std::uint64_t index_offset, const std::string& why,
    const Gateway::Handler& handler) {
    const std::uint16_t count = event.template get<"count">();
    Sequenced refused{.index = event.template get<"index">() + index_offset,
        .time_ns = event.template get<"time">() + static_cast<std::int64_t>(index_offset),
        .from = owner_.id,
        .sequence = event.template get<"sequence">(),
        .is_refused = true,
        .bytes = std::as_bytes(std::span(why))};
    note_sequenced(event.template get<"epoch">(), refused.sequence + count - 1);
    if (refused.index < from_) {
        return 0;
    }
    const std::uint16_t first = std::exchange(interrupted_at_, 0);
    refused.sequence += first;
    for (std::uint16_t i = first; i < count; ++i, ++refused.sequence) {
        interrupted_at_ = static_cast<std::uint16_t>(i + 1);
        handled_ = interrupted_at_ == count ? refused.index : handled_;  // they all have this index
        handler(refused);
    }
    interrupted_at_ = 0;
    return count - first;
}

int Inbox::on(const sbe::Decoder<Opened>& event, std::span<const std::byte>, const Gateway::Handler&) {
    const bool is_other = event.get<"index">() > owner_.opened_at && event.data<"name">() == owner_.name &&
                          event.get<"openId">() != owner_.open_id;
    if (is_other && !error_) {
        error_ = fenced(owner_.name);
    }
    return 0;
}

int Inbox::on(const sbe::Decoder<Gone>& event, std::span<const std::byte>, const Gateway::Handler&) {
    if (event.get<"source">() == owner_.id && event.get<"epoch">() == owner_.epoch && !error_) {
        error_ = event.get<"reason">() == GoneReason::kHalted ? halted(owner_.name) : given_up(owner_.name);
    }
    return 0;
}

}  // namespace fulmar::sequencer
