/// What a move to a zone has learned of its cluster, and why it should not begin.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "apps/fulmar/cluster/leader_line.h"
#include "health/member_health.h"
#include "operator_client/zone_move.h"

namespace fulmar::cli {

class MoveView {
  public:
    struct Objection {
        std::string text;  ///< what is wrong, and what helps
        /// The zone is known, and so is each voter's. The move may then still end a tie of votes.
        bool allows_steps = true;
    };

    explicit MoveView(std::string zone) : name_(std::move(zone)) {}

    /// A member that awaits its vote counts as current only with `trusts_learners`, since its standing does
    /// not say whether it has caught up.
    void update(const LeaderLine::View& view, bool trusts_learners);
    /// The leader has taken a command to demote this member.
    void on_demoted(std::int32_t member) { demoted_.insert(member); }

    [[nodiscard]] const std::vector<operator_client::MoveMember>& members() const { return members_; }
    [[nodiscard]] bool answers(std::int32_t member) const;
    /// Whether the zone's members are the voters.
    [[nodiscard]] bool has_all_votes() const;
    /// Whether the zone has exactly half of the votes.
    [[nodiscard]] bool is_tied() const;
    /// These two are as the last leader that could be asked has told them. Before that, has_zones() is false.
    [[nodiscard]] const ZoneStatus* zone() const;
    [[nodiscard]] Duration election_timeout() const { return zones_ ? zones_->election_timeout : Duration{}; }
    [[nodiscard]] bool has_zones() const { return zones_.has_value(); }

    /// Call this only if has_zones().
    [[nodiscard]] std::optional<Objection> objection() const;
    /// Returns what an operator should know after the move, as the rest of a line.
    [[nodiscard]] std::string warnings() const;

  private:
    [[nodiscard]] cluster::Standing standing(std::int32_t member) const;
    [[nodiscard]] std::string no_such_zone() const;
    [[nodiscard]] std::string unreadiness(const ZoneStatus& target) const;

    const std::string name_;
    std::optional<Zones> zones_;
    // It outlasts leaders, because a new one may never have heard a member that is down.
    std::map<std::int32_t, std::string> zone_of_;
    std::set<std::int32_t> demoted_;
    cluster::MemberHealth health_;
    std::vector<operator_client::MoveMember> members_;
};

/// Says which required application has no live writer, and what helps. It is empty if each has one. `order`
/// and `status` must be a leader's.
[[nodiscard]] std::string lack_of_writer(
    const OrderStatus& order, const MemberStatus& status, const health::Reader& reader);

}  // namespace fulmar::cli
