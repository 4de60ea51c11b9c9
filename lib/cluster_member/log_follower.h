/// Where a follower's log comes from: its leader's stream, live; and, for what it has missed of that, a
/// catch-up stream which the leader publishes to it alone.
///
/// The live stream is listened to all the time, so that a new leader's is there with its first packet. A
/// follower that has been left behind gives it up, since nobody waits for it there, and joins again when the
/// rest that it lacks is short enough for what comes live meanwhile to wait in memory. Silence alone does not
/// show that it has been left behind: its leader may be stalled, or wait for a window (lib/decisions/0120).
///
/// threads: the member's.  errors: error(), which stays.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/prng.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/options.h"
#include "cluster_member/subscription_group.h"
#include "fulmar/client.h"

namespace fulmar::cluster {

class LogStore;

class LogFollower {
  public:
    struct Counts {
        std::uint64_t catchups = 0;     ///< asked for
        std::uint64_t left_behind = 0;  ///< live streams given up
        std::uint64_t joins = 0;        ///< live streams gone over to
    };

    LogFollower(const MemberOptions& options, Client& client, ConsensusLinks& links, std::uint64_t seed);

    /// The log goes on with what this leader has behind its end.
    void follow(raft::Term term, raft::MemberId leader, Instant now);
    void stop();
    /// What the leader of a term says of its log's end.
    void on_leader_end(raft::Term term, std::int64_t end) {
        if (term == term_) {
            leader_end_ = std::max(leader_end_, end);
            heartbeat_at_ = watched_;
        }
    }

    /// No commit waits for a learner, and its line may be thin. So it gives a running catch-up more time.
    void set_learner(bool is_learner) { is_learner_ = is_learner; }
    /// A paused follower asks for no catch-up, which is all that a permanent learner reads.
    void set_paused(bool is_paused) { is_paused_ = is_paused; }

    int poll();
    /// The image that has the log from `end` on, or will have it; null: none yet. An image that was answered
    /// before is read no more, but what was taken of it is left in its memory.
    [[nodiscard]] Image* source(std::int64_t end, Instant now);
    /// This member's own disk holds the stream back, so the silence until now says nothing about the leader.
    void on_disk_busy() { end_moved_ = watched_; }

    /// Lets the driver free the catch-up streams that have ended, and the live streams of terms before
    /// `term`.
    void discard_abandoned(raft::Term term, const LogStore& log, Instant now) {
        if (now >= discard_at_) [[unlikely]] {
            discard_at_ = now + kDiscardInterval;
            discard(term, log);
        }
    }

    [[nodiscard]] bool is_open() const { return live_.is_open() && catchup_.is_open(); }
    [[nodiscard]] bool is_catching_up() const { return catchup_session_ != 0; }
    [[nodiscard]] const std::optional<Error>& error() const {
        return live_.error() ? live_.error() : catchup_.error();
    }
    [[nodiscard]] const Counts& counts() const { return counts_; }

  private:
    static constexpr Duration kDiscardInterval = milliseconds(100);

    void discard(raft::Term term, const LogStore& log);
    void listen_live();
    /// Goes over to the image with this correlation id, or to none.
    void read_from(std::int64_t correlation_id);
    [[nodiscard]] Image* join_live(std::int64_t end);
    /// For how long nothing has come, while we looked, although there is more to have.
    [[nodiscard]] Duration silence(std::int64_t end, Instant now);
    /// Call it in each turn of a silence that has lasted.
    [[nodiscard]] bool is_left_behind(const Image& live);
    /// Returns whether packets of the live stream have arrived beyond a gap, or beyond the window.
    [[nodiscard]] bool has_missed_packets(const Image& live);
    [[nodiscard]] std::int64_t overruns() const;
    void ask_for_catchup(std::int64_t end, Instant now);
    void send_request(std::int64_t end, Instant now);
    void send_stop(std::int32_t session_id);
    void end_catchup();

    const MemberOptions& options_;
    Client& client_;
    ConsensusLinks& links_;
    base::Prng draws_;
    SubscriptionGroup live_;
    SubscriptionGroup catchup_;
    Counts counts_;

    raft::Term term_ = 0;  // 0: nobody is followed
    raft::MemberId leader_ = raft::kNobody;
    std::int64_t leader_end_ = 0;
    std::int64_t reading_ = 0;  // correlation id of the image that was answered last
    /// Where the log ended when an image was left, by correlation id. The store may have released such an
    /// image up to the middle of a frame.
    std::map<std::int64_t, std::int64_t> left_at_;

    std::int32_t catchup_session_ = 0;  // 0: none
    bool is_learner_ = false;
    bool is_paused_ = false;
    Instant catchup_asked_;
    Instant discard_at_;

    std::int64_t end_seen_ = -1;
    Instant looked_at_;
    Duration watched_;       ///< for how long we have looked at what comes, in all
    Duration end_moved_;     ///< on that clock
    Duration heartbeat_at_;  ///< on that clock

    /// What is known about a silence of the live stream.
    struct Evidence {
        Duration since{-1};     ///< when the silence began
        Duration until{};       ///< when it was last looked at
        Duration leader_ran{};  ///< the part of it in which heartbeats arrived
        Duration missed{};      ///< the part of that in which packets were known to be missing
        std::int32_t hwm_id = kNullCounterId;
        std::int32_t position_id = kNullCounterId;
    };
    Evidence evidence_;
    std::int64_t overruns_ = 0;  // the driver's count at a recent time without a silence
};

}  // namespace fulmar::cluster
