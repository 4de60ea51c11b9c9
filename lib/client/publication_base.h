/// What concurrent and exclusive publications have in common. Its functions are not virtual, because programs
/// use both kinds by their own type.
/// threads: any thread may call the const functions.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "fulmar/offer_result.h"
#include "fulmar/result.h"
#include "layout/arrivals.h"
#include "layout/audience.h"
#include "layout/bell.h"
#include "layout/log_buffer.h"
#include "observe/counters.h"
#include "port/memory_map.h"
#include "term/append.h"
#include "wire/frame.h"

namespace fulmar::client {

class Conductor;

/// Internal: the conductor fills it with the parts of a publication when the driver has answered.
struct PublicationInit {
    std::shared_ptr<Conductor> conductor;
    std::shared_ptr<port::Mapping> mapping;  ///< keeps `log` mapped
    layout::LogBuffer log;
    observe::Counter limit;
    layout::Bell bell;
    layout::Arrivals arrivals;  ///< valid for IPC, where readers take the place of the sender
    layout::Audience audience;  ///< those who sleep until the log has frames
    std::string channel;
    std::int64_t registration_id = 0;
    std::int64_t original_registration_id = 0;
    std::int32_t session_id = 0;
    std::int32_t stream_id = 0;
    std::int32_t channel_status_id = layout::kNullCounterId;
};

/// The functions that Publication and ExclusivePublication share.
class PublicationBase {
  public:
    PublicationBase(const PublicationBase&) = delete;
    PublicationBase& operator=(const PublicationBase&) = delete;

    /// The channel with which it was added.
    [[nodiscard]] const std::string& channel() const { return init_.channel; }
    /// Identifies the stream in its channel.
    [[nodiscard]] std::int32_t stream_id() const { return init_.stream_id; }
    /// Identifies this publisher to subscribers.
    [[nodiscard]] std::int32_t session_id() const { return init_.session_id; }
    /// Correlation id of the command that added this one.
    [[nodiscard]] std::int64_t registration_id() const { return init_.registration_id; }
    /// The registration id of the first publication of this log. Counters and spies name the log by it.
    [[nodiscard]] std::int64_t original_registration_id() const { return init_.original_registration_id; }
    /// Whether this is the first publication of its log.
    [[nodiscard]] bool is_original() const { return init_.registration_id == init_.original_registration_id; }

    /// The length of each term, in bytes.
    [[nodiscard]] std::int32_t term_length() const { return init_.log.term_length(); }
    /// The id of the stream's first term.
    [[nodiscard]] std::int32_t initial_term_id() const { return init_.log.initial_term_id(); }
    /// The binary logarithm of the term length.
    [[nodiscard]] int position_bits_to_shift() const { return init_.log.shift(); }
    /// The longest datagram of the stream, in bytes.
    [[nodiscard]] std::int32_t mtu() const { return init_.log.mtu(); }
    /// Longest message one offer takes.  units: bytes
    [[nodiscard]] std::int32_t max_message_length() const { return init_.log.message_max(); }
    /// Longest message that goes out as one frame, and longest claim.  units: bytes
    [[nodiscard]] std::int32_t max_payload_length() const { return init_.log.payload_max(); }
    /// Internal: it is for the feeds of a cluster's members; see layout::LogBuffer::askers.
    [[nodiscard]] std::int32_t askers() const { return init_.log.askers(); }
    /// Each message leaves as one plain UDP datagram.
    [[nodiscard]] bool is_raw() const { return init_.log.is_raw(); }
    /// The position at which the stream has used up its terms.
    [[nodiscard]] std::int64_t max_possible_position() const {
        return std::int64_t{init_.log.term_length()} << 31;
    }

    /// Offers at or beyond this position are back pressured; -4 when closed.
    [[nodiscard]] std::int64_t position_limit() const {
        return is_closed() ? OfferResult::kClosed : init_.limit.get_acquire();
    }
    // SYNC(publication.connected): acquire, in LogBuffer; pairs with the driver's release.
    /// Whether the stream has a subscriber.
    [[nodiscard]] bool is_connected() const { return !is_closed() && init_.log.is_connected(); }
    /// Whether the only destination's host has refused a packet, or the link to it is down, and no receiver
    /// was heard since. This is a hint that comes long before is_connected() changes. Aeron's drivers never
    /// give it.
    [[nodiscard]] bool is_unreachable() const { return !is_closed() && init_.log.is_unreachable(); }
    /// Whether the publication or its client was closed.
    [[nodiscard]] bool is_closed() const { return closed_.load(std::memory_order_acquire); }

