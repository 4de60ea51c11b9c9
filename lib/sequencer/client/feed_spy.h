/// The feed of a member that has the same media driver as the reader, as it lies in that member's memory: no
/// packet is sent for it.
///
/// A member waits for no reader here either. The driver cuts off one that stands still, and what it has not
/// read may be overwritten soon after. So a reader copies each frame, and then asks is_intact().
/// threads: one.  errors: none. Where the driver refuses the subscription, image() stays null.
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

class FeedBeside {
  public:
    /// For so long a feed that was given up is not looked at.
    static constexpr Duration kGivenUpFor = seconds(1);

    /// `endpoints`: where the members publish their feeds.
    FeedBeside(Client& client, const std::vector<std::string>& endpoints);

    void poll(Instant now);
    /// Null where no member has this driver, or its feed was given up.
    [[nodiscard]] Image* image() const { return image_; }
    /// The subscription that image() belongs to; null without one.
    [[nodiscard]] Subscription* subscription() const {
        return found_ != nullptr ? found_->subscription.get() : nullptr;
    }
    /// The member has published its log up to this position.
    [[nodiscard]] bool has_reached(std::int64_t position) { return sent() >= position; }
    /// False: the member may have overwritten what was read from this position of the image on.
    [[nodiscard]] bool is_intact(std::int64_t position) const;
    void give_up(Instant now);
    /// The client frees an image some time after its end.
    void forget_if_closed() {
        if (image_ != nullptr && image_->is_closed()) [[unlikely]] {
            found_ = nullptr;
            image_ = nullptr;
        }
    }

  private:
    struct Member {
        std::string channel;
        client::Requested<Subscription> subscription;
        bool is_refused = false;
        /// The client's thread sets it when an image of the subscription ends.
        std::shared_ptr<std::atomic<bool>> has_ended{};
    };
    [[nodiscard]] static Image* image_of(const Member& member);
    void look(Instant now);
    void subscribe(Member& member);
    [[nodiscard]] std::int64_t sent();

    Client& client_;
    std::vector<Member> members_;
    Member* found_ = nullptr;  ///< whose feed image_ is
    Image* image_ = nullptr;
    Instant look_at_;
    std::int64_t image_seen_ = -1;
    std::int32_t sender_position_id_ = kNullCounterId;  // of that image
};

}  // namespace fulmar::sequencer
