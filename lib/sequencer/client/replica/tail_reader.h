/// Lets an eager replica apply the leader's entries before they are committed (lib/decisions/0097).
///
/// A leader on the same media driver sends its uncommitted entries on a stream, the tail. An entry is applied
/// only if it is the next one for the replica, and belongs to the term that the feed has reached.
///
/// The feed later delivers the same entries as committed. As in Raft, two entries with the same term and
/// position are equal, so the reader only compares the terms to confirm what it has applied.
/// threads: the follower's thread.
/// errors: FollowerServices::end() is called if a new leader has dropped entries that were applied.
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

    /// Applies entries from the tail, and returns how many. `term` is the feed's present term. If `may_apply`
    /// is false, it only discards entries that the feed has already delivered.
    int poll(Instant now, std::int64_t term, bool may_apply);
    /// Checks the feed's next entry against what was applied, while FollowerServices::ahead_of is set.
    /// Returns false if a new leader has dropped the applied entry.
    [[nodiscard]] bool confirm(std::span<const std::byte> entry, std::int64_t position);
    /// Sends a ReadsAhead, which asks for the tail and releases the entries that the leader defers. Call this
    /// after the replicas have sent their outputs.
    void report(Instant now, ReplicaWriter& writer);

  private:
    void subscribe(Instant now);
    /// Reports through on_progress when the replica gains or loses its tail, and thus whether `is_eager` has
    /// an effect.
    void watch_tail(Instant now);
    [[nodiscard]] bool apply(std::span<const std::byte> entry, std::int64_t position);

    FollowerServices& shared_;
    const std::int32_t id_;  ///< the tail's session id
    client::Requested<Subscription> subscription_;
    Instant subscribe_at_{};
    bool has_tail_ = false;
    Instant tell_at_ = Instant::never();  ///< when to report that no tail has arrived since the start
    bool may_apply_ = false;
    std::int64_t term_ = 0;           ///< the term of the entries that are not confirmed yet
    std::int64_t reported_term_ = 0;  ///< the term of the leader that got the last ReadsAhead
    Instant report_at_{};
};

}  // namespace fulmar::sequencer
