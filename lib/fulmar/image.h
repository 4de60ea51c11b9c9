/// One publication as a subscription sees it: a session's frames and how far we have consumed them.
/// threads: poll and position from the thread that polls the subscription; the rest from any.
/// source: Aeron image.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/position.h"
#include "fulmar/controlled_action.h"
#include "fulmar/header.h"
#include "fulmar/link_peer.h"
#include "fulmar/result.h"
#include "fulmar/stream_event.h"
#include "layout/log_buffer.h"
#include "observe/counters.h"
#include "port/lane.h"
#include "port/memory_map.h"
#include "term/read.h"

namespace fulmar {

namespace client {
class Conductor;

/// Internal: for Fulmar's own libraries; programs should not use it.
struct ImageInit {
    Conductor* conductor = nullptr;  ///< outlives every image
    port::Lane* lane = nullptr;      ///< of an inline driver; lives as long as the conductor
    std::shared_ptr<port::Mapping> mapping;
    layout::LogBuffer log;
    observe::Counter position;
    std::int64_t join_position = 0;  ///< what the counter said; see is_join_position_valid
    std::int64_t correlation_id = 0;
    std::int64_t subscription_registration_id = 0;
    std::int32_t session_id = 0;
    std::int32_t stream_id = 0;
    std::string source_identity;
    std::optional<LinkPeer> peer{};
};

/// Internal: a reader may start there: not negative, frame aligned, below the stream's end.
[[nodiscard]] bool is_join_position_valid(std::int64_t position, const layout::LogBuffer& log);

/// Internal: end of the run of whole frames from `offset` that fits below `offset_limit`; padding only when
/// first, and then up to the term's end: it cannot come in parts.
[[nodiscard]] std::int32_t scan_block(
    const std::byte* term, std::int32_t offset, std::int32_t offset_limit, std::int32_t term_length);
}  // namespace client

/// Where a block handed out by block_poll lies in its stream.
struct BlockInfo {
    std::int64_t position = 0;    ///< of the block's first byte
    std::int32_t session_id = 0;  ///< identifies the publisher
    std::int32_t term_id = 0;     ///< the term that holds the block
};

/// One publisher's stream within a subscription. The client owns it. A pointer to it is valid until its
/// unavailable handler has run, and for ClientOptions::resource_linger after that. Polls then find nothing.
///
/// Fragment handlers are called as handler(std::span<const std::byte> payload, const Header&); both views end
/// with the call. The log is memory that others write: a frame that cannot be one ends the poll. A handler's
/// exception leaves the poll, and the next one begins with that fragment.
class Image {
  public:
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit Image(client::ImageInit init);
    Image(const Image&) = delete;
    Image& operator=(const Image&) = delete;

    /// Identifies the publisher.
    [[nodiscard]] std::int32_t session_id() const { return stream_.session_id; }
    /// Identifies the stream in its channel.
    [[nodiscard]] std::int32_t stream_id() const { return stream_.stream_id; }
    /// The driver's name for this image, unique while the driver runs.
    [[nodiscard]] std::int64_t correlation_id() const { return init_.correlation_id; }
    /// The Subscription::registration_id() of its subscription.
    [[nodiscard]] std::int64_t subscription_registration_id() const {
        return init_.subscription_registration_id;
    }
    /// `address:port` of the sender, or `aeron:ipc`.
    [[nodiscard]] const std::string& source_identity() const { return init_.source_identity; }
    /// The driver that has set the stream up, if it is sealed. Null for IPC, a spy, or plain packets.
    [[nodiscard]] const LinkPeer* peer() const { return init_.peer ? &*init_.peer : nullptr; }
    /// The id of the counter that holds position().
    [[nodiscard]] std::int32_t subscriber_position_id() const { return init_.position.id(); }
    /// The position at which this subscriber has joined.
    [[nodiscard]] std::int64_t join_position() const { return join_position_; }
    /// The id of the stream's first term.
    [[nodiscard]] std::int32_t initial_term_id() const { return init_.log.initial_term_id(); }
    /// The length of each term, in bytes.
    [[nodiscard]] std::int32_t term_length() const { return init_.log.term_length(); }
    /// The longest datagram of the stream, in bytes.
    [[nodiscard]] std::int32_t mtu() const { return init_.log.mtu(); }
    /// The binary logarithm of the term length.
    [[nodiscard]] int position_bits_to_shift() const { return init_.log.shift(); }

