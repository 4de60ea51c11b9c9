/// Updates the limits of busy publishers in each duty cycle, and looks at the idle ones in turn. An idle one
/// still has room to write until its turn comes.
/// threads: the conductor.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

#include "layout/log_buffer.h"
#include "transport/schedule.h"
#include "wake/bells.h"

namespace fulmar::agent {

/// Publication: has a `core` with update_publisher_limit(), is_settled(), counters(), options() and log().
template <class Publication>
class PublisherLimits {
  public:
    void add(Publication& publication) {
        Entry& entry =
            entries_.emplace(&publication, Entry{&publication, publication.core->log(), all_.size()})
                .first->second;
        all_.push_back(&entry);
        schedule_.add(entry);
    }
    void remove(const Publication& publication) {
        Entry& entry = entries_.at(&publication);
        schedule_.remove(entry);
        all_[entry.place] = all_.back();
        all_.back()->place = entry.place;
        all_.pop_back();
        entries_.erase(&publication);
    }
    void clear() { *this = {}; }

    /// The next cycles look at every publisher once.
    void look_at_all() { looks_owed_ = all_.size(); }
    [[nodiscard]] bool owes_looks() const {
        return looks_owed_ > 0 && schedule_.active().size() < all_.size();
    }

    /// One duty cycle. Returns work done. `bells` may be null.
    int update(const wake::Bells* bells) {
        look_around();
        int work = 0;
        for (std::size_t i = schedule_.active().size(); i-- > 0;) {
            Entry& entry = *schedule_.active()[i];
            // Before the limit is judged: what comes later is seen by the next look.
            const std::uint64_t mark = mark_of(entry.log);
            const int moved = entry.publication->core->update_publisher_limit();
            work += moved;
            if (bells != nullptr) {
                wake_waiters(*bells, entry);
            }
            const bool has_moved = moved > 0 || mark != entry.mark;
            entry.idle_cycles = has_moved ? std::exchange(entry.head_start, 0) : entry.idle_cycles + 1;
            entry.mark = mark;
            if (entry.idle_cycles >= kIdleCycles && entry.publication->core->is_settled()) {
                schedule_.rest(entry, Instant::never());
            }
        }
        return work;
    }

  private:
    /// Looks at publishers that rest in one duty cycle.
    static constexpr std::size_t kLooksPerCycle = 16;
    /// A limit rests after so many in which it did not move.
    static constexpr int kIdleCycles = 100;
    /// The same after the first message of a mostly idle stream, which is usually its only one.
    static constexpr int kIdleCyclesAfterOne = 4;
    /// A producer that asks for its window before it offers may wait this far before the limit.
    static constexpr std::int64_t kNearMax = 256 * 1024;

    struct Entry {
        Publication* publication = nullptr;
        layout::LogBuffer log;
        std::size_t place = 0;  ///< in all_
        std::uint64_t mark = 0;
        int idle_cycles = 0;
        transport::Turn turn{};
        std::int64_t limit = 0;  ///< as of wake_waiters(), and so is spied
        std::int64_t spied = 0;
        int head_start = 0;  ///< what idle_cycles begins with after the next move
    };

    /// Differs when a producer has claimed something, or somebody has come to hear it.
    [[nodiscard]] static std::uint64_t mark_of(const layout::LogBuffer& log) {
        return layout::LogBuffer::claims_mark(log.metadata()) * 2 + (log.is_connected() ? 1 : 0);
    }

    /// Wakes the producers if they were at or near the old limit, and the sender if it has spies to follow.
    static void wake_waiters(const wake::Bells& bells, Entry& entry) {
        const auto& core = *entry.publication->core;
        if constexpr (requires { core.spied_position(); }) {
            if (std::exchange(entry.spied, core.spied_position()) != core.spied_position()) {
                bells.tell(layout::Topic::kSender);
            }
        }
        const std::int64_t before = std::exchange(entry.limit, core.counters().publisher_limit.get_relaxed());
        const layout::Audience producers(entry.log.room_listeners(), &bells);
        if (entry.limit <= before || producers.listeners() == 0) {
            return;
        }
        // Pairs with the fence in PublicationBase::ask_for_room: we see the tail, or the producer sees the
        // limit.
        wake::store_load_fence();
        const std::int64_t near = std::min<std::int64_t>(core.options().term_window_length / 2, kNearMax);
        if (entry.log.producer_position() >= before - near) {
            producers.tell();
        }
    }

    void look_around() {
        if (schedule_.active().size() == all_.size()) {
            return;
        }
        looks_owed_ -= std::min(looks_owed_, kLooksPerCycle);
        for (std::size_t n = std::min(all_.size(), kLooksPerCycle); n > 0; --n) {
            next_look_ = next_look_ + 1 < all_.size() ? next_look_ + 1 : 0;
            Entry& entry = *all_[next_look_];
            if (entry.turn.is_resting && mark_of(entry.log) != entry.mark) {
                schedule_.wake(entry);
                if constexpr (requires { entry.publication->core->options().may_pause; }) {
                    const bool may_pause = entry.publication->core->options().may_pause;
                    entry.head_start = may_pause ? kIdleCycles - kIdleCyclesAfterOne : 0;
                }
            }
        }
    }

    std::unordered_map<const Publication*, Entry> entries_;
    std::vector<Entry*> all_;
    transport::Schedule<Entry> schedule_;  ///< a limit has no timer, so only look_around() wakes one
    std::size_t next_look_ = 0;
    std::size_t looks_owed_ = 0;
};

}  // namespace fulmar::agent
