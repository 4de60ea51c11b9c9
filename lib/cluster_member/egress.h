/// The way back to one client: messages in order, kept while it does not take them. Who has much waiting is
/// read from no more until it has caught up: nothing is dropped, and nobody else is held up.
/// threads: the member's.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/assert.h"
#include "client/requested.h"
#include "fulmar/client.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster {

class Egress {
  public:
    /// With more than this waiting it takes no requests.  units: bytes
    static constexpr std::size_t kWaitingMax = 256 * 1024;
    /// Services may send to a client that does not read, and has not asked. A message that would exceed this
    /// breaks the egress. The earlier ones are still sent.
    static constexpr std::size_t kHeldMax = 16 * 1024 * 1024;

    using Stream = client::Requested<ExclusivePublication>;

    /// It keeps what is posted until open() was called and the stream is connected.
    Egress() = default;
    Egress(Client& client, const std::string& channel, std::int32_t stream_id) {
        open(client, channel, stream_id);
    }
    /// shared: others may write to this stream too, and may have asked for it already.
    void open(Client& client, const std::string& channel, std::int32_t stream_id,
        std::shared_ptr<Stream> shared = nullptr);
    /// The driver has not answered open() yet.
    [[nodiscard]] bool is_opening() const {
        return publication_ == nullptr && stream_ != nullptr && stream_->is_asked();
    }

    int poll();
    /// Somebody listens.
    [[nodiscard]] bool is_connected() const {
        return publication_ != nullptr && publication_->is_connected();
    }
    /// It will never be there, or takes no more: the client has to come again.
    [[nodiscard]] bool is_broken() const { return is_broken_; }
    [[nodiscard]] bool has_overflowed() const { return has_overflowed_; }
    /// Why the client cannot be served any more, though it listens; empty: it can.
    [[nodiscard]] const std::string& trouble() const { return trouble_; }
    [[nodiscard]] bool is_clear() const { return waiting_.empty(); }
    [[nodiscard]] bool has_room() const { return waiting_bytes_ <= kWaitingMax; }
    [[nodiscard]] std::size_t waiting_bytes() const { return waiting_bytes_; }
    /// The next message has waited so long that polling without a pause gains nothing.
    [[nodiscard]] bool is_late(Instant now) const {
        return publication_ != nullptr && !is_clear() && now > waiting_.front().since + kLateAfter;
    }
    /// Returns whether a writer should wait with `length` more bytes: half of kHeldMax would wait, and the
    /// client still takes `rate` bytes a second.
    [[nodiscard]] bool deserves_wait(std::size_t length, std::int64_t rate, Instant now);

    /// Encodes M with `fill(encoder)`; the application's bytes may follow it.
    template <class M, class Fill>
    void post(Fill&& fill, std::span<const std::byte> payload = {}) {
        std::array<std::byte, kHeadMax> head;
        sbe::Encoder<M> encoder(head);
        fill(encoder);
        const auto bytes = encoder.finish();
        FULMAR_ASSERT(bytes.has_value(), "what a member says fits");
        post(*bytes, payload);
    }
    void post(std::span<const std::byte> head, std::span<const std::byte> payload);

    /// Like post(), for the event that closes the session. It is sent even after an overflow.
    template <class M, class Fill>
    void post_last(Fill&& fill) {
        is_broken_ = false;
        is_closing_ = true;
        post<M>(fill);
    }
    /// Drops the waiting messages, except for the newest one.
    void keep_only_last();

    /// Like post(), but returns false instead of keeping a message that cannot be sent now.
    [[nodiscard]] bool try_post(std::span<const std::byte> head, std::span<const std::byte> payload) {
        return waiting_.empty() && offer(head, payload);
    }
    /// The longest message that needs only one frame, or 0 while there is no stream.  units: bytes
    [[nodiscard]] std::size_t frame_length() const {
        return publication_ != nullptr ? static_cast<std::size_t>(publication_->max_payload_length()) : 0;
    }

  private:
    /// With all endpoints of a cluster in it.
    static constexpr std::size_t kHeadMax = 4096;
    static constexpr Duration kReaderPauseMax = seconds(1);
    static constexpr Duration kLateAfter = milliseconds(100);

    struct Waiting {
        Instant since;
        std::vector<std::byte> message{};
    };

    /// Whether it is off our hands.
    [[nodiscard]] bool offer(std::span<const std::byte> head, std::span<const std::byte> payload);
    /// The same for a message that is too long. A reply fails its request, and any other ends the session.
    [[nodiscard]] bool offer_too_long(std::span<const std::byte> head, std::size_t length);
    /// head: begins with a reply of type M.
    template <class M>
    [[nodiscard]] bool offer_failure(std::span<const std::byte> head, std::size_t length);
    [[nodiscard]] std::string explain_length(std::size_t length, std::size_t header) const;

    const Client* client_ = nullptr;
    std::shared_ptr<Stream> stream_;
    ExclusivePublication* publication_ = nullptr;  // that of stream_, once it is there
    std::deque<Waiting> waiting_;
    std::size_t waiting_bytes_ = 0;
    /// Since the queue was last empty, the client has kept its rate until then, and has taken so much more.
    Instant paced_until_;
    std::int64_t taken_bytes_ = 0;
    bool is_broken_ = false;
    bool has_overflowed_ = false;
    bool is_closing_ = false;
    std::string trouble_;
};

}  // namespace fulmar::cluster
