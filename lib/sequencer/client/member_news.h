/// Updates a feed reader's list of members when operators add or remove members.
///
/// Members send the present list only along with the answer to a visit, and a reader may make no visit for
/// days. So the reader sends a VisitHello whenever the log shows a change of the membership. It does not take
/// addresses from the log itself, which may be old, or restored on other machines.
///
/// If the feed is silent, the members that the reader uses may all have been removed. It then also asks the
/// other members that it knows of.
/// threads: the reader's thread. This class does not poll the Visitor that it is given.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "cluster_client/visitor.h"

namespace fulmar::sequencer {

class MemberNews {
  public:
    /// The visitor outlives this object.
    explicit MemberNews(cluster_client::Visitor& visitor) : visitor_(visitor), known_(*visitor.known()) {}
    ~MemberNews() { visitor_.cancel(hello_); }
    MemberNews(const MemberNews&) = delete;
    MemberNews& operator=(const MemberNews&) = delete;

    /// Takes a log entry that is not an event of the order. `position` is the entry's end.
    void on_entry(std::span<const std::byte> message, std::int64_t position);
    /// Returns whether the visitor's known members have changed since the last call.
    [[nodiscard]] bool poll(Instant now, bool is_feed_silent) {
        if (known_.position < changed_at_ || owes_greeting_ || (is_feed_silent && !known_.others.empty()))
            [[unlikely]] {
            greet(now);
        }
        return std::exchange(changes_, known_.changes) != known_.changes;
    }

  private:
    void greet(Instant now);

    cluster_client::Visitor& visitor_;
    const cluster_client::KnownMembers& known_;
    std::uint64_t changes_ = 0;
    bool has_member_records_ = false;  // Members report no changes before the first member record.
    bool owes_greeting_ = false;
    std::int64_t changed_at_ = 0;
    cluster_client::VisitId hello_ = 0;
    std::size_t turn_ = 0;
    Instant greet_at_{};
};

}  // namespace fulmar::sequencer
