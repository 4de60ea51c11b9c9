#include "transport/filling.h"

#include <algorithm>

#include "base/position.h"
#include "transport/network_publication.h"
#include "transport/transmit_batch.h"

namespace fulmar::transport {
namespace {

constexpr std::size_t kZerosShare = 4;

struct FilledRun {
    std::size_t packets = 1;
    std::uint32_t length = 0;
};

/// Returns the longest run from the front. Later packets may make up for the zeros of a short one.
FilledRun first_run(std::span<const port::TxPacket> packets) {
    FilledRun run;
    std::uint32_t longest = 0;
    std::size_t bytes = 0;
    for (std::size_t last = 0; last < packets.size(); ++last) {
        longest = std::max(longest, packets[last].length);
        const std::size_t zeros = last * longest - bytes;
        bytes += packets[last].length;
        if (zeros * kZerosShare <= bytes) {
            run = {last + 1, longest};
        }
    }
    return run;
}

bool is_loopback(const port::IpAddress& ip) {
    constexpr port::IpAddress kOfV6{
        {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}, port::IpAddress::Family::kV6};
    return ip.is_v4() ? ip.bytes[0] == 127 : ip == kOfV6;
}

}  // namespace

void decline_zeros_if_behind(
    wire::StatusMessage& message, const port::Endpoint& source, const NetworkPublication& publication) {
    const std::int64_t consumed = base::compute_position(message.consumption_term_id,
        message.consumption_term_offset, publication.log().shift(), publication.options().initial_term_id);
    if (consumed + message.receiver_window / 2 < publication.sender_position() && !is_loopback(source.ip)) {
        message.flags &= static_cast<std::uint8_t>(~kSmTakesZeros);
    }
}

void plan_zeros(std::span<port::TxPacket> packets) {
    while (packets.size() > 1) {
        const FilledRun run = first_run(packets);
        for (port::TxPacket& packet : packets.first(run.packets - 1)) {
            packet.zeros = static_cast<std::uint16_t>(run.length - packet.length);
        }
        packets = packets.subspan(run.packets);
    }
}

/// Only new data is filled, so a receiver that rejects it still gets the repair. Zeros behind the header of
/// padding could be taken for its body.
void TransmitBatch::fill(std::uint8_t offers) {
    std::size_t first = 0;
    for (std::size_t at = 0; at < count_; ++at) {
        const bool may_grow =
            notes_[at].kind == Kind::kData && std::int64_t{notes_[at].advance} == packets_[at].length;
        if (!may_grow || at + 1 == count_) {
            plan_zeros(std::span(packets_).subspan(first, at + 1 - first));
            first = at + 1;
        }
    }
    for (port::TxPacket& packet : std::span(packets_).first(count_)) {
        fit_to_offers(packet, offers);
    }
}

}  // namespace fulmar::transport
