/// Polls thousands of client images, at a cost that depends only on the active ones.
///
/// An image that has delivered recently is busy, and is polled in each duty cycle. A quiet image is not
/// polled until its writer announces a new frame in layout::Arrivals.
///
/// As a fallback, a sweep goes through all images, kSweepStep of them in each cycle. It is needed if a writer
/// announces nothing, if an announcement was missed, or if more than kBusyMax clients are sending. Among
/// 10,000 images, a message then waits for up to 157 cycles.
/// threads: the member's thread, which also runs the client's image handlers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "fulmar/image.h"
#include "layout/arrivals.h"

namespace fulmar::cluster {

class BusyImages {
  public:
    explicit BusyImages(const layout::Arrivals& arrivals) : arrivals_(arrivals) { busy_.reserve(kBusyMax); }

    /// Adds an image. It must not be a spy's, since the resting mark of a spied log belongs to the driver's
    /// sender.
    void add(Image& image);
    /// Must be called when an image becomes unavailable.
    void forget(const Image& image);
    /// The correlation id of the image that poll() reads or has last read.
    [[nodiscard]] std::int64_t present() const {
        return present_ != nullptr ? present_->correlation_id() : -1;
    }
    /// Among many images, this one is polled first: in each duty cycle from now on, or only once.
    void favour(std::int64_t correlation_id);
    void call(std::int64_t correlation_id);

    /// Calls `handler(image, fragment, header)` for each fragment. Busy and quiet images each deliver up to
    /// `limit` fragments, so that neither kind starves the other.
    template <class Handler>
    int poll(Handler& handler, int limit) {
        int fragments = 0;
        for (std::size_t i = 0; all_.size() > kFew && i < favoured_.size(); ++i) {
            fragments += poll_one(*favoured_[i], handler, limit);
        }
        if (all_.size() <= kBusyMax) {
            return fragments + poll_each(all_, handler, limit);
        }
        fragments += poll_called(handler, limit);
        read_arrivals();
        fragments += poll_each(busy_, handler, limit);
        rest_quiet_ones();
        return fragments + sweep(handler, limit);
    }

    /// Whether a sweep is in progress.
    [[nodiscard]] bool is_sweeping() const { return sweeps_left_ > 0; }
    /// When the next poll is due. A thread must finish its sweep before it sleeps, because it may have been
    /// woken for any image. If some writer never announces its frames, the sweep never ends, but it pauses
    /// once several passes have found nothing.
    [[nodiscard]] Instant next_due(Instant now) const;

  private:
    static constexpr std::size_t kFew = 8;
    static constexpr std::size_t kBusyMax = 64;
    static constexpr std::size_t kSweepStep = 64;
    static constexpr std::uint32_t kOften = 2;

    struct Entry {
        Image* image = nullptr;
        std::size_t place = 0;  ///< the entry's index in all_
        std::uint32_t quiet_rounds = 0;
        bool is_busy = false;
        /// In how many rounds it has delivered since it last rested, or kOften.
        std::uint32_t deliveries = kOften;
    };

    template <class Handler>
    int poll_one(Image& image, Handler& handler, int limit) {
        present_ = &image;
        return image.controlled_poll([&](std::span<const std::byte> fragment,
                                         const Header& header) { return handler(image, fragment, header); },
            limit);
    }
    template <class Handler>
    int poll_called(Handler& handler, int limit) {
        int total = 0;
        std::size_t polled = 0;
        for (; polled < std::min(called_.size(), kBusyMax) && total < limit; ++polled) {
            total += poll_one(*called_[polled], handler, limit - total);
        }
        called_.erase(called_.begin(), called_.begin() + static_cast<std::ptrdiff_t>(polled));
        return total;
    }
    /// Each round begins with a different image, so that the limit favours none.
    template <class Handler>
    int poll_each(const std::vector<Entry*>& entries, Handler& handler, int limit) {
        first_ = first_ + 1 < entries.size() ? first_ + 1 : 0;
        int total = 0;
        for (std::size_t n = entries.size(), i = first_; n > 0 && total < limit; --n) {
            Entry& entry = *entries[i];
            const int fragments = poll_one(*entry.image, handler, limit - total);
            entry.quiet_rounds = fragments > 0 ? 0 : entry.quiet_rounds + 1;
            if (fragments > 0 && entry.deliveries < kOften) {
                ++entry.deliveries;
            }
            total += fragments;
            i = i + 1 < entries.size() ? i + 1 : 0;
        }
        return total;
    }

    /// Even when no sweep is in progress, one image is polled in each round, in case its writer has died
    /// before announcing a frame.
    template <class Handler>
    int sweep(Handler& handler, int limit) {
        int total = 0;
        for (std::size_t n = is_sweeping() ? kSweepStep : 1; n > 0 && total < limit; --n) {
            Entry& entry = next_in_sweep();
            if (const int fragments = poll_one(*entry.image, handler, limit - total); fragments > 0) {
                total += fragments;
                make_busy(entry);
            } else if (!entry.is_busy && !settle(*entry.image)) {
                sweep_all();
            }
        }
        return total;
    }

    void read_arrivals();
    void rest_quiet_ones();
    void make_busy(Entry& entry);
    [[nodiscard]] Entry& next_in_sweep();
    /// Makes the sweep finish its present pass, and then make one complete pass.
    void sweep_all() { sweeps_left_ = 2; }
    [[nodiscard]] static bool settle(const Image& image);

    layout::Arrivals::Reader arrivals_;
    std::unordered_map<std::int64_t, Entry> entries_;  ///< by correlation id
    std::vector<Entry*> all_;
    std::vector<Entry*> busy_;  ///< the oldest first
    std::vector<Image*> favoured_;
    std::vector<Image*> called_;
    const Image* present_ = nullptr;
    std::size_t first_ = 0;
    std::size_t swept_ = 0;  ///< the index in all_ that the sweep has polled last
    int sweeps_left_ = 0;
    int quiet_passes_ = 0;  ///< the passes since an image last became busy
};

}  // namespace fulmar::cluster
