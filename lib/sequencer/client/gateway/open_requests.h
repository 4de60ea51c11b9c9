/// A requester's requests from their start to their end, through all epochs of its gateway.
///
/// Requests enter the order in the order in which they were made, and one application answers them in that
/// order. So they form a queue with three marks, and nothing is searched:
///
///     first_ ...... unseen_ ...... unsent_ ...... next
///       in the order     sent           waiting
///
/// threads: one. It allocates only when it holds more requests, or longer ones, than ever before.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/requester.h"
#include "sequencer/order/long_answer.h"
#include "sequencer/order/outbox.h"

namespace fulmar::sequencer {

class OpenRequests {
  public:
    /// What ends a request in the usual way. Both count as Answer::Outcome::kAnswered.
    enum class Awaits : std::uint8_t { kAnswer, kOrder };

    /// errors: a limit on messages in flight is reached.
    [[nodiscard]] Status add(std::span<const std::byte> bytes, Instant deadline, Requester::Callback callback,
        Awaits awaits = Awaits::kAnswer);
    /// The number that have not ended.
    [[nodiscard]] std::size_t size() const { return open_; }
    /// The number that may still enter the order.
    [[nodiscard]] std::size_t unordered() const { return open_ == 0 ? 0 : bytes_.next() - unseen_; }
    /// Gives the ends of all open requests to this callback instead of their own. They no longer time out.
    void redirect(const Requester::Callback& callback);

    /// Returns the next request for the gateway, if there is one. on_sent() follows if the gateway takes it.
    [[nodiscard]] std::optional<std::span<const std::byte>> next_to_send();
    void on_sent(std::uint64_t sequence);
    [[nodiscard]] bool has_unsent() const { return unsent_ < bytes_.next(); }

    /// The feed has the gateway's next message, or its refusal. Returns true if it awaited only the order,
    /// and has entered that after its timeout.
    bool on_own(const Sequenced& message);
    /// The application has answered the message at index `cause`. Returns false if no request waits for that.
    [[nodiscard]] bool on_answer(const Sequenced& message);
    /// The log has refused an answer. That ends its request, unless the application may send another one.
    void on_long_answer(const LongAnswer& answer, std::size_t max_length);

    /// A new epoch has begun. The order has the last one's messages up to this number, and never gets the
    /// others. Those are sent again, unless they have timed out.
    void on_reopened(std::uint64_t sequenced);
    /// Whether the order has a request that has not ended.
    [[nodiscard]] bool awaits_answer() const;
    /// The feed will show nothing of the requests that are sent. Those that are open end for this reason.
    void forget_sent(std::string_view why);

    /// Ends the requests whose time is up. Returns how many. What `suspect` returns ends their reason.
    int expire(Instant now, const std::function<std::string()>& suspect = {});
    [[nodiscard]] Instant next_due() const { return open_ > 0 ? expiry_due_ : Instant::never(); }
    /// Ends all requests. With `is_order_lost`, none counts as being in the order any more.
    void abandon(std::string_view why, bool is_order_lost);

    /// Calls a function of the user. The first exception is kept for rethrow().
    template <class Function, class Argument>
    void guarded(const Function& function, const Argument& argument) {
        try {
            function(argument);
        } catch (...) {
            thrown_ = thrown_ ? thrown_ : std::current_exception();
        }
    }
    void rethrow();

  private:
    enum class Place : std::uint8_t {
        kUnsent,
        kSent,     ///< in the present epoch
        kLogged,   ///< It is in the order or refused there, which the feed tells.
        kNowhere,  ///< It never enters the order.
    };
    struct Entry {
        Requester::Callback callback{};
        Instant deadline{};
        std::uint64_t sequence = 0;
        std::uint64_t index = 0;
        std::uint32_t long_answer = 0;  ///< the length of an answer that the log has refused
        Place place = Place::kUnsent;
        Awaits awaits = Awaits::kAnswer;
        bool is_open = false;
    };

    [[nodiscard]] Entry& at(std::uint64_t number) { return entries_[number & (entries_.size() - 1)]; }
    [[nodiscard]] const Entry& at(std::uint64_t number) const {
        return entries_[number & (entries_.size() - 1)];
    }
    void grow();
    void drop_ended();
    /// The callback may add requests, which moves the entries.
    void end(std::uint64_t number, Answer::Outcome outcome, std::span<const std::byte> bytes);
    /// Ends a request without an answer. `why` may be empty.
    void give_up(std::uint64_t number, std::string_view why, std::string_view suspect = {});

    std::vector<Entry> entries_ = std::vector<Entry>(64);  // by number; a power of two
    Outbox bytes_;                                         // of the requests from unseen_ on
    std::uint64_t first_ = 1;
    std::uint64_t unseen_ = 1;
    std::uint64_t unsent_ = 1;
    std::size_t open_ = 0;
    Instant expiry_due_ = Instant::never();  // No deadline is much earlier.
    std::size_t max_length_ = 0;             // of the log, once an answer has been too long
    Answer answer_;
    std::string why_;
    std::exception_ptr thrown_;
};

}  // namespace fulmar::sequencer