    /// Whether the image has ended.
    [[nodiscard]] bool is_closed() const { return closed_.load(std::memory_order_acquire); }
    /// The position up to which the image was consumed. It stays after closing.
    [[nodiscard]] std::int64_t position() const { return position_.load(std::memory_order_relaxed); }
    /// Skips ahead to a position, which must be frame-aligned and at most the end of the current term.
    /// errors: kGeneric with both positions.
    [[nodiscard]] Status set_position(std::int64_t position);
    /// All the sender wrote has been consumed and no more will come.
    [[nodiscard]] bool is_end_of_stream() const { return position() >= end_of_stream_position(); }
    /// The position at which the stream ends, or INT64_MAX until that is known.
    [[nodiscard]] std::int64_t end_of_stream_position() const {
        return is_closed() ? final_end_of_stream_ : init_.log.end_of_stream_position();
    }
    /// Transports that carry this image now; several under a multi-destination subscription.
    [[nodiscard]] std::int32_t active_transport_count() const {
        return is_closed() ? 0 : init_.log.active_transport_count();
    }
    /// Whether the publisher has called ExclusivePublication::revoke().
    [[nodiscard]] bool is_publication_revoked() const;

    /// Makes the driver end this image and tell the sender why.
    [[nodiscard]] Status reject(std::string_view reason);

    /// The handler hears of each loss of a raw subscription, inside a poll and in order with the messages.
    /// Without one, the client's on_error does. Peeks and block polls pass over a loss's mark.
    /// Set it in on_available_image, or from the thread that polls.
    void on_gap(std::function<void(const Gap&)> handler) { on_gap_ = std::move(handler); }
    /// Says that this image replays a raw channel's recording, so that it reports the recorded losses.
    void expect_overruns() { expects_overruns_ = true; }

    /// Delivers up to `fragment_limit` fragments. Returns how many.
    template <class Handler>
    int poll(Handler&& handler, int fragment_limit) {
        return bounded_poll(handler, kNoLimit, fragment_limit);
    }

    /// Like poll(), but stops at `limit_position`.
    template <class Handler>
    int bounded_poll(Handler&& handler, std::int64_t limit_position, int fragment_limit);

    /// Like poll(), with a handler that returns a ControlledAction.
    template <class Handler>
    int controlled_poll(Handler&& handler, int fragment_limit) {
        return bounded_controlled_poll(handler, kNoLimit, fragment_limit);
    }
    /// Like controlled_poll(), but stops at `limit_position`.
    template <class Handler>
    int bounded_controlled_poll(Handler&& handler, std::int64_t limit_position, int fragment_limit);

    /// Looks ahead from `initial_position` (frame aligned) without consuming. Returns the position reached by
    /// the last whole message that was seen, so that it may be set_position later.
    template <class Handler>
    std::int64_t controlled_peek(
        std::int64_t initial_position, Handler&& handler, std::int64_t limit_position);

    /// Delivers whole frames as they lie in the log, headers included, at most to the end of a term:
    /// handler(std::span<const std::byte> block, const BlockInfo&). Returns bytes consumed. Padding comes
    /// only as a block of its own, which may be longer than the limit.
    template <class Handler>
    std::int64_t block_poll(Handler&& handler, std::int32_t block_length_limit);

    /// Like block_poll(), but consumes nothing, and begins at or after position(). A program that forwards
    /// blocks calls set_position() when they have arrived. Returns the bytes delivered.
    template <class Handler>
    std::int64_t block_peek(
        std::int64_t initial_position, Handler&& handler, std::int32_t block_length_limit) const;

