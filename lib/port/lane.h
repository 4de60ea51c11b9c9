/// Where an inline driver lends a received frame to a client of its own thread, before the frame is in its
/// log. agent/fast_path.h is the driver's side, and has the conditions.
///
/// The driver offers a frame as the last act of a poll, and takes it back as the first act of its next call.
/// In between, a client may borrow the frame, and call the driver while it has it. The state lets only one of
/// them work on the driver at a time, so the program may move its driver to another thread at any moment.
/// threads: any. Only the thread that offered a frame can borrow it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "base/bytes.h"

namespace fulmar::port {

class alignas(base::kCacheLineBytes) Lane {
  public:
    /// What a client that has borrowed a frame asks of the driver.
    class Lender {
      public:
        /// Sends what was just appended to a publication's log. False: it stays for the sender.
        virtual bool answer(std::int64_t log_id) = 0;
        /// Inserts the frame into its log and frees its buffer. `was_read`: the frame was what the client
        /// waited for.
        virtual void settle(bool was_read) = 0;

      protected:
        ~Lender() = default;
    };

    struct Frame {
        const std::byte* bytes = nullptr;  ///< aligned as in a log
        std::int64_t position = 0;         ///< where it begins
        std::int32_t length = 0;           ///< aligned
    };

    /// What became of the last offer.
    enum class Return : std::uint8_t {
        kSettled,   ///< nothing is left to do
        kUnread,    ///< nobody has borrowed the frame: insert it and free its buffer
        kInUse,     ///< a handler is reading it: insert it and keep its buffer
        kStillOut,  ///< that handler is still reading
        kBack,      ///< that handler has returned: free the buffer
    };

    // ---- the driver ----------------------------------------------------------------------------------

    /// relaxed: a flag alone.
    [[nodiscard]] bool has_client() const { return has_client_.load(std::memory_order_relaxed); }
    /// SYNC(lane.state): acquire; pairs with the release in give_back(), and so sees what settle() did.
    [[nodiscard]] bool is_idle() const { return state_.load(std::memory_order_acquire) == State::kIdle; }

    /// Only while it is idle. The driver must call take_back() before it does anything else.
    void offer(Lender& lender, std::int64_t log_id, const Frame& frame) {
        lender_ = &lender;
        frame_ = frame;
        log_id_ = log_id;
        // relaxed: both are hints, and the state decides.
        thread_.store(__builtin_thread_pointer(), std::memory_order_relaxed);
        offered_.store(log_id, std::memory_order_relaxed);
        // SYNC(lane.state): release; pairs with the acquire in change().
        state_.store(State::kOffered, std::memory_order_release);
    }

    /// After this no client calls the driver.
    [[nodiscard]] Return take_back() {
        offered_.store(kNoLog, std::memory_order_relaxed);  // relaxed: a hint
        // The loop repeats only while another thread is in a Lender's function, which never waits.
        for (;;) {
            if (is_idle()) {
                return Return::kSettled;
            }
            if (change(State::kOffered, State::kIdle)) {
                return Return::kUnread;
            }
            if (change(State::kLent, State::kRecalled)) {
                return Return::kInUse;
            }
            if (change(State::kReturned, State::kIdle)) {
                return Return::kBack;
            }
            if (state_.load(std::memory_order_relaxed) == State::kRecalled) {  // relaxed: nothing follows
                return Return::kStillOut;
            }
        }
    }

    // ---- clients -------------------------------------------------------------------------------------

    /// A driver without a client in its process offers nothing.
    void attach_client() { has_client_.store(true, std::memory_order_relaxed); }

    /// Sends the frame that a handler has just appended to a publication's log. False: it stays for the
    /// sender.
    bool answer(std::int64_t log_id) {
        // relaxed: it spares offers outside of handlers the exchange.
        if (state_.load(std::memory_order_relaxed) != State::kLent || !is_own_thread() ||
            !change(State::kLent, State::kBusy)) {
            return false;
        }
        const bool has_left = lender_->answer(log_id);
        // SYNC(lane.state): release; pairs with the acquire in change().
        state_.store(State::kLent, std::memory_order_release);
        return has_left;
    }

    /// Borrows the frame for its scope, if one is offered that begins at `position` of this log and ends at
    /// `limit` or before. However the scope ends, the frame is in the log afterwards.
    class Loan {
      public:
        /// `lane` may be null.
        Loan(Lane* lane, std::int64_t log_id, std::int64_t position, std::int64_t limit) {
            // relaxed: borrow() looks again.
            if (lane != nullptr && lane->offered_.load(std::memory_order_relaxed) == log_id) [[unlikely]] {
                lane_ = lane->borrow(log_id, position, limit) ? lane : nullptr;
            }
        }
        ~Loan() {
            if (lane_ != nullptr) [[unlikely]] {
                lane_->give_back(true);
            }
        }
        Loan(const Loan&) = delete;
        Loan& operator=(const Loan&) = delete;

        explicit operator bool() const { return lane_ != nullptr; }
        [[nodiscard]] const Frame& frame() const { return lane_->frame_; }

      private:
        Lane* lane_ = nullptr;
    };

  private:
    enum class State : std::uint8_t {
        kIdle,      ///< the driver's
        kOffered,   ///< whoever comes first has it
        kLent,      ///< a handler runs
        kBusy,      ///< the client is in a Lender's function
        kRecalled,  ///< the driver was called while the handler runs
        kReturned,  ///< and the handler has ended since
    };
    static constexpr std::int64_t kNoLog = INT64_MIN;

    /// SYNC(lane.state): acquire and release; hands the driver's objects and the frame from one to the other.
    bool change(State from, State to) {
        return state_.compare_exchange_strong(from, to, std::memory_order_acq_rel);
    }
    [[nodiscard]] bool is_own_thread() const {
        return thread_.load(std::memory_order_relaxed) == __builtin_thread_pointer();  // relaxed: a hint
    }

    /// A reader that is elsewhere in the log has the frame inserted at once, and reads it from there.
    [[gnu::noinline]] bool borrow(std::int64_t log_id, std::int64_t position, std::int64_t limit) {
        if (!is_own_thread() || !change(State::kOffered, State::kLent)) {
            return false;
        }
        if (log_id_ == log_id && frame_.position == position && position + frame_.length <= limit) {
            return true;
        }
        give_back(false);
        return false;
    }

    [[gnu::noinline]] void give_back(bool was_read) {
        const bool is_ours = change(State::kLent, State::kBusy);
        if (is_ours) {
            offered_.store(kNoLog, std::memory_order_relaxed);  // relaxed: a hint
            lender_->settle(was_read);
        }
        // SYNC(lane.state): release; pairs with is_idle() and change(). The frame is read no more.
        state_.store(is_ours ? State::kIdle : State::kReturned, std::memory_order_release);
    }

    std::atomic<std::int64_t> offered_{kNoLog};
    std::atomic<const void*> thread_{nullptr};
    std::atomic<State> state_{State::kIdle};
    std::atomic<bool> has_client_{false};
    Lender* lender_ = nullptr;
    std::int64_t log_id_ = kNoLog;
    Frame frame_;
};

}  // namespace fulmar::port
