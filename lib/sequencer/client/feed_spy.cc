#include "sequencer/client/feed_spy.h"

#include <utility>

#include "base/plant.h"
#include "fulmar/counters_reader.h"
#include "sequencer/client/spy_check.h"
#include "sequencer/order/feed.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kDiscoverInterval = milliseconds(1);

}  // namespace

FeedSpy::FeedSpy(Client& client, const std::vector<std::string>& endpoints) : client_(client) {
    for (const std::string& endpoint : endpoints) {
        members_.push_back(
            {.channel = "aeron-spy:aeron:udp?control=" + endpoint +
                        "|control-mode=dynamic|tether=false|session-id=" + std::to_string(kFeedSessionId),
                .subscription = {}});
    }
}

void FeedSpy::poll(Instant now) {
    if (local_ != nullptr) {
        image_ = image_of(*local_);
        local_ = image_ != nullptr ? local_ : nullptr;
    }
    if (now >= discover_at_) {
        discover_at_ = now + kDiscoverInterval;
        discover(now);
    }
    FULMAR_SIM_ASSERT((local_ == nullptr) == (image_ == nullptr), "a spied image has a known member");
}

void FeedSpy::give_up(Instant now) {
    if (local_ != nullptr) {
        local_->subscription = {};  // an unread subscription would stall the feed
    }
    local_ = nullptr;
    image_ = nullptr;
    discover_at_ = now + kRejoinDelay;
}

/// The driver keeps a spy that it has cut off resting for a long time, because a spy that is still stalled
/// would block the feed again. A running reader notices the end of its image and subscribes again.
void FeedSpy::subscribe(Member& member) {
    member.has_ended = std::make_shared<std::atomic<bool>>(false);
    SubscriptionHandlers handlers;
    handlers.on_unavailable_image = [has_ended = member.has_ended](Image&) {
        has_ended->store(true, std::memory_order_relaxed);  // relaxed: it publishes no data
    };
    member.is_refused = !member.subscription.ask(client_, member.channel, kFeedStreamId, std::move(handlers));
}

void FeedSpy::discover(Instant now) {
    for (Member& member : members_) {
        if (member.subscription != nullptr && member.has_ended->load(std::memory_order_relaxed)) {
            local_ = &member;
            return give_up(now);
        }
        if (!member.subscription.is_asked() && !member.is_refused) {
            subscribe(member);
        }
        member.is_refused = !member.subscription.look() || member.is_refused;
        if (local_ == nullptr) {
            image_ = image_of(member);
            local_ = image_ != nullptr ? &member : nullptr;
        }
    }
}

Image* FeedSpy::image_of(const Member& member) {
    Image* image =
        member.subscription != nullptr ? member.subscription->image_by_session_id(kFeedSessionId) : nullptr;
    return image != nullptr && !image->is_closed() ? image : nullptr;
}

std::int64_t FeedSpy::sender_position() {
    FULMAR_SIM_ASSERT(image_ != nullptr, "only a spied feed has a sender position");
    const CountersReader counters = client_.counters();
    if (image_->correlation_id() != counted_image_) {
        counted_image_ = image_->correlation_id();
        sender_position_id_ =
            counters.find(layout::counter_type::kSenderPosition, counted_image_).value_or(kNullCounterId);
    }
    return counters.value(sender_position_id_);
}

bool FeedSpy::is_intact(std::int64_t position) const {
    FULMAR_SIM_ASSERT(image_ != nullptr, "the image stays known while it is read");
    return is_copy_intact(image_->log(), position);
}

}  // namespace fulmar::sequencer
