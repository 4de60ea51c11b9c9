#include "client/image_set.h"

#include <algorithm>

namespace fulmar::client {

ImageSet::ImageSet() : current_owner_(std::make_unique<const List>()) {
    current_.store(current_owner_.get(), std::memory_order_release);
}

ImageSet::~ImageSet() = default;

ImageSet::List ImageSet::copy_owned(std::size_t capacity) const {
    auto storage = std::make_shared<std::vector<Image*>>();
    storage->reserve(capacity);
    storage->resize(owned_.size());
    std::transform(
        owned_.begin(), owned_.end(), storage->begin(), [](const auto& image) { return image.get(); });
    return {*storage, storage};
}

void ImageSet::publish(List list, Instant free_after) {
    auto next = std::make_unique<const List>(std::move(list));
    // SYNC(image_set.list): release; publishes the array and the images in it, pairs with images().
    current_.store(next.get(), std::memory_order_release);
    retired_.push_back({std::move(current_owner_), nullptr, free_after});
    current_owner_ = std::move(next);
}

Image& ImageSet::add(std::unique_ptr<Image> image, Instant now, Duration linger) {
    List next = *current_owner_;
    if (next.storage == nullptr || next.storage->size() == next.storage->capacity()) {
        next = copy_owned(2 * owned_.size() + 1);
    }
    next.storage->push_back(image.get());
    by_correlation_id_.emplace(image->correlation_id(), image.get());
    owned_.push_back(std::move(image));
    next.images = std::span(*next.storage).last(owned_.size());
    publish(std::move(next), now + linger);
    return *owned_.back();
}

Image* ImageSet::remove(std::int64_t correlation_id, Instant now, Duration linger) {
    const Image* known = find(correlation_id);
    if (known == nullptr) {
        return nullptr;
    }
    const auto at =
        std::find_if(owned_.begin(), owned_.end(), [&](const auto& image) { return image.get() == known; });
    const bool is_first = at == owned_.begin();
    auto image = std::move(*at);
    owned_.erase(at);
    by_correlation_id_.erase(correlation_id);
    image->mark_closed();
    // A subscription that closes removes all its images from the front, which needs no copies.
    publish(is_first ? List{current_owner_->images.subspan(1), current_owner_->storage}
                     : copy_owned(owned_.size() + 1),
        now + linger);
    retired_.push_back({nullptr, std::move(image), now + linger});
    return retired_.back().image.get();
}

Image* ImageSet::find(std::int64_t correlation_id) const {
    const auto known = by_correlation_id_.find(correlation_id);
    return known == by_correlation_id_.end() ? nullptr : known->second;
}

int ImageSet::reclaim(Instant now, std::size_t at_most) {
    if (retired_.empty()) {
        return 0;
    }
    // SYNC(image_set.mark): acquire; pairs with the end of a poll.
    const bool in_poll = (poll_mark_.load(std::memory_order_acquire) & 1) != 0;
    if (in_poll) {
        return 0;
    }
    std::size_t freed = 0;
    for (; freed < at_most && !retired_.empty() && retired_.front().free_after <= now; ++freed) {
        retired_.pop_front();
    }
    return static_cast<int>(freed);
}

std::vector<std::unique_ptr<Image>> ImageSet::release_images() {
    std::vector<std::unique_ptr<Image>> images = std::move(owned_);
    owned_.clear();
    by_correlation_id_.clear();
    for (auto& retired : retired_) {
        if (retired.image != nullptr) {
            images.push_back(std::move(retired.image));
        }
    }
    return images;
}

}  // namespace fulmar::client
