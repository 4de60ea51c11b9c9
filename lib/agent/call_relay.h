/// Lets the sender use the receiver's addresses for subscribers behind NAT (decisions/0083).
///
/// Such a subscriber calls an address at which this driver receives, and its NAT admits packets from that
/// address only. So the receiver hands the caller's packets to the sender, and sends the sender's packets.
/// threads: each function names its agent.
/// bounds: two rings, which are made at the first call. A full ring refuses the packet.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>

#include "agent/channel_endpoint.h"
#include "ring/spsc_byte_ring.h"
#include "wake/bells.h"

namespace fulmar::agent {

struct CallPath {
    std::int64_t transport = 0;  ///< the registration id of the receive transport that was called
    port::Endpoint caller;
    const LinkPeer* peer = nullptr;  ///< who has sealed the call

    bool operator==(const CallPath&) const = default;
};

class CallRelay {
  public:
    /// A caller's frames are status messages, NAKs, measurements and errors.  units: bytes
    static constexpr std::size_t kFrameMax = 2048;

    explicit CallRelay(const wake::Bells* bells) : bells_(bells) {}

    /// Returns whether anybody has ever called. All that follows needs that, except take() and forget().
    [[nodiscard]] bool is_open() const {
        // SYNC(call_relay.open): acquire; the rings exist.
        return is_open_.load(std::memory_order_acquire);
    }

    /// The receiver passes on a checked frame that is meant for a sender. Returns false if it is no caller's.
    [[nodiscard]] bool take(ReceiveTransport& transport, const port::RxPacket& packet);
    /// The receiver gives up a transport.
    void forget(const ReceiveTransport& transport);
    /// The receiver sends some posted packets, and returns their number.
    int send_posted(Instant now);

    /// The sender posts a packet. Returns false if there is no room.
    [[nodiscard]] bool post(const CallPath& path, const port::TxPacket& packet);
    /// The sender gets some frames of callers by handler(path, bytes). Returns their number.
    template <class Handler>
    int poll_taken(Handler handler) {
        return read(*taken_, handler);
    }

  private:
    static constexpr std::size_t kPacketsPerPoll = 32;

    template <class Handler>
    static int read(ring::SpscByteRing& from, Handler handler) {
        const auto on_record = [&](std::int32_t, std::span<const std::byte> record) {
            CallPath path;
            std::memcpy(static_cast<void*>(&path), record.data(), sizeof path);
            handler(path, record.subspan(sizeof path));
        };
        return static_cast<int>(from.poll(on_record, kPacketsPerPoll));
    }
    bool write(ring::SpscByteRing& to, layout::Topic reader, const CallPath& path,
        std::span<const std::byte> bytes) const;

    const wake::Bells* bells_;
    std::atomic<bool> is_open_{false};
    std::unique_ptr<ring::SpscByteRing> taken_;
    std::unique_ptr<ring::SpscByteRing> posted_;
    FlatTable<ReceiveTransport*> called_;  ///< by registration id; receiver
};

}  // namespace fulmar::agent
