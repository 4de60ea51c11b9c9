#include "transport/raw_outlet.h"

#include "base/position.h"
#include "fulmar/raw_address.h"
#include "wire/frame.h"

namespace fulmar::transport {
namespace {

/// Invalid: the value is no address, as when it was left at 0 or holds a time.
port::Endpoint endpoint_in(std::int64_t reserved_value) {
    const RawAddress to = RawAddress::of(reserved_value);
    const bool is_address = to.ip != 0 && to.port != 0 && to.reserved_value() == reserved_value;
    return is_address ? port::Endpoint{port::IpAddress::from_v4(to.ip), to.port} : port::Endpoint{};
}

}  // namespace

std::size_t RawOutlet::gather(std::span<port::TxPacket, port::kBurstMax> out) {
    std::size_t count = 0;
    std::int64_t at = position_;
    for (std::size_t seen = 0; seen < out.size(); ++seen) {
        const std::byte* frame = log_.at(at);
        const std::int32_t length = wire::frame_length_acquire(frame);
        const std::int32_t room = log_.term_length() - base::compute_term_offset(at, log_.term_length());
        if (length < wire::kDataHeaderLength || length > room) {
            break;
        }
        const wire::DataHeader header = wire::read_data_header(frame);
        const bool is_data = header.type != wire::FrameType::kPad;
        // An exclusive log is not zeroed, so after a damaged word there are frames of three terms ago.
        if (is_data && header.term_id != static_cast<std::int32_t>(
                                             log_.initial_term_id() + (at >> log_.shift()))) [[unlikely]] {
            break;
        }
        at += wire::align_frame(length);
        const std::int32_t payload = length - wire::kDataHeaderLength;
        const bool is_whole = (header.flags & wire::flag::kUnfragmented) == wire::flag::kUnfragmented;
        const port::Endpoint to = destination_.valid() ? destination_ : endpoint_in(header.reserved_value);
        if (is_data && is_whole && payload <= datagram_max_ && to.valid()) [[likely]] {
            out[count] = {
                frame + wire::kDataHeaderLength, static_cast<std::uint32_t>(payload), &binding_, to};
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
