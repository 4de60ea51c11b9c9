/// The publishers' own stream, as a topic's live reader takes it. The driver leaves a reader behind that
/// holds a publisher back, and then reuses the memory. So frames are copied, and count only if the driver
/// still waited for the reader after the copy (lib/decisions/0153).
/// threads: one.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "archive_client/topic_track.h"

namespace fulmar::archive_client {

class LiveStream {
  public:
    explicit LiveStream(TopicLink& link) : link_(link) {}

    /// Takes the next step towards a subscription. Only a reader that has caught up asks for one.
    void join(bool is_caught_up);
    void leave();

    /// Null while the reader has not joined.
    [[nodiscard]] Subscription* subscription() const { return subscription_.get(); }
    /// Returns the image from which the track can go on, or null. The pointer obeys the rule of class Image.
    [[nodiscard]] Image* image_of(const Track& track, const archive::RunFacts& run) const;

    /// Works like Image::poll, but the handler gets copies. The image's position moves before the handler is
    /// called, and only past frames that are sound.
    template <class Handler>
    int poll(Image& image, Handler&& handler, int frame_limit) {
        copy(image, frame_limit);
        for (const Frame& frame : frames_) {
            const auto bytes =
                std::span(bytes_).subspan(frame.offset, static_cast<std::size_t>(frame.length));
            handler(bytes.subspan(wire::kDataHeaderLength),
                Header(bytes.data(), frame.length, frame.end, stream_));
        }
        return static_cast<int>(frames_.size());
    }

    /// Skips what has come to each image for which `is_needed` says no, so that no publisher waits for long.
    /// It also ends a subscription that was left behind. Call it in each poll that has a subscription.
    template <class IsNeeded>
    void let_pass(IsNeeded&& is_needed) {
        if (is_left_behind_->load(std::memory_order_relaxed)) {  // relaxed: it publishes no data
            return leave();
        }
        const client::ImageSet::PollScope scope(subscription_->image_set());
        for (Image* image : subscription_->images()) {
            if (!is_needed(*image)) {
                skip(*image);
            }
        }
    }
    /// Returns whether the track reads the image, or has a replay that is about to reach it.
    [[nodiscard]] static bool is_awaited(
        const Image& image, const Track& track, const archive::RunFacts& run);

  private:
    struct Frame {
        std::size_t offset = 0;  ///< in bytes_
        std::int32_t length = 0;
        std::int64_t end = 0;  ///< the position after it
    };

    [[nodiscard]] Status subscribe(const std::string& channel, std::int32_t stream_id);
    void copy(Image& image, int frame_limit);
    void skip(Image& image);
    /// Returns false, and consumes nothing, if what was read up to `position` may have been overwritten.
    bool consume(Image& image, std::int64_t position);

    TopicLink& link_;
    client::Requested<Subscription> subscription_;
    std::string channel_;  ///< the topic's, as of the last attempt to join
    bool is_spy_ = false;
    CountersReader counters_;
    std::shared_ptr<std::atomic<bool>> is_left_behind_;  ///< The client's conductor sets it too.
    std::vector<std::byte> bytes_;
    std::vector<Frame> frames_;
    Header::Stream stream_;
};

}  // namespace fulmar::archive_client
