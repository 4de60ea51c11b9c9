#include "sequencer/order/group_copies.h"

#include "base/plant.h"

namespace fulmar::sequencer {

void GroupCopies::begin(std::uint64_t last) {
    marks_.resize(kMarks);
    oldest_ = newest_ = 0;
    marks_[0] = {last, 0};
}

bool GroupCopies::continues(const CopySums& sums, std::uint32_t known) const {
    FULMAR_SIM_ASSERT(has_begun(), "begin() has set the first mark");
    if (!sums.is_present) {
        return true;
    }
    // A replica compares complete batches of the order, so `compared` must be the end of one.
    std::uint64_t low = oldest_;
    for (std::uint64_t high = newest_; low < high;) {
        const std::uint64_t middle = low + (high - low) / 2;
        if (mark(middle).last < sums.compared) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return mark(low).last == sums.compared && mark(newest_).sum - mark(low).sum == sums.before + known;
}

void GroupCopies::take(const CopySums& sums, std::uint32_t known, std::uint64_t last) {
    FULMAR_SIM_ASSERT(last > mark(newest_).last, "marks ascend, as the binary search needs");
    if (!sums.is_present) {
        return begin(last);
    }
    const std::uint32_t sum = mark(newest_).sum + (sums.after - sums.before - known);
    ++newest_;
    oldest_ += newest_ - oldest_ == kMarks ? 1 : 0;
    marks_[newest_ & (kMarks - 1)] = {last, sum};
}

}  // namespace fulmar::sequencer
