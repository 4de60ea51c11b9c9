/// Compares the members' settings that protect something. A member serves only if a quorum shares each of its
/// values, or if no voter is known to be stricter (lib/decisions/0173).
/// threads: the member's.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <string_view>
#include <utility>

#include "cluster_member/health/agreement.h"

namespace fulmar::cluster {

class Strictness {
  public:
    /// The first two admit clients.
    enum class Setting : std::uint8_t { kLogins, kAuthenticator, kWriters, kDurability };
    static constexpr std::array<std::string_view, 4> kNames{
        "credentials-file", "authenticator", "sequencer.applications or sequencer.logins", "durability"};

    struct Lack {
        Setting setting{};
        raft::MemberId stricter = raft::kNobody;
    };

    /// A higher rank is stricter. It counts until the member tells another one, also while it is down.
    void note(raft::MemberId member, Setting setting, int rank) {
        ranks_[std::to_underlying(setting)][member] = rank;
    }

    /// Returns the first setting in which the member is too lax to serve.
    [[nodiscard]] std::optional<Lack> lack_of(raft::MemberId member, const raft::Membership& members) const {
        for (std::size_t setting = 0; setting < ranks_.size(); ++setting) {
            // Members judge often and usually agree, and a count of quorums allocates.
            const auto ranks = ranks_[setting] | std::views::values;
            if (std::ranges::adjacent_find(ranks, std::not_equal_to{}) == ranks.end()) {
                continue;
            }
            if (const auto stricter = stricter_than(member, ranks_[setting], members)) {
                return Lack{static_cast<Setting>(setting), *stricter};
            }
        }
        return std::nullopt;
    }

  private:
    std::array<std::map<raft::MemberId, int>, kNames.size()> ranks_;
};

}  // namespace fulmar::cluster
