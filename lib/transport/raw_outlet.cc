#include "transport/raw_outlet.h"

#include "base/position.h"
#include "fulmar/raw_address.h"
#include "wire/frame.h"

namespace fulmar::transport {
namespace {

/// False if the value was left at 0, or holds a time.
bool is_address(std::int64_t reserved_value) {
    const RawAddress to = RawAddress::of(reserved_value);
    return to.ip != 0 && to.port != 0 && to.reserved_value() == reserved_value;
}

}  // namespace

/// An exclusive log is not zeroed, so after a damaged word there are frames of three terms ago.
inline bool RawOutlet::is_sound(const std::byte* frame, std::int32_t length, std::int64_t position) const {
    return length >= wire::kDataHeaderLength &&
           length <= log_.term_length() - base::compute_term_offset(position, log_.term_length()) &&
           (wire::is_padding(frame) ||
               base::load_le<std::int32_t>(frame, wire::field::kTermId) ==
                   static_cast<std::int32_t>(log_.initial_term_id() + (position >> log_.shift())));
}

bool RawOutlet::is_damaged_at(std::int64_t position, bool is_written) const {
    const std::int32_t length = wire::frame_length_acquire(log_.at(position));
    const bool is_claimed = length < 0 && length >= -log_.term_length();
    return length > 0 ? !is_sound(log_.at(position), length, position) : is_written && !is_claimed;
}

std::size_t RawOutlet::gather(std::span<port::TxPacket, port::kBurstMax> out) {
    std::size_t count = 0;
    std::int64_t at = position_;
    for (std::size_t seen = 0; seen < out.size(); ++seen) {
        const std::byte* frame = log_.at(at);
        const std::int32_t length = wire::frame_length_acquire(frame);
        if (!is_sound(frame, length, at)) {
            break;
        }
        const wire::DataHeader header = wire::read_data_header(frame);
        const bool is_data = header.type != wire::FrameType::kPad;
        at += wire::align_frame(length);
        const std::int32_t payload = length - wire::kDataHeaderLength;
        const bool is_whole = (header.flags & wire::flag::kUnfragmented) == wire::flag::kUnfragmented;
        if (is_data && is_whole && payload <= datagram_max_ &&
            (destination_.valid() || is_address(header.reserved_value))) [[likely]] {
            // Field by field: the copy of a temporary would wait for the narrow stores that made it.
            port::TxPacket& packet = out[count];
            packet.bytes = frame + wire::kDataHeaderLength;
            packet.length = static_cast<std::uint32_t>(payload);
            packet.binding = &binding_;
            packet.zeros = 0;
            packet.is_to_socket = false;
            if (destination_.valid()) {
                packet.destination = destination_;
            } else {
                const RawAddress to = RawAddress::of(header.reserved_value);
                packet.destination = {port::IpAddress::from_v4(to.ip), to.port};
            }
            ends_[count++] = at;
        } else if (count > 0) {
            break;  // It would be counted twice if the port took only some.
        } else {
            if (is_data && (header.flags & wire::flag::kBegin) != 0) {
                counters_.dropped.increment_relaxed();
            }
            move_to(at);
        }
    }
    return count;
}

void RawOutlet::on_sent(std::size_t count) {
    if (count > 0) {
        move_to(ends_[count - 1]);
    }
}

void RawOutlet::move_to(std::int64_t position) {
    position_ = position;
    // SYNC(counter.value): release; the frames below were read before the conductor lets them be overwritten.
    counters_.position.set_release(position);
}

}  // namespace fulmar::transport
