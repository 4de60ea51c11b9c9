/// Polls subscriptions with thousands of images at the cost of those on which clients are sending.
///
/// An image that has delivered lately is polled in each round. The others are polled in turn, kTurns in a
/// round, so the first message of one among 10,000 quiet clients waits for up to 157 rounds.
/// threads: the member's.
#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

#include "fulmar/subscription.h"

namespace fulmar::cluster {

class BusyImages {
  public:
    /// Busy and quiet images each deliver up to `limit` fragments, so that neither kind starves the other.
    template <class Handler>
    int poll(Subscription& subscription, Handler& handler, int limit) {
        if (subscription.image_count() <= kTurns) {
            return subscription.controlled_poll(handler, limit);
        }
        const client::ImageSet::PollScope scope(subscription.image_set());
        const auto images = subscription.images();
        Watched& watched = watch(subscription);
        int of_busy = 0;
        for (std::size_t n = watched.busy.size(); n > 0 && of_busy < limit; --n) {
            Busy& busy = watched.busy[++watched.busy_turn % watched.busy.size()];
            const int fragments = busy.image->controlled_poll(handler, limit - of_busy);
            busy.quiet_rounds = fragments > 0 ? 0 : busy.quiet_rounds + 1;
            of_busy += fragments;
        }
        std::erase_if(watched.busy, [](const Busy& busy) { return busy.quiet_rounds > kQuietRounds; });
        int of_quiet = 0;
        for (std::size_t n = kTurns; n > 0 && of_quiet < limit; --n) {
            watched.turn = watched.turn + 1 < images.size() ? watched.turn + 1 : 0;
            Image& image = *images[watched.turn];
            if (const int fragments = image.controlled_poll(handler, limit - of_quiet); fragments > 0) {
                of_quiet += fragments;
                watched.make_busy(image);
            }
        }
        if (watched.newest != images.back()) {
            watched.newest = images.back();
            watched.make_busy(*watched.newest);  // Its client is about to ask for a session.
        }
        return of_busy + of_quiet;
    }

    /// Must be called when an image becomes unavailable.
    void forget(const Image& image) {
        for (Watched& watched : watched_) {
            std::erase_if(watched.busy, [&](const Busy& busy) { return busy.image == &image; });
            watched.newest = watched.newest == &image ? nullptr : watched.newest;
        }
    }

  private:
    static constexpr std::size_t kTurns = 64;
    static constexpr std::size_t kBusyMax = 64;
    static constexpr int kQuietRounds = 1000;

    struct Busy {
        Image* image = nullptr;
        int quiet_rounds = 0;
    };
    struct Watched {
        const Subscription* subscription = nullptr;
        std::vector<Busy> busy;
        Image* newest = nullptr;
        std::size_t busy_turn = 0;
        std::size_t turn = 0;

        /// In a full list the image replaces another one in turn, so that no client keeps an advantage.
        void make_busy(Image& image) {
            if (std::ranges::find(busy, &image, &Busy::image) != busy.end()) {
                return;
            }
            if (busy.size() == kBusyMax) {
                busy.erase(busy.begin());
            }
            busy.push_back({&image, 0});
        }
    };

    Watched& watch(const Subscription& subscription) {
        const auto known = std::ranges::find(watched_, &subscription, &Watched::subscription);
        if (known != watched_.end()) {
            return *known;
        }
        Watched& added = watched_.emplace_back();
        added.subscription = &subscription;
        added.busy.reserve(kBusyMax);
        return added;
    }

    std::vector<Watched> watched_;
};

}  // namespace fulmar::cluster
