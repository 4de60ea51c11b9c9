/// Exchanges and compares the settings that must be the same on all members, for MemberComparison.
/// threads: the member's.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "cluster_member/consensus_links.h"
#include "cluster_member/health/strictness.h"
#include "cluster_member/options.h"
#include "health/zone_health.h"
#include "raft/node.h"

namespace fulmar::cluster {

class PeerSettings {
  public:
    /// A member has reported these values in its present session.
    struct Told {
        std::string difference;  ///< It names a setting and both values, and is empty if all agree.
        std::string ingress;     ///< It is empty if the member has no [ingress] address.
        bool lacks_us = false;   ///< That member leads, and its membership lacks this member.
        MemberOptions::LoginDigests logins{};
    };

    PeerSettings(const MemberOptions& options, const raft::Node& node, ConsensusLinks& links)
        : options_(options), node_(node), links_(links) {
        note_own();
    }

    /// Takes this member's settings again, which a reload may have changed.
    void note_own();
    [[nodiscard]] const Strictness& strictness() const { return strictness_; }
    [[nodiscard]] Strictness& strictness() { return strictness_; }

    void tell(raft::MemberId to);
    /// Returns false if the message is not an OwnSettings.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);
    void forget(raft::MemberId member) { told_.erase(member); }
    /// MemberOptions::members has changed.
    void on_members() {
        std::erase_if(told_, [this](const auto& each) { return options_.find(each.first) == nullptr; });
        std::erase_if(zones_, [this](const auto& each) {
            return options_.find(each.first) == nullptr && node_.membership().find(each.first) == nullptr;
        });
    }

    /// Returns null if the member is not connected, or has not sent its settings yet.
    [[nodiscard]] const Told* find(raft::MemberId member) const;
    /// Whether the member is new enough to send its settings, but they have not arrived.
    [[nodiscard]] bool is_awaited(raft::MemberId member) const;
    /// Whether this member was removed while it was away. Its own log still lists it then.
    [[nodiscard]] bool was_removed() const;
    /// Returns the zone that a member has told last, even if it is silent now. It is empty without one.
    [[nodiscard]] std::string_view zone_of(raft::MemberId member) const;
    [[nodiscard]] bool knows_zones() const { return !options_.zone.empty() || !zones_.empty(); }
    /// Takes the zones that other members had before this member's start.
    void remember(const std::map<raft::MemberId, std::string>& zones);

    /// A member that reports no logins, or more than this one has, is not known to lack any.
    [[nodiscard]] bool lacks_logins(raft::MemberId member) const;
    /// The others hear at once when the copy becomes partial or whole.
    void set_own_copy(const UsableCopy& copy);
    /// Returns what a member has told last, even if it is silent now.
    [[nodiscard]] UsableCopy copy_of(raft::MemberId member) const;

  private:
    const MemberOptions& options_;
    const raft::Node& node_;
    ConsensusLinks& links_;
    std::map<raft::MemberId, Told> told_;
    Strictness strictness_;
    std::map<raft::MemberId, std::string> zones_;
    std::map<raft::MemberId, UsableCopy> copies_;
};

}  // namespace fulmar::cluster
