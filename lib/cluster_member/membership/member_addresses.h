/// What members' configurations say of where each member is reached, and where they contradict each other.
/// One wrong digit in one file cuts two members off from each other, which nobody notices while the third
/// leads.
///
/// Configurations may differ rightly: by a point-to-point device each peer reaches a member at another
/// address. So a difference counts where one of the two addresses has led to the member, and the other has
/// not.
/// threads: the member's.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster_member/options.h"
#include "fulmar/result.h"

namespace fulmar::cluster {

/// As configurations have it: `host:port` where the other three ports follow, else all four.
[[nodiscard]] std::string address_text(const MemberAddress& address);

/// errors: one line that names two members which would listen on one port.
[[nodiscard]] Status check_ports(const std::vector<MemberAddress>& members);

class MemberAddresses {
  public:
    struct Entry {
        std::string address{};
        std::string ingress{};
        bool is_reached = false;  ///< a session with the member was opened there
    };

    explicit MemberAddresses(const MemberOptions& options);
    /// MemberOptions::members has changed.
    void on_members(const MemberOptions& options);
    /// Forgets what was noted by and of the members for which `is_outside` holds.
    template <class IsOutside>
    void forget(IsOutside is_outside) {
        std::erase_if(others_,
            [&](const auto& each) { return is_outside(each.first.first) || is_outside(each.first.second); });
    }

    /// Of this member's configuration. Whether a member was reached is told by set_reached.
    [[nodiscard]] const std::map<raft::MemberId, Entry>& own() const { return own_; }
    void set_reached(raft::MemberId member) { own_.at(member).is_reached = true; }
    /// What the configuration of member `by` has of `member`.
    void note(raft::MemberId by, raft::MemberId member, Entry entry) {
        others_[{by, member}] = std::move(entry);
    }

    /// A line for each difference that counts.
    void describe(std::vector<std::string>& lines) const;

  private:
    const raft::MemberId id_;
    std::map<raft::MemberId, Entry> own_;
    std::map<std::pair<raft::MemberId, raft::MemberId>, Entry> others_;  // by whose, and of whom
};

}  // namespace fulmar::cluster
