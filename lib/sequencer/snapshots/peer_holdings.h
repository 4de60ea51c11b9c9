/// The other members' latest reports of the snapshots that they hold and the room that they have.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "fulmar/time.h"
#include "raft/membership.h"
#include "sequencer/order/kept_snapshot.h"
#include "sequencer/snapshots/log_allowance.h"

namespace fulmar::sequencer {

struct MemberHoldings {
    /// A pending snapshot that the member holds, or has no room for. Snapshots that it is still fetching are
    /// not listed.
    struct Upload {
        std::uint64_t number = 0;
        bool is_held = false;

        bool operator==(const Upload&) const = default;
    };

    raft::DiskId disk{};
    LogAllowance allowance{};
    std::int64_t log_begin = 0;
    /// The sum of digest_of() over the listed snapshots that the member holds.
    std::uint64_t held_digest = 0;
    bool is_troubled = false;  ///< The member has checked its files, and has long lacked a listed one.
    raft::Term term = 0;       ///< the term of the leader that has numbered the uploads
    std::vector<Upload> uploads{};
};

[[nodiscard]] std::uint64_t digest_of(const KeptSnapshot& snapshot);

class PeerHoldings {
  public:
    /// A member's report is ignored once it is older than this.
    static constexpr Duration kSilenceMax = seconds(2);

    enum class Spread : std::uint8_t {
        kUnderWay,
        kQuorum,  ///< A quorum of voters holds the upload.
        kNoRoom,  ///< Too many voters have no room for the upload.
    };

    /// Records that a report from `member` has arrived. Returns the member's entry, for the caller to fill
    /// in.
    [[nodiscard]] MemberHoldings& on_heard(raft::MemberId member, Instant now);
    /// Returns the member's last report, or null if the member is silent.
    [[nodiscard]] const MemberHoldings* find(raft::MemberId member, Instant now) const;
    /// Like the overload above, but also returns null if the member's disk is not the one that the membership
    /// names.
    [[nodiscard]] const MemberHoldings* find(const raft::Member& member, Instant now) const;

    /// Returns how far the upload `number` has spread among the voters. `own` is this member, which leads in
    /// `term` and holds the upload.
    [[nodiscard]] Spread spread(std::uint64_t number, raft::Term term, raft::MemberId own,
        const raft::Membership& membership, Instant now) const;

    /// Returns whether every voter except `own` holds exactly the snapshots of `held_digest`, and has long
    /// lacked the others. A voter that has lost its disk counts as holding none. A silent voter may hold any,
    /// and makes the result false.
    [[nodiscard]] bool lack_alike(
        std::uint64_t held_digest, raft::MemberId own, const raft::Membership& membership, Instant now) const;

  private:
    struct Peer {
        MemberHoldings holdings;
        Instant heard{};
    };

    std::map<raft::MemberId, Peer> peers_;
};

}  // namespace fulmar::sequencer