    /// Counter whose value is the channel's status; kNullCounterId for IPC.
    [[nodiscard]] std::int32_t channel_status_id() const { return init_.channel_status_id; }
    /// The channel's status: 1 once it works, and -1 if it cannot.
    [[nodiscard]] std::int64_t channel_status() const;
    /// `address:port` this publication sends from; ports are real where the channel said 0.
    [[nodiscard]] std::vector<std::string> local_socket_addresses() const;

    /// Begins add_destination(), and returns an id for Client::find_operation(). That id also identifies the
    /// destination.
    [[nodiscard]] Result<std::int64_t> async_add_destination(const std::string& destination_channel);
    /// Begins remove_destination(), and returns an id for Client::find_operation().
    [[nodiscard]] Result<std::int64_t> async_remove_destination(const std::string& destination_channel);
    /// Like the overload above, by the destination's id.
    [[nodiscard]] Result<std::int64_t> async_remove_destination(std::int64_t destination_id);
    /// Adds a destination to a channel with `control-mode=manual`, and waits for the driver. Returns the
    /// destination's id.
    [[nodiscard]] Result<std::int64_t> add_destination(const std::string& destination_channel);
    /// Removes a destination, and waits for the driver.
    [[nodiscard]] Status remove_destination(const std::string& destination_channel);
    /// Like the overload above, by the destination's id.
    [[nodiscard]] Status remove_destination(std::int64_t destination_id);

    /// Offers answer "closed" from now on; the driver is told without waiting for its answer. Idempotent.
    void close() { close_with_flags(0); }
    /// Like close(), and returns an id for Client::find_operation().
    /// errors: it was closed before.
    [[nodiscard]] Result<std::int64_t> async_close();
    /// Like close(), and waits until the driver has done it.
    [[nodiscard]] Status close_and_wait();

    /// Internal: the client calls it when it ends, or when the driver has given the publication up.
    void mark_closed() { closed_.store(true, std::memory_order_release); }

  protected:  // Internal: for the derived classes.
    explicit PublicationBase(PublicationInit init) : init_(std::move(init)) {}
    ~PublicationBase() { close(); }

    void close_with_flags(std::uint64_t flags);
    [[nodiscard]] const layout::LogBuffer& log() const { return init_.log; }
    [[nodiscard]] term::StreamIds ids() const { return {init_.session_id, init_.stream_id}; }
    [[nodiscard]] std::int64_t limit() const { return init_.limit.get_acquire(); }
    /// Returns the answer of an append. It wakes the sender or the readers if the log rests or they sleep.
    [[nodiscard]] OfferResult told(std::int64_t position) const {
        if (position < 0 || init_.log.is_heeded()) [[unlikely]] {
            return tell_all(position);
        }
        return OfferResult(position);
    }
    /// The same for a batch, which may have been taken in part.
    [[nodiscard]] OfferManyResult told(const term::Appended& appended) const {
        const OfferResult result = told(appended.result);
        if (appended.result < 0 && appended.count > 0) [[unlikely]] {
            init_.audience.tell();
        }
        return {appended.count, result};
    }
    [[nodiscard]] OfferManyResult offer_many_shared(
        term::Buffers messages, std::int64_t reserved_value) const {
        return told(term::append_many_concurrent(log(), ids(), limit(), messages, reserved_value));
    }
    /// As told(), for a claim, whose commit wakes the sleepers.
    [[nodiscard]] OfferResult claimed(std::int64_t position) const {
        if (position < 0 || init_.log.is_resting()) [[unlikely]] {
            return tell_of_claim(position);
        }
        return OfferResult(position);
    }
    [[nodiscard]] const layout::Audience& audience() const { return init_.audience; }
    void ring_bell() const { init_.bell.ring(init_.original_registration_id); }

  private:
    friend class Conductor;

    OfferResult tell_all(std::int64_t position) const;
    OfferResult tell_of_claim(std::int64_t position) const;
    void tell_driver(std::int64_t position) const;
    void ask_for_room() const;
    void wake_readers() const;

    PublicationInit init_;
    // SYNC(publication.closed): release in mark_closed, acquire in is_closed.
    std::atomic<bool> closed_{false};
    /// The limit at which room was last asked for. relaxed: a race costs one more request.
    mutable std::atomic<std::int64_t> asked_at_{-1};
};

/// Internal: the length of a gathered message, or -1 if it cannot be a message.
[[nodiscard]] inline std::int32_t gathered_length(term::Buffers pieces) {
    std::size_t total = 0;
    for (const auto& piece : pieces) {
        total += piece.size();
        if (total > static_cast<std::size_t>(wire::kMessageLengthMax)) {
            return -1;
        }
    }
    return static_cast<std::int32_t>(total);
}

}  // namespace fulmar::client
