#include "sequencer/client/feed_spy.h"

#include <utility>

#include "fulmar/counters_reader.h"
#include "sequencer/order/feed.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kLookInterval = milliseconds(1);

}  // namespace

FeedBeside::FeedBeside(Client& client, const std::vector<std::string>& endpoints) : client_(client) {
    for (const std::string& endpoint : endpoints) {
        members_.push_back(
            {.channel = "aeron-spy:aeron:udp?control=" + endpoint +
                        "|control-mode=dynamic|tether=false|session-id=" + std::to_string(kFeedSessionId),
                .subscription = {}});
    }
}

void FeedBeside::poll(Instant now) {
    if (found_ != nullptr) {
        image_ = image_of(*found_);
        found_ = image_ != nullptr ? found_ : nullptr;
    }
    if (now >= look_at_) {
        look_at_ = now + kLookInterval;
        look(now);
    }
}

void FeedBeside::give_up(Instant now) {
    if (found_ != nullptr) {
        found_->subscription = {};  // one that is not read would hold the feed up
    }
    found_ = nullptr;
    image_ = nullptr;
    look_at_ = now + kGivenUpFor;
}

/// The driver lets a reader that it has cut off rest for long, since one that still stood still would hold
/// the feed up again. A reader that runs subscribes again instead.
void FeedBeside::subscribe(Member& member) {
    member.has_ended = std::make_shared<std::atomic<bool>>(false);
    SubscriptionHandlers handlers;
    handlers.on_unavailable_image = [has_ended = member.has_ended](Image&) {
        has_ended->store(true, std::memory_order_relaxed);  // relaxed: it publishes no data
    };
    member.is_refused = !member.subscription.ask(client_, member.channel, kFeedStreamId, std::move(handlers));
}

void FeedBeside::look(Instant now) {
    for (Member& member : members_) {
        if (member.subscription != nullptr && member.has_ended->load(std::memory_order_relaxed)) {
            found_ = &member;
            return give_up(now);
        }
        if (!member.subscription.is_asked() && !member.is_refused) {
            subscribe(member);
        }
        member.is_refused = !member.subscription.look() || member.is_refused;
        if (found_ == nullptr) {
            image_ = image_of(member);
            found_ = image_ != nullptr ? &member : nullptr;
        }
    }
}

Image* FeedBeside::image_of(const Member& member) {
    Image* image =
        member.subscription != nullptr ? member.subscription->image_by_session_id(kFeedSessionId) : nullptr;
    return image != nullptr && !image->is_closed() ? image : nullptr;
}

std::int64_t FeedBeside::sent() {
    const CountersReader counters = client_.counters();
    if (image_->correlation_id() != image_seen_) {
        image_seen_ = image_->correlation_id();
        sender_position_id_ =
            counters.find(layout::counter_type::kSenderPosition, image_seen_).value_or(kNullCounterId);
    }
    return counters.value(sender_position_id_);
}

bool FeedBeside::is_intact(std::int64_t position) const {
    // The copy must be complete before the tail is loaded. This pairs with the release of the tail, which the
    // member has stored more than a term before it overwrites anything here.
    std::atomic_thread_fence(std::memory_order_acquire);
    // The log's own tail outlasts the feed, unlike a counter. Of a log's three terms the driver cleans the
    // oldest, and leaves a whole term before the tail alone.
    return image_->log().producer_position() - position <= image_->term_length();
}

}  // namespace fulmar::sequencer
