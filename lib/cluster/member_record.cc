#include "cluster/member_record.h"

#include <algorithm>

#include "base/assert.h"
#include "base/parse.h"
#include "cluster/member_record_schema.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster {
namespace {

constexpr std::size_t kMemberAddressMax = 255;
/// A sequencer's member takes four more ports.
constexpr int kMemberPortMax = 65'535 - 4;

/// Returns 0 if the address does not end in a number.
int address_port(std::string_view address) {
    return base::parse<int>(address.substr(address.rfind(':') + 1)).value_or(0);
}

}  // namespace

bool is_member_address(std::string_view address) {
    const auto is_plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               std::string_view(".:-_[]%").find(c) != std::string_view::npos;
    };
    const std::size_t colon = address.rfind(':');
    return colon != std::string_view::npos && colon > 0 && address.size() <= kMemberAddressMax &&
           std::ranges::all_of(address, is_plain) && address_port(address) > 0 &&
           address_port(address) <= kMemberPortMax && !address.starts_with("0.0.0.0:") &&
           !address.starts_with("[::]:");
}

std::string ports_after(std::string_view address, int ports) {
    return std::string(address.substr(0, address.rfind(':') + 1)) +
           std::to_string(address_port(address) + ports);
}

std::vector<std::byte> encode_member_record(const MemberRecord& record) {
    std::vector<std::byte> bytes(
        sbe::encoded_length<MemberSeat> + record.address.size() + record.ingress.size());
    sbe::Encoder<MemberSeat> entry(bytes);
    entry.set<"term">(record.term).set<"position">(record.position).set<"memberId">(record.id);
    entry.set<"part">(static_cast<std::uint8_t>(record.role));
    entry.data<"address">(record.address).data<"ingress">(record.ingress);
    const bool fits = entry.finish().has_value();
    FULMAR_ASSERT(fits, "the buffer was made for this seat");
    return bytes;
}

std::optional<MemberRecord> decode_member_record(std::span<const std::byte> bytes) {
    const auto entry = sbe::Decoder<MemberSeat>::decode(bytes);
    if (!entry) {
        return std::nullopt;
    }
    MemberRecord record{.id = entry->get<"memberId">(),
        .role = static_cast<MemberRole>(entry->get<"part">()),
        .address = std::string(entry->data<"address">()),
        .ingress = std::string(entry->data<"ingress">()),
        .term = entry->get<"term">(),
        .position = entry->get<"position">()};
    const bool is_placed = record.address.empty()
                               ? record.ingress.empty()
                               : is_member_address(record.address) && is_member_address(record.ingress) &&
                                     record.id <= kAddedIdMax;
    if (!is_placed || record.id < 0 || record.role > MemberRole::kRemoved || record.term < 0 ||
        record.position < 0) {
        return std::nullopt;
    }
    return record;
}

}  // namespace fulmar::cluster
