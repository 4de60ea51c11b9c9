/// A seat is what operators have decided about one member: where it is, and which part it is to play. The
/// leader changes the membership until it agrees with the seats (lib/decisions/0072). A member without a seat
/// is to vote.
/// threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "raft/types.h"

namespace fulmar::cluster {

enum class SeatPart : std::uint8_t { kVoter = 0, kLearner = 1, kRemoved = 2 };

/// No member with a higher id can be added.
inline constexpr raft::MemberId kAddedIdMax = 1023;

struct ClusterSeat {
    raft::MemberId id = raft::kNobody;
    SeatPart part = SeatPart::kVoter;
    /// `host:port` as in [members] and [ingress]. Both are empty unless the member was added by a command.
    std::string address{};
    std::string ingress{};
    /// The leader's term, and the end of its log before the entry. They order the seats of one member.
    raft::Term term = 0;
    std::int64_t position = 0;

    bool operator==(const ClusterSeat&) const = default;
};

using Seats = std::map<raft::MemberId, ClusterSeat>;

[[nodiscard]] inline SeatPart part_in(const Seats& seats, raft::MemberId member) {
    const auto found = seats.find(member);
    return found == seats.end() ? SeatPart::kVoter : found->second.part;
}

/// Returns whether this is a `host:port` that can stand in a channel, and has room for a member's other
/// ports.
[[nodiscard]] bool is_seat_address(std::string_view address);
/// Returns the address so many ports after one for which is_seat_address() holds.
[[nodiscard]] std::string ports_after(std::string_view address, int ports);

/// Returns a MemberSeat (seat_schema.h).
[[nodiscard]] std::vector<std::byte> encode_seat(const ClusterSeat& seat);
/// Returns nothing if the bytes are no MemberSeat, or none that a leader writes.
[[nodiscard]] std::optional<ClusterSeat> decode_seat(std::span<const std::byte> bytes);

}  // namespace fulmar::cluster