    /// Keeps the log mapped while the result lives, even after the image is gone.
    [[nodiscard]] std::shared_ptr<const void> keep_mapped() const { return init_.mapping; }

    /// Internal: for Fulmar's own libraries; programs should not use it. See Client::arrivals().
    [[nodiscard]] const layout::LogBuffer& log() const { return init_.log; }

    /// Internal: the client calls it when the driver has ended the image.
    void mark_closed();

  private:
    static constexpr std::int64_t kNoLimit = INT64_MAX;

    struct Window {
        const std::byte* term;
        std::int64_t base_position;  ///< stream position of offset 0
        std::int32_t offset;
        std::int32_t offset_limit;
    };
    [[nodiscard]] Window window(std::int64_t position, std::int64_t limit_position) const {
        const std::int32_t term_length = init_.log.term_length();
        const std::int32_t offset = base::compute_term_offset(position, term_length);
        const std::int64_t base_position = position - offset;
        // Down to a frame's alignment, so that no frame's padding crosses a limit that has none.
        const std::int64_t room = std::min<std::int64_t>(term_length, limit_position - base_position) &
                                  ~std::int64_t{wire::kFrameAlignment - 1};
        return {init_.log.term(base::partition_of_position(position, init_.log.shift())), base_position,
            offset, static_cast<std::int32_t>(room)};
    }
    /// A frame that an inline driver lends stands in for the term.
    [[nodiscard]] Window window(
        const port::Lane::Loan& loan, std::int64_t position, std::int64_t limit_position) const {
        return loan ? Window{loan.frame().bytes, position, 0, loan.frame().length}
                    : window(position, limit_position);
    }
    /// Whether everything in front of `position` has come. Beyond that a log of a full file system may have
    /// no pages, and looking there would end the process.
    [[nodiscard]] bool has_come_to(std::int64_t position) const {
        return position <= come_to_ || look_on(position);
    }
    [[nodiscard]] bool look_on(std::int64_t position) const;
    /// Publishes how far we are; the driver's flow control reads it.
    void advance_to(std::int64_t position) {
        position_.store(position, std::memory_order_relaxed);  // relaxed: only the polling thread writes it
        if (!is_closed()) {
            // SYNC(counter.value): release; the frames below were read before the driver may clean them.
            init_.position.set_release(position);
            if (position >= tell_at_) [[unlikely]] {
                tell_driver();
            }
        }
    }
    /// Wakes the driver's agent that moves the window.
    void tell_driver();
    /// If a handler throws, this consumes all that is before its frame.
    struct Unwinding {
        Image* image;  ///< null once the handler has returned
        std::int64_t frame_position;
        [[gnu::always_inline]] ~Unwinding() {
            if (image != nullptr) {
                image->consume_to(frame_position);
            }
        }
    };
    [[gnu::cold]] void consume_to(std::int64_t frame_position);
    struct OverrunWatch {
        Image& image;
        void operator()(const std::byte* padding) const;
    };
    [[gnu::cold]] void tell_overrun(const std::byte* mark);

    client::ImageInit init_;
    Header::Stream stream_;
    std::int64_t join_position_ = 0;
    mutable std::int64_t come_to_ = 0;  ///< as far as somebody looked; the polling thread's
    mutable bool is_ahead_ = false;     ///< set_position() went beyond what has come
    std::int64_t tell_at_ = kNoLimit;   ///< the driver may sleep until we have read this far
    std::int64_t tell_step_ = 0;
    bool is_from_network_ = false;
    std::int64_t final_end_of_stream_ = kNoLimit;  // written before closed_ is set
    // The private copy decides: the counter lies in memory that others could scribble on.
    std::atomic<std::int64_t> position_{0};
    // SYNC(image.closed): release in mark_closed, acquire in is_closed.
    std::atomic<bool> closed_{false};
    std::function<void(const Gap&)> on_gap_;
    bool expects_overruns_ = false;
};

}  // namespace fulmar

#include "client/image_impl.h"
