#include "transport/reordering.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::transport {
namespace {
/// The gap timeout is longer than the lateness that was seen, by one part in so many.
constexpr std::int64_t kGapTimeoutMarginShare = 4;
/// It fades by one part in so many with each packet that fills a gap.
constexpr std::int64_t kGapTimeoutFadeShare = 16;
}  // namespace

void Reordering::limit_to(Duration longest) {
    longest_ = longest;
    gap_timeout_ = std::min(gap_timeout_, longest);
}

void Reordering::fade() {
    gap_timeout_ = gap_timeout_ * (kGapTimeoutFadeShare - 1) / kGapTimeoutFadeShare;
}

void Reordering::on_late(Duration age) {
    FULMAR_SIM_ASSERT(gap_timeout_ <= longest_, "the gap timeout stays within its limit");
    fade();
    gap_timeout_ = std::clamp(age + age / kGapTimeoutMarginShare, gap_timeout_, longest_);
}

void Reordering::on_repair(std::int64_t begin, std::int64_t end, Duration age) {
    fade();
    repairs_[next_] = {begin, end, age};
    next_ = (next_ + 1) % kRepairsMax;
}

std::int64_t Reordering::on_duplicate(std::int64_t begin, std::int64_t end) {
    std::int64_t bytes = 0;
    for (Repair& repair : repairs_) {
        // A repair need not be cut into the same packets as its original.
        if (repair.begin >= begin && repair.begin < std::min(repair.end, end)) {
            const std::int64_t reached = std::min(repair.end, end);
            bytes += reached - repair.begin;
            repair.begin = reached;
            on_late(repair.age);
        }
    }
    return bytes;
}

}  // namespace fulmar::transport
