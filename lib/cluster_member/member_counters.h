/// Counters by which tools see a member without asking it, also when it is dead: whether it leads, in which
/// term, how far its log is written, durable and committed, and what it has refused to hear.
/// threads: the member's.  source: Aeron 1.53, cluster counters; those from 7210 on are ours.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "client/pending_counter.h"
#include "cluster_member/options.h"

namespace fulmar::raft {
class Node;
}  // namespace fulmar::raft

namespace fulmar::cluster {

namespace counter_type {
inline constexpr std::int32_t kNodeRole = 201;  ///< 0 follows, 1 stands for election, 2 leads
inline constexpr std::int32_t kCommitPosition = 203;
inline constexpr std::int32_t kTerm = 239;
inline constexpr std::int32_t kLogWritten = 7210;
inline constexpr std::int32_t kLogDurable = 7211;
inline constexpr std::int32_t kConsensusRefused = 7212;  ///< messages of members that nobody vouches for
inline constexpr std::int32_t kIngressRefused = 7213;    ///< messages of clients without a session here
inline constexpr std::int32_t kDifferences = 7214;       ///< between members, which `cluster status` names
// The keys and labels of the following counters also name the member that they are about.
inline constexpr std::int32_t kLeaderId = 7215;  ///< It is -1 while the member knows no leader.
inline constexpr std::int32_t kApplied = 7216;
inline constexpr std::int32_t kLeaderCommit = 7217;  ///< A follower's own log may end before it.
/// How far another member has acknowledged the log. It is -1 unless this member leads and that one follows.
inline constexpr std::int32_t kPeerAcknowledged = 7218;
/// It is 1 if another member can be reached, 0 if it cannot, and -1 if it is not in the membership.
inline constexpr std::int32_t kPeerLink = 7219;
// A member's own health has the counters of kHealthFacts (health/member_health.h). These show the rest.
inline constexpr std::int32_t kPeerStanding = 7231;  ///< the Standing of another member, as this one sees it
/// Another member's clock minus this member's, or 0 while it is not known.  units: ns
inline constexpr std::int32_t kPeerClockDifference = 7235;
// A histogram has a counter for each bucket and one for the sum. Buckets are not cumulative. The key has the
// bucket's upper bound at kBoundInKey, and the last bucket's is INT64_MAX. Times are sampled.  units: ns
inline constexpr std::int32_t kCommitTimeBucket = 7243;  ///< from a leader's append to the commit
inline constexpr std::int32_t kCommitTimeSum = 7244;
inline constexpr std::int32_t kSyncTimeBucket = 7245;  ///< from the log's arrival until it is durable here
inline constexpr std::int32_t kSyncTimeSum = 7246;
// The keys of these two name a backup. A plain cluster's voters have them, and a sequencer's leader.
inline constexpr std::int32_t kBackupClaimBytes = 7248;
inline constexpr std::int32_t kBackupClaimState = 7249;  ///< a BackupClaimState
inline constexpr std::int32_t kLevel = 7290;             ///< of the log, as far as the member has applied it
/// It exists only while there is a cause. It has the cause's age, and its label has the rest
/// (health/cause_label.h).  units: ns
inline constexpr std::int32_t kCause = 7409;
inline constexpr std::int32_t kPeerSigns = 7479;  ///< PeerHealth::signs
/// The id of the driver's counter that says why another member has no link (MemberHealth::refusals), or 0.
inline constexpr std::int32_t kPeerRefusal = 7520;
/// It exists only for MemberHealth::silent_backups, and its key names the backup.  units: ns
inline constexpr std::int32_t kBackupSilence = 7521;
inline constexpr std::int32_t kBackupGaps = 7527;  ///< the same for MemberHealth::backup_gaps
// A leader has these for each ZoneHealth. Their keys name the zone as others name a backup. A value that is
// not known is -1.
inline constexpr std::int32_t kZoneIndexesBehind = 7580;
inline constexpr std::int32_t kZoneTimeBehind = 7581;  ///< units: ns
inline constexpr std::int32_t kZoneRoundTrip = 7582;   ///< units: ns
inline constexpr std::int32_t kZoneLack = 7583;        ///< a ZoneLack
inline constexpr std::int32_t kZoneBehind = 7584;
inline constexpr std::int32_t kZoneNotReady = 7585;
inline constexpr std::int32_t kZoneVoter = 7586;  ///< for each member of the zone: 1 if it votes, or else 0
}  // namespace counter_type

/// A key has the cluster's id first, and a member's id at this offset.
inline constexpr std::size_t kMemberIdInKey = 4;
/// A bucket's key has its upper bound, a 64-bit number, at this offset.
inline constexpr std::size_t kBoundInKey = 8;
/// A backup's key has its name at this offset: the length as 32 bits, and then the characters.
inline constexpr std::size_t kBackupNameInKey = 8;

/// Asks for a counter whose key and label name the cluster and a member. `key_rest` follows them in the key.
[[nodiscard]] client::PendingCounter counter_about(raft::MemberId member, const MemberOptions& options,
    Client& client, std::int32_t type_id, const std::string& name, std::span<const std::byte> key_rest = {});

class ConsensusLinks;

class MemberCounters {
  public:
    MemberCounters(const MemberOptions& options, Client& client);
    /// MemberOptions::members has changed.
    void on_members(const MemberOptions& options, Client& client);

    struct Values {
        raft::Role role = raft::Role::kFollower;
        raft::Term term = 0;
        std::int64_t written = 0;
        std::int64_t durable = 0;
        std::int64_t commit = 0;
        std::uint64_t consensus_refused = 0;
        std::uint64_t ingress_refused = 0;
        std::size_t differences = 0;
        Level level = Level::kFirst;
    };
    void set(const Values& values);
    void set_commit(std::int64_t position) { commit_.set(position); }
    /// Renews the counters that show who lags. Only monitoring reads them, so most duty cycles skip the work.
    void set_progress(
        Instant now, const raft::Node& node, const ConsensusLinks& links, std::int64_t applied) {
        if (now >= progress_due_) [[unlikely]] {
            progress_due_ = now + kProgressInterval;
            renew_progress(node, links, applied);
        }
    }

  private:
    static constexpr Duration kProgressInterval = milliseconds(20);
    struct Peer {
        raft::MemberId id = raft::kNobody;
        client::PendingCounter acknowledged;
        client::PendingCounter link;
    };

    void renew_progress(const raft::Node& node, const ConsensusLinks& links, std::int64_t applied);

    client::PendingCounter role_;
    client::PendingCounter term_;
    client::PendingCounter written_;
    client::PendingCounter durable_;
    client::PendingCounter commit_;
    client::PendingCounter consensus_refused_;
    client::PendingCounter ingress_refused_;
    client::PendingCounter differences_;
    client::PendingCounter level_;
    bool are_there_ = false;
    Instant progress_due_{};
    client::PendingCounter leader_;
    client::PendingCounter applied_;
    client::PendingCounter leader_commit_;
    std::vector<Peer> peers_;
};

}  // namespace fulmar::cluster
