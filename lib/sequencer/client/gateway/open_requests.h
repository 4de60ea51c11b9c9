/// Keeps the requests of a Requester (fulmar/requester.h) until each is answered, refused or timed out. They
/// are kept even when the requester's gateway has to open again.
///
/// Requests enter the order first in, first out, and one application answers them in the same sequence. So
/// they form a queue, and no lookup is needed. Three cursors divide the queue:
///
///     from first_    seen in the feed, and waiting for their answers
///     from unseen_   sent, but not yet seen in the feed
///     from unsent_   not sent yet
/// threads: single-threaded. The class allocates only when it holds more requests, or longer ones, than ever
/// before.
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
    /// What completes a request: the application's answer, or the request's entry into the order. Both are
    /// reported as Answer::Outcome::kAnswered.
    enum class Awaits : std::uint8_t { kAnswer, kOrder };

    /// The deadline of a request with a timeout of 0.
    static constexpr Instant kAtOnce{};

    /// errors: a limit on messages in flight is reached.
    [[nodiscard]] Status add(std::span<const std::byte> bytes, Instant deadline, Requester::Callback callback,
        Awaits awaits = Awaits::kAnswer);
    /// The number of requests that have not ended.
    [[nodiscard]] std::size_t size() const { return open_; }
    [[nodiscard]] std::uint64_t ended() const { return bytes_.next() - 1 - open_; }
    /// The number of requests that may still enter the order.
    [[nodiscard]] std::size_t unordered() const { return open_ == 0 ? 0 : bytes_.next() - unseen_; }
    /// Passes the outcomes of all open requests to `callback` instead of their own callbacks. They no longer
    /// time out.
    void redirect(const Requester::Callback& callback);

    /// Returns the next request to send, if there is one. Call on_sent() if the gateway accepts it.
    [[nodiscard]] std::optional<std::span<const std::byte>> next_to_send();
    void on_sent(std::uint64_t sequence, Instant now = {});
    [[nodiscard]] bool has_unsent() const { return unsent_ < bytes_.next(); }
    /// Whether the next unsent request gets its number regardless of the window. One with a timeout of 0
    /// cannot wait, so those before it cannot either.
    [[nodiscard]] bool has_urgent() const { return unsent_ <= last_urgent_ || !at(unsent_).may_wait(); }
    /// Refuses each request that was added since the last call, if is_hopeless(deadline, unsent requests
    /// before it). Call this in each turn in which the gateway is held.
    void screen_new(
        Instant now, const std::function<bool(Instant, std::int64_t)>& is_hopeless, std::string_view why);
    /// The deadline by which the request of next_to_send() may be refused, or never().
    [[nodiscard]] Instant next_deadline() const {
        return at(unsent_).may_wait() ? at(unsent_).deadline : Instant::never();
    }
    void refuse_next(std::string_view why) { give_up(unsent_, why); }

    /// Call this when the feed delivers the gateway's own next message, or its refusal. Returns true if an
    /// Awaits::kOrder request has entered the order after its timeout.
    bool on_own(const Sequenced& message);
    /// Ends the request at the index `message.cause` with this answer. Returns false if no request waits for
    /// it.
    [[nodiscard]] bool on_answer(const Sequenced& message);
    /// The log has refused an answer as too long. The request ends, unless the application may send another
    /// answer.
    void on_long_answer(const LongAnswer& answer, std::size_t max_length);

    /// A new epoch has begun. The previous epoch's messages up to `sequenced` are in the order, and its later
    /// ones never will be. Those are sent again, unless they have timed out.
    void on_reopened(std::uint64_t sequenced);
    /// Whether any request that was sent has not ended yet.
    [[nodiscard]] bool awaits_answer() const;
    /// Ends all open requests that were sent, with the reason `why`. Call this when the feed will never show
    /// their outcome.
    void forget_sent(std::string_view why);

    /// What may explain a timeout.
    struct Suspicion {
        std::string cause{};  ///< It replaces the usual advice.
        std::string hint{};   ///< It is appended to the reason.
    };
    /// Ends the requests whose deadline has passed, and returns how many. The timeout of one that awaits only
    /// the order begins again at `waited_at`, when the gateway has last waited for its turn.
    int expire(Instant now, const std::function<Suspicion()>& suspect = {}, Instant waited_at = {});
    [[nodiscard]] Instant next_due() const { return open_ > 0 ? expiry_due_ : Instant::never(); }
    /// Ends all requests. With `is_order_lost`, none counts as being in the order any more.
    void abandon(std::string_view why, bool is_order_lost);

    /// Calls a user's callback. The first exception is kept for rethrow().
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
        kSent,     ///< The request was sent in the present epoch.
        kLogged,   ///< The log has the request or its refusal, and the feed will show which.
        kNowhere,  ///< The request will never enter the order.
    };
    struct Entry {
        Requester::Callback callback{};
        Instant deadline{};
        Duration timeout{};  ///< what was left when it was sent, or first held
        std::uint64_t sequence = 0;
        std::uint64_t index = 0;
        std::uint32_t long_answer = 0;  ///< the length of an answer that the log has refused
        Place place = Place::kUnsent;
        Awaits awaits = Awaits::kAnswer;
        bool is_open = false;

        [[nodiscard]] bool may_wait() const { return awaits == Awaits::kAnswer && deadline != kAtOnce; }
    };

    [[nodiscard]] Entry& at(std::uint64_t number) { return entries_[number & (entries_.size() - 1)]; }
    [[nodiscard]] const Entry& at(std::uint64_t number) const {
        return entries_[number & (entries_.size() - 1)];
    }
    void grow();
    void drop_ended();
    /// Ends a request and calls its callback. The callback may add requests, which invalidates references to
    /// entries.
    void end(std::uint64_t number, Answer::Outcome outcome, std::span<const std::byte> bytes);
    /// Ends a request without an answer. `why` may be empty.
    void give_up(std::uint64_t number, std::string_view why, std::string_view suspect = {});

    // A ring by request number; its size is a power of two.
    std::vector<Entry> entries_ = std::vector<Entry>(64);
    Outbox bytes_;  // the contents of the requests from unseen_ on
    std::uint64_t first_ = 1;
    std::uint64_t unseen_ = 1;
    std::uint64_t unsent_ = 1;
    std::uint64_t unscreened_ = 1;
    std::uint64_t last_urgent_ = 0;
    std::int64_t waiting_ = 0;  // the requests at Place::kUnsent
    std::size_t open_ = 0;
    Instant expiry_due_ = Instant::never();  // when expire() next scans; about the earliest deadline
    std::size_t max_length_ = 0;             // the log's limit, known once an answer has been too long
    Answer answer_;
    std::string why_;
    std::exception_ptr thrown_;
};

}  // namespace fulmar::sequencer
