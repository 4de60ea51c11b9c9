/// For readers that keep a pointer to an image from one poll to the next.
/// threads: the subscription's poller.
#pragma once

#include <algorithm>
#include <cstdint>

#include "fulmar/subscription.h"

namespace fulmar::archive_client {

/// Returns whether a subscription still has the image of this correlation id. If not, the pointer must not be
/// used, because the client frees the image after its resource linger.
[[nodiscard]] inline bool has_image(const Subscription& subscription, std::int64_t correlation_id) {
    return std::ranges::any_of(
        subscription.images(), [=](const Image* image) { return image->correlation_id() == correlation_id; });
}

}  // namespace fulmar::archive_client
