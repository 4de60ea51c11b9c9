/// Lets an eager replica apply the leader's entries before they are committed (lib/decisions/0097).
///
/// It reads the tail that a leader on the same media driver writes for it. It applies an entry only if that
/// continues what the host has, in the term that the feed has reached. The feed then delivers the same
/// entries again. Two entries with one term and one position are equal, so their terms confirm them.
/// threads: the follower's.  errors: FollowerServices::end() if a new leader has cut what was applied.
#pragma once

#include <cstdint>
#include <span>

#include "client/requested.h"
#include "sequencer/client/replica/follower_services.h"

namespace fulmar::sequencer {

class ReplicaWriter;

class TailReader {
  public:
    explicit TailReader(FollowerServices& shared);

    /// term: the one that the feed is in. If `may_apply` is false, it only drops what the feed has overtaken.
    /// Returns how many entries it has applied.
    int poll(Instant now, std::int64_t term, bool may_apply);
    /// Takes the feed's next entry while FollowerServices::ahead_of is set. Returns false after a cut.
    [[nodiscard]] bool confirm(std::span<const std::byte> entry, std::int64_t position);
    /// Call it after the replicas have sent their outputs. It asks for the tail, and ends the leader's wait.
    void report(Instant now, ReplicaWriter& writer);

  private:
    void subscribe(Instant now);
    /// Tells the user whether the option has an effect.
    void watch_tail(Instant now);
    [[nodiscard]] bool apply(std::span<const std::byte> entry, std::int64_t position);

    FollowerServices& shared_;
    const std::int32_t id_;  ///< the tail's session id
    client::Requested<Subscription> subscription_;
    Instant subscribe_at_{};
    bool has_tail_ = false;
    Instant tell_at_ = Instant::never();  ///< when it says that it has got no tail after its start
    bool may_apply_ = false;
    std::int64_t term_ = 0;           ///< of the entries that are not confirmed yet
    std::int64_t reported_term_ = 0;  ///< of the leader that it has last sent a request to
    Instant report_at_{};
};

}  // namespace fulmar::sequencer
