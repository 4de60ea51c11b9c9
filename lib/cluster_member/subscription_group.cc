#include "cluster_member/subscription_group.h"

#include <algorithm>

namespace fulmar::cluster {

bool discard_unread(Image& image, std::int64_t frame_at) {
    const std::int64_t before = image.position();
    // An image moves at most to the end of a term at a time.
    for (std::int64_t at = before; at < frame_at; at = image.position()) {
        if (!image.set_position(std::min(frame_at, at - at % image.term_length() + image.term_length()))) {
            return false;
        }
    }
    (void)image.block_poll([](std::span<const std::byte>, const BlockInfo&) {}, image.term_length());
    return image.position() > before;
}

void SubscriptionGroup::listen(
    const std::vector<std::string>& channels, std::int32_t stream_id, const SubscriptionHandlers& handlers) {
    for (const std::string& channel : channels) {
        listen_on(channel, stream_id, handlers);
    }
}

void SubscriptionGroup::listen_on(
    const std::string& channel, std::int32_t stream_id, const SubscriptionHandlers& handlers) {
    const Status asked = subscriptions_.emplace_back().ask(client_, channel, stream_id, handlers);
    if (!asked && !error_) {
        error_ = asked.error();
    }
}

int SubscriptionGroup::open() {
    if (is_open() || error_) {
        return 0;
    }
    int work = 0;
    for (auto& subscription : subscriptions_) {
        if (subscription != nullptr) {
            continue;
        }
        if (const Status looked = subscription.look(); !looked) {
            error_ = looked.error();
            return work;
        }
        work += subscription != nullptr ? 1 : 0;
    }
    open_ += static_cast<std::size_t>(work);
    return work;
}

void SubscriptionGroup::close() {
    subscriptions_.clear();
    open_ = 0;
}

Image* SubscriptionGroup::image_by_session_id(std::int32_t session_id) const {
    for (const auto& subscription : subscriptions_) {
        if (subscription != nullptr) {
            if (Image* image = subscription->image_by_session_id(session_id)) {
                return image;
            }
        }
    }
    return nullptr;
}

std::vector<std::string> SubscriptionGroup::addresses() const {
    std::vector<std::string> all;
    poll([&all](const Subscription& subscription) {
        const std::vector<std::string> bound = subscription.local_socket_addresses();
        all.insert(all.end(), bound.begin(), bound.end());
        return 0;
    });
    return all;
}

}  // namespace fulmar::cluster
