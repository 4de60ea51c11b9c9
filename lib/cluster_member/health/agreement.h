/// Checks whether a quorum agrees on a value, such as a state hash, and whether a given member agrees too.
/// threads: pure functions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "raft/membership.h"

namespace fulmar::cluster {

enum class Agreement : std::uint8_t {
    kUnknown,  ///< Too few values are known.
    kShared,   ///< The member has the same value as a quorum.
    kApart,    ///< A quorum has the same value, and the member has another.
    kNone,     ///< No quorum can agree, whatever the missing values are.
};

/// `values` has an entry for each member whose value is known.
template <class Value>
[[nodiscard]] Agreement agreement_of(
    raft::MemberId member, const std::map<raft::MemberId, Value>& values, const raft::Membership& members) {
    const auto own = values.find(member);
    if (own == values.end()) {
        return Agreement::kUnknown;
    }
    std::map<Value, std::size_t> votes;
    std::size_t silent = 0;
    for (const raft::Member& voter : members.members) {
        const auto value = values.find(voter.id);
        if (voter.is_voter) {
            value == values.end() ? ++silent : ++votes[value->second];
        }
    }
    std::size_t most = 0;
    for (const auto& [value, count] : votes) {
        if (count >= members.majority()) {
            return value == own->second ? Agreement::kShared : Agreement::kApart;
        }
        most = std::max(most, count);
    }
    return most + silent < members.majority() ? Agreement::kNone : Agreement::kUnknown;
}

/// Returns a voter whose value is higher than that of `member`, unless a quorum shares the latter.
template <class Value>
[[nodiscard]] std::optional<raft::MemberId> stricter_than(
    raft::MemberId member, const std::map<raft::MemberId, Value>& values, const raft::Membership& members) {
    const auto own = values.find(member);
    if (own == values.end() || agreement_of(member, values, members) == Agreement::kShared) {
        return std::nullopt;
    }
    const auto found = std::ranges::find_if(members.members, [&](const raft::Member& each) {
        const auto theirs = values.find(each.id);
        return each.is_voter && theirs != values.end() && theirs->second > own->second;
    });
    return found == members.members.end() ? std::nullopt : std::optional(found->id);
}

}  // namespace fulmar::cluster
