/// What each other member has last said about the snapshots that it holds and the room that it has.
/// threads: the member's.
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
    /// A pending snapshot that the member holds, or has no room for. It does not name those that it is
    /// still fetching.
    struct Upload {
        std::uint64_t number = 0;
        bool is_held = false;

        bool operator==(const Upload&) const = default;
    };

    raft::DiskId disk{};
    LogAllowance allowance{};
    std::int64_t log_begin = 0;
    std::uint64_t held_digest = 0;  ///< the sum of digest_of() over the listed snapshots that it holds
    bool is_troubled = false;       ///< It has checked its files, and has long lacked a listed one.
    raft::Term term = 0;            ///< of the leader that has numbered the uploads
    std::vector<Upload> uploads{};
};

[[nodiscard]] std::uint64_t digest_of(const KeptSnapshot& snapshot);

class PeerHoldings {
  public:
    /// A member that is silent for longer does not count.
    static constexpr Duration kSilenceMax = seconds(2);

    enum class Spread : std::uint8_t {
        kUnderWay,
        kQuorum,  ///< A quorum of voters holds the upload.
        kNoRoom,  ///< Too many voters have no room for it.
    };

    /// The member has just spoken. Returns its entry, for the caller to fill.
    [[nodiscard]] MemberHoldings& on_heard(raft::MemberId member, Instant now);
    /// Returns null if the member is silent.
    [[nodiscard]] const MemberHoldings* find(raft::MemberId member, Instant now) const;
    /// Returns null also if the member has another disk than the membership names.
    [[nodiscard]] const MemberHoldings* find(const raft::Member& member, Instant now) const;

    /// `own` leads in `term`, and holds the upload.
    [[nodiscard]] Spread spread(std::uint64_t number, raft::Term term, raft::MemberId own,
        const raft::Membership& membership, Instant now) const;

    /// Returns whether every voter but `own` holds the snapshots of this digest, and has long lacked the
    /// others. A voter that has lost its disk holds none, and a silent one may hold any.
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
