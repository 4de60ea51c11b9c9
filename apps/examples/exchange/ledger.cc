#include "ledger.h"

#include "fulmar/sbe/dispatch.h"

namespace exchange {

void Ledger::ask(std::uint64_t number, std::span<const std::byte> request, fulmar::Instant now) {
    const auto order = sbe::Decoder<NewOrder>::decode(request);
    unanswered_[number] = {now, order ? order->get<"quantity">() : 0};
}

std::optional<Ledger::Answer> Ledger::hear(const fulmar::Sequenced& message) {
    if (message.is_refused) {
        const auto request = take_request(message.sequence);
        return request ? std::optional(Answer{request->asked}) : std::nullopt;
    }
    if (message.cause <= previous_) {
        return std::nullopt;
    }
    std::optional<Answer> answer;
    (void)sbe::dispatch<Reports>(message.bytes, [&](const auto& report) { answer = hear(message, report); });
    return answer;
}

std::optional<Ledger::Answer> Ledger::hear(
    const fulmar::Sequenced& message, const sbe::Decoder<Accepted>& accepted) {
    const auto request = take_request(message.answers);
    if (!request) {
        return std::nullopt;
    }
    open_[accepted.get<"order">()] = request->quantity;
    return Answer{request->asked, accepted.get<"order">()};
}

std::optional<Ledger::Answer> Ledger::hear(const fulmar::Sequenced& message, const sbe::Decoder<Rejected>&) {
    const auto request = take_request(message.answers);
    return request ? std::optional(Answer{request->asked}) : std::nullopt;
}

std::optional<Ledger::Answer> Ledger::hear(const fulmar::Sequenced&, const sbe::Decoder<Executed>& executed) {
    reduce(executed.get<"order">(), executed.get<"quantity">(), executed.get<"left">());
    return std::nullopt;
}

std::optional<Ledger::Answer> Ledger::hear(
    const fulmar::Sequenced& message, const sbe::Decoder<Cancelled>& cancelled) {
    reduce(cancelled.get<"order">(), cancelled.get<"quantity">(), 0);
    if (cancelled.get<"reason">() != CancelReason::kRequested) {
        return std::nullopt;
    }
    const auto request = take_request(message.answers);
    return request ? std::optional(Answer{request->asked}) : std::nullopt;
}

std::optional<Ledger::Request> Ledger::take_request(std::uint64_t number) {
    const auto found = unanswered_.find(number);
    if (found == unanswered_.end()) {
        ++surplus_answers_;
        return std::nullopt;
    }
    const Request request = found->second;
    unanswered_.erase(found);
    return request;
}

void Ledger::reduce(std::uint64_t order, std::uint32_t quantity, std::uint32_t left) {
    if (order <= previous_) {
        return;
    }
    const auto found = open_.find(order);
    if (found == open_.end() || found->second != quantity + left) {
        ++contradictions_;
    }
    if (left == 0) {
        open_.erase(order);
    } else {
        open_[order] = left;
    }
}

}  // namespace exchange
