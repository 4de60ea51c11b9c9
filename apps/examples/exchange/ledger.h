/// What a gateway has asked for and what became of it: each request must be answered once, and what is said
/// of an order must add up.
/// threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <unordered_map>

#include "fulmar/application.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/time.h"
#include "messages.h"

namespace exchange {

class Ledger {
  public:
    /// A request that has its answer.
    struct Answer {
        fulmar::Instant asked;
        std::uint64_t accepted = 0;  ///< the new order; 0: this is another answer
    };

    /// previous: index of the last message of the gateway's life before this one, whose orders do not count.
    explicit Ledger(std::uint64_t previous) : previous_(previous) {}

    /// number: as Gateway::send gave it.
    void ask(std::uint64_t number, std::span<const std::byte> request, fulmar::Instant now);
    /// A message to this gateway. Nothing: it answers no request.
    std::optional<Answer> hear(const fulmar::Sequenced& message);

    [[nodiscard]] std::uint64_t unanswered() const { return unanswered_.size(); }
    [[nodiscard]] std::uint64_t open_orders() const { return open_.size(); }
    [[nodiscard]] bool is_open(std::uint64_t order) const { return open_.contains(order); }
    /// Answers to what was not asked, or was answered before.
    [[nodiscard]] std::uint64_t surplus_answers() const { return surplus_answers_; }
    /// Executions and cancels that do not fit what was known of their orders: one was lost or came twice.
    [[nodiscard]] std::uint64_t contradictions() const { return contradictions_; }

  private:
    struct Request {
        fulmar::Instant asked;
        std::uint32_t quantity = 0;  // of a new order
    };

    std::optional<Answer> hear(const fulmar::Sequenced& message, const sbe::Decoder<Accepted>& accepted);
    std::optional<Answer> hear(const fulmar::Sequenced& message, const sbe::Decoder<Rejected>& rejected);
    std::optional<Answer> hear(const fulmar::Sequenced& message, const sbe::Decoder<Executed>& executed);
    std::optional<Answer> hear(const fulmar::Sequenced& message, const sbe::Decoder<Cancelled>& cancelled);

    /// Nothing: nobody waits for this answer.
    std::optional<Request> take_request(std::uint64_t number);
    /// So much of an order is no longer open, and `left` should be what remains.
    void reduce(std::uint64_t order, std::uint32_t quantity, std::uint32_t left);

    const std::uint64_t previous_;
    std::unordered_map<std::uint64_t, Request> unanswered_;  // by number
    std::unordered_map<std::uint64_t, std::uint32_t> open_;  // quantity by order
    std::uint64_t surplus_answers_ = 0;
    std::uint64_t contradictions_ = 0;
};

}  // namespace exchange
