/// Updates the limits of busy publishers in each duty cycle, and looks at the idle ones in turn. An idle one
/// still has room to write until its turn comes.
/// threads: the conductor.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "layout/log_buffer.h"
#include "transport/schedule.h"

namespace fulmar::agent {

/// Publication: has a `core` with update_publisher_limit(), is_settled() and log().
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

    /// One duty cycle. Returns work done.
    int update() {
        look_around();
        int work = 0;
        for (std::size_t i = schedule_.active().size(); i-- > 0;) {
            Entry& entry = *schedule_.active()[i];
            // Before the limit is judged: what comes later is seen by the next look.
            const std::uint64_t mark = mark_of(entry.log);
            const int moved = entry.publication->core->update_publisher_limit();
            work += moved;
            entry.idle_cycles = moved > 0 || mark != entry.mark ? 0 : entry.idle_cycles + 1;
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

    struct Entry {
        Publication* publication = nullptr;
        layout::LogBuffer log;
        std::size_t place = 0;  ///< in all_
        std::uint64_t mark = 0;
        int idle_cycles = 0;
        transport::Turn turn{};
    };

    /// Differs when a producer has claimed something, or somebody has come to hear it.
    [[nodiscard]] static std::uint64_t mark_of(const layout::LogBuffer& log) {
        return layout::LogBuffer::claims_mark(log.metadata()) * 2 + (log.is_connected() ? 1 : 0);
    }

    void look_around() {
        if (schedule_.active().size() == all_.size()) {
            return;
        }
        for (std::size_t n = std::min(all_.size(), kLooksPerCycle); n > 0; --n) {
            next_look_ = next_look_ + 1 < all_.size() ? next_look_ + 1 : 0;
            Entry& entry = *all_[next_look_];
            if (entry.turn.is_resting && mark_of(entry.log) != entry.mark) {
                schedule_.wake(entry);
            }
        }
    }

    std::unordered_map<const Publication*, Entry> entries_;
    std::vector<Entry*> all_;
    transport::Schedule<Entry> schedule_;  ///< a limit has no timer, so only look_around() wakes one
    std::size_t next_look_ = 0;
};

}  // namespace fulmar::agent
