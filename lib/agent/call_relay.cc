#include "agent/call_relay.h"

#include "base/plant.h"
#include "config/call_tag.h"
#include "wire/frame.h"

namespace fulmar::agent {
namespace {

constexpr std::size_t kCallRingBytes = 256 * 1024;

}  // namespace

bool CallRelay::take(ReceiveTransport& transport, const port::RxPacket& packet) {
    const auto id = static_cast<std::uint64_t>(transport.registration_id);
    const wire::FrameType type = wire::read_frame_header(packet.bytes).type;
    if (packet.length > kFrameMax || transport.is_multicast() || transport.endpoint.link.is_plain) {
        return false;
    }
    if (type == wire::FrameType::kStatusMessage) {
        const wire::StatusMessage message = wire::read_status_message(packet.bytes);
        if (!message.has_group_tag || !config::is_call_tag(message.group_tag)) {
            return false;
        }
        called_.at(id) = &transport;
    } else if (called_.find(id) == nullptr ||
               (type != wire::FrameType::kNak && type != wire::FrameType::kError &&
                   type != wire::FrameType::kRttMeasurement)) {
        return false;
    }
    if (taken_ == nullptr) {
        taken_ = std::make_unique<ring::SpscByteRing>(kCallRingBytes);
        posted_ = std::make_unique<ring::SpscByteRing>(kCallRingBytes);
        // SYNC(call_relay.open): release; publishes the rings to the sender.
        is_open_.store(true, std::memory_order_release);
    }
    (void)write(*taken_, layout::Topic::kSender, {transport.registration_id, packet.source, packet.peer},
        {packet.bytes, packet.length});
    return true;
}

void CallRelay::forget(const ReceiveTransport& transport) {
    called_.erase(static_cast<std::uint64_t>(transport.registration_id));
}

/// A packet for which the port has no room is lost, so that it holds up no other caller.
[[gnu::noinline]] int CallRelay::send_posted(Instant now) {
    return read(*posted_, [&](const CallPath& path, std::span<const std::byte> bytes) {
        if (ReceiveTransport** transport = called_.find(static_cast<std::uint64_t>(path.transport))) {
            const port::TxPacket packet{bytes.data(), static_cast<std::uint32_t>(bytes.size()),
                (*transport)->binding.get(), path.caller};
            (void)(*transport)->queue->send(now, {&packet, 1});
        }
    });
}

bool CallRelay::post(const CallPath& path, const port::TxPacket& packet) {
    FULMAR_SIM_ASSERT(is_open(), "only a caller gets packets through the relay");
    return write(*posted_, layout::Topic::kReceiver, path, {packet.bytes, packet.length});
}

bool CallRelay::write(ring::SpscByteRing& to, layout::Topic reader, const CallPath& path,
    std::span<const std::byte> bytes) const {
    std::byte* record = to.try_claim(sizeof path + bytes.size());
    if (record == nullptr) {
        return false;
    }
    std::memcpy(record, &path, sizeof path);
    std::memcpy(record + sizeof path, bytes.data(), bytes.size());
    to.commit();
    if (bells_ != nullptr) {
        bells_->tell(reader);
    }
    return true;
}

}  // namespace fulmar::agent
