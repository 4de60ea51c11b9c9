#include "agent/fast_path.h"

#include <algorithm>
#include <cstring>

#include "base/plant.h"

namespace fulmar::agent {

FastPath::FastPath(
    std::shared_ptr<port::Lane> lane, port::PacketPort& port, Sender& sender, Receiver& receiver)
    : lane_(std::move(lane)),
      queue_(port.queue(port::PacketPort::Role::kReceiver)),
      sender_(sender),
      receiver_(receiver),
      aligned_(static_cast<std::size_t>(port.payload_max()) / sizeof(Block)) {}

int FastPath::on_burst(std::size_t count) {
    quiet_until_ = {};
    traffic_.received += static_cast<int>(count);
    if (count == 1 && hold(receiver_.burst().front())) {
        offer_held();
        return 1;
    }
    receiver_.on_packets(now_, receiver_.burst().first(count));
    queue_.release(receiver_.burst().first(count));
    return static_cast<int>(count);
}

bool FastPath::hold(const port::RxPacket& packet) {
    FULMAR_SIM_ASSERT(held_ == nullptr && lane_->is_idle(), "one packet is lent at a time");
    Transport& transport = Transport::of(*packet.binding);
    if (transport.kind != EndpointKind::kReceive) {
        return false;
    }
    ReceiveTransport::Expected& expected = static_cast<ReceiveTransport&>(transport).expected;
    if (expected.passes > 0) {
        --expected.passes;
        return false;
    }
    if (expected.image == nullptr || packet.peer != expected.peer ||
        !expected.image->is_next(packet.bytes, packet.length)) {
        return false;
    }
    held_ = &packet;
    image_ = expected.image;
    return true;
}

/// Programs may rely on the alignment that messages have in a log. Null: the packet is longer than its port
/// allows, and was inserted instead.
[[gnu::noinline]] const std::byte* FastPath::align_held() {
    if (held_->length > aligned_.size() * sizeof(Block)) {
        settle(false);
        return nullptr;
    }
    return static_cast<const std::byte*>(std::memcpy(aligned_.data(), held_->bytes, held_->length));
}

void FastPath::offer_held() {
    const bool is_aligned = reinterpret_cast<std::uintptr_t>(held_->bytes) % sizeof(Block) == 0;
    const std::byte* bytes = is_aligned ? held_->bytes : align_held();
    if (bytes == nullptr) [[unlikely]] {
        return;
    }
    // A producer tells of each frame that it appends to a resting log, so an offer needs no further test.
    reply_ = sender_.expected();
    if (reply_ != nullptr) {
        reply_->show_resting(true);
    }
    lane_->offer(*this, image_->correlation_id(),
        {bytes, image_->next_position(), static_cast<std::int32_t>(held_->length)});
}

bool FastPath::send_next() {
    const bool has_left = sender_.send_expected(now_);
    traffic_.sent += has_left ? 1 : 0;
    return has_left;
}

[[gnu::flatten]] bool FastPath::answer(std::int64_t log_id) {
    if (reply_ == nullptr || reply_->registration_id() != log_id || !send_next()) {
        return false;
    }
    // Further frames wait for the sender, and so share packets.
    reply_ = nullptr;
    return true;
}

void FastPath::settle(bool was_read) {
    // A claim is committed after its producer has told of it.
    if (was_read && reply_ != nullptr) {
        (void)send_next();
    }
    const port::RxPacket* packet = held_;
    insert_held(was_read);
    queue_.release({packet, 1});
}

void FastPath::insert_held(bool was_read) {
    FULMAR_SIM_ASSERT(held_ != nullptr, "a held packet is inserted once");
    if (reply_ != nullptr && !reply_->turn.is_resting) {
        reply_->show_resting(false);
    }
    reply_ = nullptr;
    const port::RxPacket& packet = *std::exchange(held_, nullptr);
    auto& expected = static_cast<ReceiveTransport&>(Transport::of(*packet.binding)).expected;
    expected.passes = was_read ? 0 : expected.next_passes;
    expected.next_passes = was_read ? 0 : std::min(2 * expected.next_passes + 1, kPassesMax - 1);
    if (!(was_read && FULMAR_PLANTED(kLentFrameForgotten))) {
        receiver_.on_packets(now_, {&packet, 1});
    }
}

int FastPath::recall() {
    using Return = port::Lane::Return;
    switch (lane_->take_back()) {
        case Return::kUnread: settle(false); return 1;
        case Return::kInUse:
            kept_ = *held_;
            insert_held(true);
            return 1;
        case Return::kBack: queue_.release({&kept_, 1}); return 0;
        case Return::kSettled:
        case Return::kStillOut: return 0;
    }
    return 0;
}

int FastPath::flush() {
    const int recalled = take_back();
    const bool has_left = send_next();
    const int sent = sender_.flush() + receiver_.flush();
    traffic_.sent += sent;
    if (has_left || sent > 0) {
        quiet_until_ = {};
    }
    return recalled + sent + (has_left ? 1 : 0);
}

}  // namespace fulmar::agent
