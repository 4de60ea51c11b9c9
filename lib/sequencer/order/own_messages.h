/// Tells a writer which of its own messages an answer belongs to. The answer names that message by its index
/// in the order, whereas the writer knows it by its sequence number. This class maps the one to the other.
///
/// It stores ranges of consecutive messages, and only the last kRunsMax of them. An answer to an older
/// message gets the sequence number 0. All replicas keep the same ranges, so they get the same results.
/// threads: single-threaded. Nothing is allocated after construction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace fulmar::sequencer {

class OwnMessages {
  public:
    static constexpr std::size_t kRunsMax = 4096;

    /// Messages with consecutive indexes and consecutive sequence numbers.
    struct Run {
        std::uint64_t index = 0;
        std::uint64_t sequence = 0;
        std::uint64_t count = 0;
    };

    /// Records a batch that is now in the order. Indexes must increase.
    void add(const Run& run) {
        if (size_ > 0) {
            Run& last = slot(size_ - 1);
            if (last.index + last.count == run.index && last.sequence + last.count == run.sequence) {
                last.count += run.count;
                return;
            }
        }
        if (size_ == kRunsMax) {
            first_ = (first_ + 1) % kRunsMax;
            --size_;
        }
        slot(size_++) = run;
    }

    /// The sequence number of the message at this index. It is 0 if the message is not the reader's, or too
    /// old.
    [[nodiscard]] std::uint64_t find(std::uint64_t index) {
        // Answers mostly arrive in the order of their causes, so try the last run found and the one after it.
        for (int i = 0; i < 2; ++i) {
            const Run& run = runs_[found_];
            if (index - run.index < run.count) {
                return run.sequence + (index - run.index);
            }
            found_ = (found_ + 1) % kRunsMax;
        }
        return search(index);
    }

    /// size() and at() list the runs, for snapshots. Run 0 is the oldest.
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] const Run& at(std::size_t run) const { return runs_[(first_ + run) % kRunsMax]; }

  private:
    [[nodiscard]] Run& slot(std::size_t run) { return runs_[(first_ + run) % kRunsMax]; }

    [[nodiscard]] std::uint64_t search(std::uint64_t index) {
        if (size_ == 0 || index < at(0).index) {
            return 0;
        }
        // Find the last run that begins at or before `index`.
        std::size_t low = 0;
        for (std::size_t high = size_; high - low > 1;) {
            const std::size_t middle = low + (high - low) / 2;
            (at(middle).index <= index ? low : high) = middle;
        }
        found_ = (first_ + low) % kRunsMax;
        const Run& run = runs_[found_];
        return index - run.index < run.count ? run.sequence + (index - run.index) : 0;
    }

    std::vector<Run> runs_ = std::vector<Run>(kRunsMax);
    std::size_t first_ = 0;
    std::size_t size_ = 0;
    std::size_t found_ = 0;  // where in runs_ the last lookup ended
};

}  // namespace fulmar::sequencer
