/// Which streams an agent serves in each duty cycle, and when it comes back to the others. Those that rest
/// cost a cycle nothing.
/// threads: one agent.  Bounds: memory is taken where streams are added, none in a duty cycle.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <vector>

#include "fulmar/time.h"

namespace fulmar::transport {

/// A thread that sleeps may be so late for a timer with this interval, which only keeps a stream alive.
[[nodiscard]] constexpr Duration keep_alive_slack(Duration interval) {
    return std::min(interval / 10, milliseconds(10));
}

/// Where a stream stands in its schedule.  owner: the schedule's agent.
struct Turn {
    std::size_t index = 0;  ///< among the active, or among those that rest
    bool is_resting = false;
    /// An active stream has no timer before this. Its agent sets the time, and waking the stream clears it.
    Instant quiet_until{};
};

/// Stream: has a member `turn` of its own for this schedule, and outlives its place in it.
template <class Stream>
class Schedule {
  public:
    static constexpr std::size_t kFew = 16;
    static constexpr Duration kWakeInterval = microseconds(20);
    static constexpr Duration kLateMax = milliseconds(2);
    static constexpr int kLatePerCall = 4;
    static constexpr Duration kCatchUpMax = milliseconds(50);

    [[nodiscard]] std::size_t size() const { return count_; }
    /// All that a duty cycle serves; any order.
    [[nodiscard]] const std::vector<Stream*>& active() const { return active_; }

    /// A new stream is active.
    void add(Stream& stream) {
        const std::size_t room = std::bit_ceil(++count_);
        active_.reserve(room);
        resting_.reserve(room);
        push_active(stream);
    }
    void remove(Stream& stream) {
        wake(stream);
        drop_active(stream);
        --count_;
    }

    /// Serves it from now on.
    void wake(Stream& stream) {
        stream.turn.quiet_until = {};
        if (stream.turn.is_resting) {
            drop_resting(stream.turn.index);
            push_active(stream);
        }
    }
    /// An active stream has nothing to do before `until`, unless somebody wakes it. Changes the order of the
    /// active ones.
    void rest(Stream& stream, Instant until) {
        drop_active(stream);
        stream.turn.is_resting = true;
        resting_.push_back({});
        lift(resting_.size() - 1, {until, &stream});
    }
    /// One that rests and is due; null: none.
    [[nodiscard]] Stream* next_due(Instant now) const {
        return resting_.empty() || now < resting_.front().due ? nullptr : resting_.front().stream;
    }

    /// When the first stream that rests is due.
    [[nodiscard]] Instant first_due() const {
        return resting_.empty() ? Instant::never() : resting_.front().due;
    }

    /// When a thread that sleeps must be back. A stream's latest_turn(due) may put its turn off, so that it
    /// shares a wake-up. Many streams share wake-ups anyway.
    [[nodiscard]] Instant last_moment() const {
        if (resting_.size() > 4 * kFew) {
            return first_due();
        }
        Instant last = Instant::never();
        for (const Resting& resting : resting_) {
            last = resting.due < last ? earlier(last, resting.stream->latest_turn(resting.due)) : last;
        }
        return last;
    }

    /// Wakes the streams that are due. Among many, it wakes one at a time, and up to kLatePerCall of those
    /// that are kLateMax late. If calls are too rare to catch up within kCatchUpMax, it wakes all late ones.
    /// A stream's next timer counts from its turn, so timers that coincided once do not stay together.
    void wake_due(Instant now) {
        if (next_due(now) == nullptr) [[likely]] {
            return;
        }
        if (resting_.size() <= kFew) {
            catch_up_by_ = Instant::never();
            while (Stream* due = next_due(now)) {
                wake(*due);
            }
            return;
        }
        const Instant late = now - kLateMax;
        int woken = 0;
        if (now >= next_wake_) {
            next_wake_ = now + kWakeInterval;
            wake(*next_due(now));
            ++woken;
        }
        for (; woken < kLatePerCall && next_due(late) != nullptr; ++woken) {
            wake(*next_due(late));
        }
        catch_up_by_ =
            next_due(late) == nullptr ? Instant::never() : earlier(catch_up_by_, now + kCatchUpMax);
        while (now >= catch_up_by_ && next_due(late) != nullptr) {
            wake(*next_due(late));
        }
    }

    template <class Visit>
    void for_each(Visit&& visit) const {
        for (Stream* stream : active_) {
            visit(*stream);
        }
        for (const Resting& resting : resting_) {
            visit(*resting.stream);
        }
    }

  private:
    struct Resting {
        Instant due;
        Stream* stream = nullptr;
    };

    void push_active(Stream& stream) {
        stream.turn = {active_.size(), false};
        active_.push_back(&stream);
    }
    void drop_active(Stream& stream) {
        const std::size_t index = stream.turn.index;
        active_[index] = active_.back();
        active_[index]->turn.index = index;
        active_.pop_back();
    }

    // resting_ is a binary heap: no stream is due before its parent, which stands at (index - 1) / 2.
    void place(std::size_t index, const Resting& resting) {
        resting_[index] = resting;
        resting.stream->turn.index = index;
    }
    void lift(std::size_t index, const Resting& resting) {
        while (index > 0 && resting.due < resting_[(index - 1) / 2].due) {
            place(index, resting_[(index - 1) / 2]);
            index = (index - 1) / 2;
        }
        place(index, resting);
    }
    void sink(std::size_t index, const Resting& resting) {
        for (std::size_t next = 2 * index + 1; next < resting_.size(); next = 2 * index + 1) {
            next += next + 1 < resting_.size() && resting_[next + 1].due < resting_[next].due ? 1 : 0;
            if (resting.due <= resting_[next].due) {
                break;
            }
            place(index, resting_[next]);
            index = next;
        }
        place(index, resting);
    }
    void drop_resting(std::size_t index) {
        const Resting last = resting_.back();
        resting_.pop_back();
        if (index == resting_.size()) {
            return;
        }
        if (index > 0 && last.due < resting_[(index - 1) / 2].due) {
            lift(index, last);
        } else {
            sink(index, last);
        }
    }

    std::size_t count_ = 0;
    Instant next_wake_;
    Instant catch_up_by_ = Instant::never();  ///< set while each call leaves late streams behind
    std::vector<Stream*> active_;
    std::vector<Resting> resting_;
};

}  // namespace fulmar::transport
