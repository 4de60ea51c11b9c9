#include "layout/log_pages.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "layout/log_buffer.h"

namespace fulmar::layout {

namespace {
/// Readers look at the header of a frame that is not there yet.
constexpr std::int64_t kHeaderRoom = 64;
/// Taken in one go when anything is.
constexpr std::int64_t kStepBytes = 64 * 1024;
/// A log asks for pages so many times as far ahead as it has moved, so one that moves little stays small.
constexpr std::int64_t kLeadFactor = 8;
}  // namespace

LogPages::Supply::Supply(
    std::span<std::byte> file, std::int32_t term_length, std::int64_t start, base::TakePages take)
    : file_(file),
      term_length_(term_length),
      begin_(start - start % kPageSizeMin),
      end_(begin_ + std::int64_t{kPartitionCount} * term_length),
      take_(std::move(take)),
      taken_(begin_) {}

/// The pieces are short, because an owner that takes pages itself waits for the file's lock.
void LogPages::Supply::take_wanted() {
    // SYNC(log_pages.wanted): acquire; pairs with the owner's release in extend().
    if (const std::int64_t wanted = wanted_.exchange(0, std::memory_order_acquire); wanted > 0) {
        (void)take_to(wanted, kStepBytes);
    }
}

std::int64_t LogPages::Supply::reach() const {
    // SYNC(log_pages.taken): acquire; pairs with the release in take_to().
    const std::int64_t taken = taken_.load(std::memory_order_acquire);
    return taken == end_ ? kComplete : taken - kHeaderRoom;
}

bool LogPages::Supply::take_to(std::int64_t position, std::int64_t piece) {
    const std::int64_t target =
        std::min(begin_ + base::align_up(position - begin_ + kHeaderRoom, kStepBytes), end_);
    // SYNC(log_pages.taken): acquire; pairs with the other thread's release below.
    for (std::int64_t at = 0; (at = taken_.load(std::memory_order_acquire)) < target;) {
        const std::int64_t offset = at % term_length_;
        const std::int64_t length = std::min({target - at, term_length_ - offset, piece});
        const std::int64_t partition = at / term_length_ % kPartitionCount;
        if (!take_(file_.subspan(static_cast<std::size_t>(partition * term_length_ + offset),
                static_cast<std::size_t>(length)))) {
            return false;
        }
        const std::int64_t reached = at + length;
        // SYNC(log_pages.taken): release; the pages are there before anybody is let up to them.
        while (at < reached && !taken_.compare_exchange_weak(at, reached, std::memory_order_release)) {
        }
    }
    return true;
}

LogPages::LogPages(
    std::span<std::byte> file, std::int32_t term_length, std::int64_t start, base::TakePages take)
    : supply_(std::make_shared<Supply>(file, term_length, start, std::move(take))) {
    covered_ = supply_->reach();
}

bool LogPages::open(std::int64_t position) {
    const auto term_length = static_cast<std::size_t>(supply_->term_length_);
    const auto metadata = static_cast<std::size_t>(kPartitionCount) * term_length;
    if (!supply_->take_(supply_->file_.subspan(metadata))) {
        return false;
    }
    for (std::size_t term = 0; term < metadata; term += term_length) {
        if (!supply_->take_(supply_->file_.subspan(term, kPageSizeMin))) {
            return false;
        }
    }
    opened_ = position;
    return cover(position);
}

std::shared_ptr<LogPages::Supply> LogPages::share(std::function<void()> ask) {
    ask_ = std::move(ask);
    if (covered_ != kComplete) {
        covered_ = ask_after_ = opened_ + (covered_ - opened_) / 4;
    }
    return supply_;
}

std::int64_t LogPages::limit(std::int64_t wanted, std::int64_t producer, std::int64_t claim) {
    if (covered_ == kComplete) {
        return wanted;
    }
    const std::int64_t near = std::min(wanted, std::max(producer + kAheadMax, opened_ - claim));
    return cover(near + claim) ? near : std::min(near, supply_->reach() - claim);
}

bool LogPages::extend(std::int64_t position) {
    if (position > supply_->reach() && !is_refused_) {
        is_refused_ = !supply_->take_to(position, supply_->term_length_);
    }
    const std::int64_t reach = supply_->reach();
    if (position > ask_after_ && position <= reach && reach != kComplete) {
        const std::int64_t lead = std::clamp(kLeadFactor * (position - opened_), kStepBytes, kAheadMax);
        // SYNC(log_pages.wanted): release; pairs with the acquire in take_wanted().
        supply_->wanted_.store(position + lead, std::memory_order_release);
        ask_after_ = position + lead / 4;
        ask_();
    }
    covered_ = reach == kComplete ? kComplete : std::min(reach, ask_after_);
    return position <= reach;
}

}  // namespace fulmar::layout
