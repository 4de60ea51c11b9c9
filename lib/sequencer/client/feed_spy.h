/// Reads a member's feed through a spy subscription, if that member shares the reader's media driver. The
/// reader sees the member's own log buffer, so no packet is sent.
///
/// The member does not wait for a spy. The driver cuts off a spy that stalls, and the unread frames may be
/// overwritten soon after. A reader must therefore copy each frame and then call is_intact().
/// threads: single-threaded.
/// errors: none. If the driver refuses the subscription, image() stays null.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "client/requested.h"
#include "fulmar/client.h"
#include "fulmar/time.h"

namespace fulmar::sequencer {

class FeedSpy {
  public:
    /// After give_up(), the feed is ignored for this long.
    static constexpr Duration kRejoinDelay = seconds(1);

    /// `endpoints` are the control addresses of the members' feeds.
    FeedSpy(Client& client, const std::vector<std::string>& endpoints);

    void poll(Instant now);
    /// Null if no member shares this driver, or after give_up().
    [[nodiscard]] Image* image() const { return image_; }
    /// The subscription that image() belongs to, or null.
    [[nodiscard]] Subscription* subscription() const {
        return local_ != nullptr ? local_->subscription.get() : nullptr;
    }
    /// True if the member has published its log up to this position.
    [[nodiscard]] bool has_reached(std::int64_t position) { return sender_position() >= position; }
    /// False if the member may have overwritten what was read from this position on.
    [[nodiscard]] bool is_intact(std::int64_t position) const;
    void give_up(Instant now);
    /// Drops the pointer to a closed image, because the client frees that image later.
    void forget_if_closed() {
        if (image_ != nullptr && image_->is_closed()) [[unlikely]] {
            local_ = nullptr;
            image_ = nullptr;
        }
    }

  private:
    struct Member {
        std::string channel;
        client::Requested<Subscription> subscription;
        bool is_refused = false;
        /// Set by the client's thread when an image of the subscription ends.
        std::shared_ptr<std::atomic<bool>> has_ended{};
    };
    [[nodiscard]] static Image* image_of(const Member& member);
    void discover(Instant now);
    void subscribe(Member& member);
    [[nodiscard]] std::int64_t sender_position();

    Client& client_;
    std::vector<Member> members_;
    Member* local_ = nullptr;  ///< the member that publishes image_
    Image* image_ = nullptr;
    Instant discover_at_;
    std::int64_t counted_image_ = -1;  ///< correlation id of the image that sender_position_id_ belongs to
    std::int32_t sender_position_id_ = kNullCounterId;
};

}  // namespace fulmar::sequencer
