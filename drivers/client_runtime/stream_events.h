/// Brings the coming and going of a subscription's images from the client's thread to the one that polls.
/// threads: the handlers run on the client's thread, and deliver() on the poller's.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <variant>

#include "fulmar/client.h"
#include "fulmar/stream_event.h"

namespace fulmar::drivers {

class StreamEvents : public std::enable_shared_from_this<StreamEvents> {
  public:
    /// `warn` hears of a gap that has no handler, on either thread.
    StreamEvents(StreamHandlers handlers, ErrorHandler warn)
        : handlers_(std::move(handlers)), warn_(std::move(warn)) {}

    [[nodiscard]] SubscriptionHandlers image_handlers() {
        return {[self = shared_from_this()](Image& image) { self->on_image(image, true); },
            [self = shared_from_this()](Image& image) { self->on_image(image, false); }, true};
    }

    void deliver() {
        // relaxed: the mutex orders the events.
        while (has_events_.load(std::memory_order_relaxed)) {
            const Event event = take();
            const Gap* gap = std::get_if<Gap>(&event);
            gap != nullptr ? handlers_.on_gap(*gap)
                           : handlers_.on_publisher(std::get<PublisherChange>(event));
        }
    }

  private:
    using Event = std::variant<Gap, PublisherChange>;
    /// A program that never polls must not fill its memory. It still gets the warnings.
    static constexpr std::size_t kEventsMax = 4096;

    void on_image(Image& image, bool has_come) {
        if (has_come) {
            // An image delivers nothing once its subscription has dropped the handlers that own this object.
            image.on_gap([this](const Gap& gap) {
                handlers_.on_gap ? handlers_.on_gap(gap) : warn_({ErrorCode::kGeneric, gap.text});
            });
        }
        if (!has_come && !image.is_end_of_stream() && !image.is_publication_revoked()) {
            const Gap gap{GapCause::kBrokenOff, image.session_id(), image.position(), 0,
                "stream " + std::to_string(image.stream_id()) + " from " + image.source_identity() +
                    " broke off before its end, so messages may be missing: check that the publisher runs, and that this program keeps up"};
            if (!handlers_.on_gap || !put(gap)) {
                warn_({ErrorCode::kGeneric, gap.text});
            }
        }
        if (handlers_.on_publisher) {
            (void)put(PublisherChange{image.session_id(), has_come, image.position()});
        }
    }
    [[nodiscard]] bool put(Event event) {
        const std::scoped_lock lock(mutex_);
        if (events_.size() == kEventsMax) {
            return false;
        }
        events_.push_back(std::move(event));
        has_events_.store(true, std::memory_order_relaxed);
        return true;
    }
    [[nodiscard]] Event take() {
        const std::scoped_lock lock(mutex_);
        Event event = std::move(events_.front());
        events_.pop_front();
        has_events_.store(!events_.empty(), std::memory_order_relaxed);
        return event;
    }

    const StreamHandlers handlers_;
    const ErrorHandler warn_;
    std::mutex mutex_;
    std::deque<Event> events_;
    std::atomic<bool> has_events_ = false;
};

}  // namespace fulmar::drivers
