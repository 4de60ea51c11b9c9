#include "cluster/seat.h"

#include <algorithm>
#include <charconv>

#include "base/assert.h"
#include "cluster/seat_schema.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster {
namespace {

constexpr std::size_t kSeatAddressMax = 255;
/// A sequencer's member takes four more ports.
constexpr int kSeatPortMax = 65'535 - 4;

/// Returns 0 if the address does not end in a number.
int seat_port(std::string_view address) {
    const std::string_view digits = address.substr(address.rfind(':') + 1);
    int port = 0;
    const char* const end = digits.data() + digits.size();
    return std::from_chars(digits.data(), end, port).ptr == end ? port : 0;
}

}  // namespace

bool is_seat_address(std::string_view address) {
    const auto is_plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               std::string_view(".:-_[]%").find(c) != std::string_view::npos;
    };
    const std::size_t colon = address.rfind(':');
    return colon != std::string_view::npos && colon > 0 && address.size() <= kSeatAddressMax &&
           std::ranges::all_of(address, is_plain) && seat_port(address) > 0 &&
           seat_port(address) <= kSeatPortMax && !address.starts_with("0.0.0.0:") &&
           !address.starts_with("[::]:");
}

std::string ports_after(std::string_view address, int ports) {
    return std::string(address.substr(0, address.rfind(':') + 1)) +
           std::to_string(seat_port(address) + ports);
}

std::vector<std::byte> encode_seat(const ClusterSeat& seat) {
    std::vector<std::byte> bytes(sbe::encoded_length<MemberSeat> + seat.address.size() + seat.ingress.size());
    sbe::Encoder<MemberSeat> entry(bytes);
    entry.set<"term">(seat.term).set<"position">(seat.position).set<"memberId">(seat.id);
    entry.set<"part">(static_cast<std::uint8_t>(seat.part));
    entry.data<"address">(seat.address).data<"ingress">(seat.ingress);
    const bool fits = entry.finish().has_value();
    FULMAR_ASSERT(fits, "the buffer was made for this seat");
    return bytes;
}

std::optional<ClusterSeat> decode_seat(std::span<const std::byte> bytes) {
    const auto entry = sbe::Decoder<MemberSeat>::decode(bytes);
    if (!entry) {
        return std::nullopt;
    }
    ClusterSeat seat{.id = entry->get<"memberId">(),
        .part = static_cast<SeatPart>(entry->get<"part">()),
        .address = std::string(entry->data<"address">()),
        .ingress = std::string(entry->data<"ingress">()),
        .term = entry->get<"term">(),
        .position = entry->get<"position">()};
    const bool is_placed = seat.address.empty() ? seat.ingress.empty()
                                                : is_seat_address(seat.address) &&
                                                      is_seat_address(seat.ingress) && seat.id <= kAddedIdMax;
    if (!is_placed || seat.id < 0 || seat.part > SeatPart::kRemoved || seat.term < 0 || seat.position < 0) {
        return std::nullopt;
    }
    return seat;
}

}  // namespace fulmar::cluster
