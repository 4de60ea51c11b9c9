/// Subscriptions to one stream, one for each address and channel that a member listens on.
/// threads: the member's.  errors: error(), which stays.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/image_assembly.h"
#include "client/requested.h"

namespace fulmar::cluster {

/// Skips what has arrived in an image that nobody will read, and returns whether there was anything. A driver
/// keeps an image and its memory until the subscribers have reached its end, also after the sender has gone.
/// An image whose position may lie within a frame needs `frame_at`, where a frame at or after it begins.
bool discard_unread(Image& image, std::int64_t frame_at = 0);

using client::assemble;
using client::assembly_id;

class SubscriptionGroup {
  public:
    explicit SubscriptionGroup(Client& client) : client_(client) {}

    /// Asks the driver for one on each channel.
    void listen(const std::vector<std::string>& channels, std::int32_t stream_id,
        const SubscriptionHandlers& handlers = {});
    void listen_on(
        const std::string& channel, std::int32_t stream_id, const SubscriptionHandlers& handlers = {});
    /// Takes what the driver has made since; returns how many.
    int open();
    void close();

    [[nodiscard]] bool is_listening() const { return !subscriptions_.empty(); }
    /// All that were asked for are there.
    [[nodiscard]] bool is_open() const { return open_ == subscriptions_.size(); }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    /// Returns the sockets that the driver has bound for them, as `address:port` each.
    [[nodiscard]] std::vector<std::string> addresses() const;

    /// Null: none of them has it.
    [[nodiscard]] Image* image_by_session_id(std::int32_t session_id) const;
    /// `poll(Subscription&)` of each that is there; returns the sum.
    template <class Poll>
    int poll(Poll&& poll) const {
        int work = 0;
        for (const auto& subscription : subscriptions_) {
            work += subscription != nullptr ? poll(*subscription) : 0;
        }
        return work;
    }
    /// Polls as Subscription::poll does, but calls `handler(image, fragment, header)`.
    template <class Handler>
    int poll_images(Handler&& handler, int limit) {
        return poll([&](const Subscription& subscription) {
            const auto images = subscription.images();
            int fragments = 0;
            // The turn goes on where the limit has ended the last one, so that no image starves the others.
            for (std::size_t left = images.size(); left > 0 && fragments < limit; --left) {
                Image& image = *images[turn_++ % images.size()];
                fragments += image.poll([&](std::span<const std::byte> fragment,
                                            const Header& header) { handler(image, fragment, header); },
                    limit - fragments);
            }
            return fragments;
        });
    }
    template <class Visit>
    void for_each_image(Visit&& visit) const {
        poll([&visit](const Subscription& subscription) {
            for (Image* image : subscription.images()) {
                visit(*image);
            }
            return 0;
        });
    }

  private:
    Client& client_;
    std::vector<client::Requested<Subscription>> subscriptions_;
    std::size_t open_ = 0;
    std::size_t turn_ = 0;
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
