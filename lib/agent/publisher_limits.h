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

namespace fulmar::agent {

/// Publication: has a `core` with update_publisher_limit(), is_settled() and log().
template <class Publication>
class PublisherLimits {
  public:
    void add(Publication& publication) {
        places_.emplace(&publication, all_.size());
        all_.push_back({&publication, publication.core->log()});
        at_work_.reserve(all_.capacity());
        wake(all_.size() - 1);
    }
    void remove(const Publication& publication) {
        const std::size_t index = places_.at(&publication);
        if (all_[index].is_at_work()) {
            rest(all_[index]);
        }
        const Entry& moved = all_[index] = all_.back();
        if (moved.is_at_work()) {
            at_work_[moved.work_place] = index;
        }
        places_[moved.publication] = index;
        places_.erase(&publication);
        all_.pop_back();
    }
    void clear() {
        places_.clear();
        all_.clear();
        at_work_.clear();
    }

    /// One duty cycle. Returns work done.
    int update() {
        look_around();
        int work = 0;
        for (std::size_t i = at_work_.size(); i-- > 0;) {
            Entry& entry = all_[at_work_[i]];
            // Before the limit is judged: what comes later is seen by the next look.
            const std::uint64_t mark = mark_of(entry.log);
            const int moved = entry.publication->core->update_publisher_limit();
            work += moved;
            entry.idle_cycles = moved > 0 || mark != entry.mark ? 0 : entry.idle_cycles + 1;
            entry.mark = mark;
            if (entry.idle_cycles >= kIdleCycles && entry.publication->core->is_settled()) {
                rest(entry);
            }
        }
        return work;
    }

  private:
    /// Looks at publishers that rest in one duty cycle.
    static constexpr std::size_t kLooksPerCycle = 16;
    /// A limit rests after so many in which it did not move.
    static constexpr int kIdleCycles = 100;
    static constexpr std::size_t kResting = SIZE_MAX;

    struct Entry {
        Publication* publication = nullptr;
        layout::LogBuffer log;
        std::uint64_t mark = 0;
        int idle_cycles = 0;
        std::size_t work_place = kResting;  ///< in at_work_

        [[nodiscard]] bool is_at_work() const { return work_place != kResting; }
    };

    void wake(std::size_t index) {
        all_[index].work_place = at_work_.size();
        at_work_.push_back(index);
    }
    void rest(Entry& entry) {
        at_work_[entry.work_place] = at_work_.back();
        all_[at_work_.back()].work_place = entry.work_place;
        at_work_.pop_back();
        entry.work_place = kResting;
    }

    /// Differs when a producer has claimed something, or somebody has come to hear it.
    [[nodiscard]] static std::uint64_t mark_of(const layout::LogBuffer& log) {
        return layout::LogBuffer::claims_mark(log.metadata()) * 2 + (log.is_connected() ? 1 : 0);
    }

    void look_around() {
        if (at_work_.size() == all_.size()) {
            return;
        }
        for (std::size_t n = std::min(all_.size(), kLooksPerCycle); n > 0; --n) {
            next_look_ = next_look_ + 1 < all_.size() ? next_look_ + 1 : 0;
            Entry& entry = all_[next_look_];
            if (!entry.is_at_work() && mark_of(entry.log) != entry.mark) {
                wake(next_look_);
            }
        }
    }

    std::vector<Entry> all_;
    std::vector<std::size_t> at_work_;  ///< indices
    std::size_t next_look_ = 0;
    std::unordered_map<const Publication*, std::size_t> places_;  ///< in all_
};

}  // namespace fulmar::agent
