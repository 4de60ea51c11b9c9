#include "sequencer/order/group_copies.h"

namespace fulmar::sequencer {

void GroupCopies::begin(std::uint64_t last) {
    marks_.resize(kMarks);
    oldest_ = newest_ = 0;
    marks_[0] = {last, 0};
}

bool GroupCopies::goes_on(const CopySums& said, std::uint32_t known) const {
    if (!said.is_said) {
        return true;
    }
    // Replicas have compared whole batches of the order.
    std::uint64_t low = oldest_;
    for (std::uint64_t high = newest_; low < high;) {
        const std::uint64_t middle = low + (high - low) / 2;
        if (mark(middle).last < said.compared) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return mark(low).last == said.compared && mark(newest_).sum - mark(low).sum == said.before + known;
}

void GroupCopies::take(const CopySums& said, std::uint32_t known, std::uint64_t last) {
    if (!said.is_said) {
        return begin(last);
    }
    const std::uint32_t sum = mark(newest_).sum + (said.after - said.before - known);
    ++newest_;
    oldest_ += newest_ - oldest_ == kMarks ? 1 : 0;
    marks_[newest_ & (kMarks - 1)] = {last, sum};
}

}  // namespace fulmar::sequencer
