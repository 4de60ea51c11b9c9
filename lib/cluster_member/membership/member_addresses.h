/// Compares the addresses in the members' configurations, and reports where they contradict each other. One
/// wrong digit in one file cuts two members off from each other, which goes unnoticed while the third member
/// leads.
///
/// Some differences are legitimate: over point-to-point devices, each peer reaches a member at a different
/// address. So a difference is reported only if one of the two addresses has worked, and the other has not.
/// threads: the member's thread.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster_member/options.h"
#include "fulmar/result.h"

namespace fulmar::cluster {

/// Formats a member's address as in a configuration: one `host:port` if the member's ports are consecutive,
/// and otherwise a list of its addresses.
[[nodiscard]] std::string address_text(const MemberAddress& address);

/// errors: one line that names two members which would listen on one port.
[[nodiscard]] Status check_ports(const std::vector<MemberAddress>& members);

class MemberAddresses {
  public:
    struct Entry {
        std::string address{};
        std::string ingress{};
        bool is_reached = false;  ///< A session with the member was opened at this address.
    };

    explicit MemberAddresses(const MemberOptions& options);
    /// MemberOptions::members has changed.
    void on_members(const MemberOptions& options);
    /// Forgets all entries from and about the members for which `is_outside` is true.
    template <class IsOutside>
    void forget(IsOutside is_outside) {
        std::erase_if(others_,
            [&](const auto& each) { return is_outside(each.first.first) || is_outside(each.first.second); });
    }

    /// The entries of this member's own configuration. set_reached() marks those that have worked.
    [[nodiscard]] const std::map<raft::MemberId, Entry>& own() const { return own_; }
    void set_reached(raft::MemberId member) { own_.at(member).is_reached = true; }
    /// Stores the entry that the configuration of member `by` has for `member`.
    void note(raft::MemberId by, raft::MemberId member, Entry entry) {
        others_[{by, member}] = std::move(entry);
    }

    /// Appends one line for each difference that is to be reported.
    void describe(std::vector<std::string>& lines) const;

  private:
    const raft::MemberId id_;
    std::map<raft::MemberId, Entry> own_;
    // key: (reporting member, listed member).
    std::map<std::pair<raft::MemberId, raft::MemberId>, Entry> others_;
};

}  // namespace fulmar::cluster
