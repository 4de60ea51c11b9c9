/// Random orders and cancels for an exchange, at a given rate, with the check that each is answered once and
/// that what is said of an order adds up.
/// threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>

#include "base/histogram.h"
#include "fulmar/cluster/send_result.h"
#include "fulmar/time.h"
#include "ledger.h"
#include "order_flow.h"

namespace exchange {

class Load {
  public:
    struct Options {
        std::size_t rate = 1000;  ///< requests a second; 0: as many as the exchange takes
        std::size_t count = 10'000;
        std::size_t seed = 1;
        /// So many orders fill the books first, unpaced and unmeasured. Cancels of the oldest then keep that
        /// number open. 0: the books grow from nothing.
        std::size_t open = 0;
    };
    using Send = std::function<fulmar::SendResult(std::span<const std::byte>)>;

    /// previous: as Ledger has it.
    Load(const Options& options, std::uint64_t previous, fulmar::Instant now)
        : options_(options), flow_(options.seed), ledger_(previous), start_(now), last_answer_(now) {}

    /// Sends what is due, but not for long. Returns how many.
    int send_due(fulmar::Instant now, const Send& send);
    /// When the next request is due. One that must wait for an answer, or for room, has no time.
    [[nodiscard]] fulmar::Instant next_due(fulmar::Instant now) const;
    /// A message to this gateway.
    void hear(const fulmar::Sequenced& message, fulmar::Instant now);

    [[nodiscard]] bool is_answered() const {
        return sent_ == options_.open + options_.count && ledger_.unanswered() == 0;
    }
    /// Each request was answered once, all adds up, and the exchange has accepted an order. A refusal is an
    /// answer too, but an exchange that refuses everything does not work.
    [[nodiscard]] bool has_passed() const {
        return is_answered() && ledger_.surplus_answers() + ledger_.contradictions() == 0 && accepted_ > 0;
    }
    [[nodiscard]] const Ledger& ledger() const { return ledger_; }
    [[nodiscard]] const fulmar::base::Histogram& round_trips() const { return round_trips_; }
    [[nodiscard]] std::size_t sent() const { return sent_; }
    [[nodiscard]] std::size_t accepted() const { return accepted_; }
    /// Requests that the sequencer has refused, and its last reason.
    [[nodiscard]] std::size_t refused() const { return refused_; }
    [[nodiscard]] const std::string& refusal() const { return refusal_; }
    /// The longest time in which a request waited and no answer came.
    [[nodiscard]] fulmar::Duration longest_pause() const { return longest_pause_; }
    /// From the start, or from when the books were filled, to the last answer.
    [[nodiscard]] fulmar::Duration duration() const { return last_answer_ - start_; }
    [[nodiscard]] fulmar::Instant last_answer() const { return last_answer_; }

  private:
    /// While no engine lives, requests wait here. A gateway knows by its own numbers what is answered as long
    /// as that is among the latest that it sent.
    static constexpr std::size_t kUnansweredMax = 4096;

    [[nodiscard]] bool is_filling() const { return filled_ < options_.open; }
    [[nodiscard]] bool may_send() const {
        return sent_ < options_.open + (is_filling() ? 0 : options_.count) &&
               ledger_.unanswered() < kUnansweredMax;
    }
    [[nodiscard]] fulmar::Instant due(fulmar::Instant now) const;
    [[nodiscard]] std::span<const std::byte> next_request();

    const Options options_;
    OrderFlow flow_;
    Ledger ledger_;
    fulmar::base::Histogram round_trips_;
    std::span<const std::byte> request_{};  // was not taken yet; empty: there is none
    std::deque<std::uint64_t> by_age_;      // accepted orders, if their number is kept
    std::size_t sent_ = 0;
    std::size_t filled_ = 0;
    std::size_t accepted_ = 0;
    std::size_t refused_ = 0;
    std::string refusal_;
    fulmar::Instant start_;
    fulmar::Instant last_answer_;
    fulmar::Duration longest_pause_{};
};

}  // namespace exchange
