#include "cluster_member/busy_images.h"

#include <algorithm>

#include "base/plant.h"
#include "base/position.h"
#include "wire/frame.h"

namespace fulmar::cluster {
namespace {

/// A busy image is marked as resting after so many rounds without a fragment, and is left after twice as
/// many. Its writer uses no fence, so a frame that has missed the mark needs the time between to become
/// visible.
constexpr std::uint32_t kQuietRounds = 500;
/// The same for an image that has delivered only once since it rested. That is an idle client's keep-alive.
constexpr std::uint32_t kQuietRoundsAfterOne = 16;
constexpr int kQuietPassesMax = 4;
constexpr Duration kSweepPause = microseconds(50);

/// Whether a frame is claimed, or was left in the log by a handler that had no room for it.
bool has_frame(const Image& image) {
    const layout::LogBuffer& log = image.log();
    const std::byte* term = log.term(base::partition_of_position(image.position(), log.shift()));
    return wire::frame_length_acquire(
               term + base::compute_term_offset(image.position(), log.term_length())) != 0;
}

}  // namespace

void BusyImages::add(Image& image) {
    Entry& entry = entries_[image.correlation_id()] = {.image = &image, .place = all_.size()};
    all_.push_back(&entry);
    make_busy(entry);  // Its client is about to ask for a session.
}

void BusyImages::forget(const Image& image) {
    const auto found = entries_.find(image.correlation_id());
    if (found == entries_.end()) {
        return;
    }
    const std::size_t place = found->second.place;
    FULMAR_SIM_ASSERT(place < all_.size() && all_[place] == &found->second, "an entry knows its place");
    all_[place] = all_.back();
    all_[place]->place = place;
    all_.pop_back();
    std::erase(busy_, &found->second);
    std::erase(favoured_, &image);
    std::erase(called_, &image);
    present_ = nullptr;
    entries_.erase(found);
}

void BusyImages::favour(std::int64_t correlation_id) {
    const auto found = entries_.find(correlation_id);
    if (found != entries_.end() && favoured_.size() < kBusyMax &&
        std::ranges::count(favoured_, found->second.image) == 0) {
        favoured_.push_back(found->second.image);
    }
}

void BusyImages::call(std::int64_t correlation_id) {
    const auto found = entries_.find(correlation_id);
    if (found != entries_.end() && all_.size() > kBusyMax && called_.size() < all_.size()) {
        called_.push_back(found->second.image);
    }
}

Instant BusyImages::next_due(Instant now) const {
    if (all_.size() <= kBusyMax || !is_sweeping()) {
        return Instant::never();
    }
    return quiet_passes_ < kQuietPassesMax ? now : now + kSweepPause;
}

void BusyImages::read_arrivals() {
    const bool is_complete = arrivals_.read([this](std::int64_t correlation_id) {
        if (const auto found = entries_.find(correlation_id); found != entries_.end()) {
            Entry& entry = found->second;
            entry.deliveries = entry.is_busy ? entry.deliveries : 0;
            make_busy(entry);
        }
    });
    if (!is_complete) {
        sweep_all();
    }
}

void BusyImages::rest_quiet_ones() {
    for (Entry* entry : busy_) {
        const std::uint32_t quiet = entry->quiet_rounds;
        if (quiet == 0 ||
            (entry->deliveries < kOften ? quiet % kQuietRoundsAfterOne : quiet % kQuietRounds) != 0) {
            continue;
        }
        if (!entry->image->log().rings_bell()) {
            entry->is_busy = false;
            sweep_all();
        } else if (settle(*entry->image)) {
            entry->is_busy = false;
        }
    }
    std::erase_if(busy_, [](const Entry* entry) { return !entry->is_busy; });
}

/// In a full list the image replaces the oldest one, so that no client keeps an advantage.
void BusyImages::make_busy(Entry& entry) {
    entry.quiet_rounds = 0;
    quiet_passes_ = 0;
    if (entry.is_busy) {
        return;
    }
    if (busy_.size() == kBusyMax) {
        busy_.front()->is_busy = false;
        busy_.erase(busy_.begin());
        sweep_all();
    }
    FULMAR_SIM_ASSERT(busy_.size() < kBusyMax && std::ranges::count(busy_, &entry) == 0,
        "the busy list is bounded, and has an image once");
    entry.is_busy = true;
    busy_.push_back(&entry);
}

/// A pass goes downwards. So the image that takes a forgotten one's place cannot lose its turn in the pass.
BusyImages::Entry& BusyImages::next_in_sweep() {
    if (swept_ == 0) {
        swept_ = all_.size();
        sweeps_left_ = std::max(sweeps_left_ - 1, 0);
        quiet_passes_ = std::min(quiet_passes_ + 1, kQuietPassesMax);
    }
    swept_ = std::min(swept_, all_.size()) - 1;
    return *all_[swept_];
}

/// Marks the log as resting. Returns true if it was marked before and is still empty, so that its next frame
/// will be posted.
bool BusyImages::settle(const Image& image) {
    const layout::LogBuffer& log = image.log();
    if (!log.rings_bell()) {
        return false;
    }
    const bool was_resting = log.is_resting();
    if (has_frame(image)) {
        return false;
    }
    if (!was_resting) {
        log.set_resting(true);
    }
    return was_resting;
}

}  // namespace fulmar::cluster
