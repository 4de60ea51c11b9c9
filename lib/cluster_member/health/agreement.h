/// Whether a quorum of voters agrees on a value, and whether one member is among them.
/// threads: functions of their arguments.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

#include "raft/membership.h"

namespace fulmar::cluster {

enum class Agreement : std::uint8_t {
    kUnknown,  ///< too few values are known
    kShared,   ///< the member has the value of a quorum
    kApart,    ///< a quorum agrees on another value
    kNone,     ///< no quorum agrees, whatever the others may say yet
};

/// `values`: those that are known.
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

}  // namespace fulmar::cluster
