/// Chooses the next step of a move, after which the members of one zone are the voters.
///
/// The choice depends only on the leader's present view, so a move can be resumed or reversed at any step. A
/// leader hands over whenever the size of a majority changes, and 2n voters have the same majority as 2n + 1.
/// So promotions and demotions alternate between two such numbers, and the leader's vote goes last. Three
/// voters move by promote, promote, demote, promote, demote, transfer and demote, which takes three terms.
/// threads: values.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

namespace fulmar::operator_client {

/// A member of the membership, as the leader sees it.
struct MoveMember {
    std::int32_t id = -1;
    bool is_in_zone = false;  ///< It is in the zone that is to have the votes.
    bool has_vote = false;
    bool is_changing = false;  ///< An earlier command will take its vote, or give it one.
    bool is_current = false;   ///< It answers, and has caught up.
};

struct MoveStep {
    enum class Kind : std::uint8_t { kPromote, kDemote, kTransfer, kWait, kDone };

    Kind kind = Kind::kWait;
    /// The member that the command names, or that the move waits for. It is -1 if there is none.
    std::int32_t member = -1;

    bool operator==(const MoveStep&) const = default;
};

/// Whether the other voters could commit without this one. A leader asks the same before it demotes one.
[[nodiscard]] inline bool can_spare(std::span<const MoveMember> members, const MoveMember& voter) {
    std::size_t others = 0;
    std::size_t current = 0;
    bool one_stays = false;
    for (const MoveMember& other : members) {
        if (other.has_vote && other.id != voter.id) {
            ++others;
            current += other.is_current ? 1 : 0;
            one_stays = one_stays || !other.is_changing;
        }
    }
    return one_stays && 2 * current > others;
}

/// `leader` is negative if there is none. A step that was refused, or whose answer was lost, may be repeated.
[[nodiscard]] inline MoveStep next_move_step(std::span<const MoveMember> members, std::int32_t leader) {
    using enum MoveStep::Kind;
    using M = const MoveMember&;
    const auto first = [members](auto matches) -> const MoveMember* {
        const auto found = std::ranges::find_if(members, matches);
        return found == members.end() ? nullptr : &*found;
    };
    if (leader < 0 || first([](M m) { return m.is_in_zone; }) == nullptr) {
        return {kWait};
    }
    // A pending change in the other direction is withdrawn before it takes effect.
    if (const auto* contrary = first([](M m) { return m.is_changing && m.has_vote == m.is_in_zone; })) {
        return {contrary->is_in_zone ? kPromote : kDemote, contrary->id};
    }
    if (first([](M m) { return m.has_vote != m.is_in_zone; }) == nullptr) {
        return {kDone};
    }
    if (const auto* due = first([members](M m) {
            return m.is_changing && (m.has_vote ? can_spare(members, m) : m.is_current);
        })) {
        return {kWait, due->id};
    }

    const auto voters = std::ranges::count_if(members, [](M m) { return m.has_vote; });
    const auto inside = std::ranges::count_if(members, [](M m) { return m.has_vote && m.is_in_zone; });
    const bool is_even = voters % 2 == 0;
    // While the zone lacks a member, the move only leaves an even number of votes, of which the zone has at
    // least half. That ends a tie, and the cluster bears as many failures as before.
    const auto* absent = first([](M m) { return m.is_in_zone && !m.is_current; });
    const MoveStep wait{kWait, absent != nullptr ? absent->id : -1};
    if (absent != nullptr && !(is_even && 2 * inside >= voters)) {
        return wait;
    }

    const auto may_leave = [members](M m) {
        return !m.is_in_zone && m.has_vote && !m.is_changing && can_spare(members, m);
    };
    const auto* leaving = first([&](M m) { return may_leave(m) && !m.is_current; });
    leaving = leaving != nullptr ? leaving : first([&](M m) { return may_leave(m) && m.id != leader; });
    leaving = leaving != nullptr ? leaving : first(may_leave);
    const auto* joining = first([](M m) { return m.is_in_zone && !m.has_vote && m.is_current; });
    // Two voters bear no failure, so three sound ones become four.
    if (joining != nullptr && (is_even || leaving == nullptr || (voters <= 3 && leaving->is_current))) {
        return {kPromote, joining->id};
    }
    if (leaving == nullptr) {
        return wait;
    }
    if (leaving->id != leader) {
        return {kDemote, leaving->id};
    }
    const auto* heir = first([](M m) { return m.is_in_zone && m.has_vote && m.is_current; });
    return heir != nullptr ? MoveStep{kTransfer, heir->id} : wait;
}

}  // namespace fulmar::operator_client
