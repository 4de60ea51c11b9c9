/// A member record is what operators have decided about one member: its address and its role. The leader
/// changes the membership until it agrees with the records (lib/decisions/0072). A member without a record is
/// to vote.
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

enum class MemberRole : std::uint8_t { kVoter = 0, kLearner = 1, kRemoved = 2 };

/// No member with a higher id can be added.
inline constexpr raft::MemberId kAddedIdMax = 1023;

struct MemberRecord {
    raft::MemberId id = raft::kNobody;
    MemberRole role = MemberRole::kVoter;
    /// `host:port` as in [members] and [ingress]. Both are empty unless the member was added by a command.
    std::string address{};
    std::string ingress{};
    /// The leader's term, and the end of its log before the entry. They order the records of one member.
    raft::Term term = 0;
    std::int64_t position = 0;

    bool operator==(const MemberRecord&) const = default;
};

using MemberRecords = std::map<raft::MemberId, MemberRecord>;

[[nodiscard]] inline MemberRole role_in(const MemberRecords& member_records, raft::MemberId member) {
    const auto found = member_records.find(member);
    return found == member_records.end() ? MemberRole::kVoter : found->second.role;
}

/// Returns whether this is a `host:port` that can stand in a channel, and has room for a member's other
/// ports.
[[nodiscard]] bool is_member_address(std::string_view address);
/// Returns the address so many ports after one for which is_member_address() holds.
[[nodiscard]] std::string ports_after(std::string_view address, int ports);

/// Returns a MemberSeat (member_record_schema.h).
[[nodiscard]] std::vector<std::byte> encode_member_record(const MemberRecord& record);
/// Returns nothing if the bytes are no MemberSeat, or none that a leader writes.
[[nodiscard]] std::optional<MemberRecord> decode_member_record(std::span<const std::byte> bytes);

}  // namespace fulmar::cluster
