/// Compares the hashes of the members' states at equal positions of the log. They are equal as long as the
/// services are deterministic. A member whose hash differs has diverged, and does not recover by itself.
/// threads: the member's.  bounds: the last kPositionsMax positions.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "cluster_member/health/agreement.h"
#include "raft/membership.h"

namespace fulmar::cluster {

/// This member's own hashes after the last messages that it has applied.
class PassedHashes {
  public:
    /// It covers what a leader appends while its request for a hash is in transit.
    static constexpr std::size_t kKept = 1024;

    void note(std::int64_t position, std::uint64_t hash) { passed_[count_++ % kKept] = {position, hash}; }
    [[nodiscard]] std::optional<std::uint64_t> find(std::int64_t position) const;

  private:
    struct Passed {
        std::int64_t position = -1;
        std::uint64_t hash = 0;
    };

    std::array<Passed, kKept> passed_{};
    std::size_t count_ = 0;
};

class StateHashes {
  public:
    /// A member that is further behind than so many positions is compared after it has caught up.
    static constexpr std::size_t kPositionsMax = 16;

    explicit StateHashes(raft::MemberId own) : own_(own) {}

    void note(raft::MemberId member, std::int64_t position, std::uint64_t hash);
    /// Finds the newest position with enough hashes for a verdict. Call it when hashes or members change.
    void judge(const raft::Membership& members);

    /// Returns whether a member's state agreed with a quorum at that position.
    [[nodiscard]] Agreement agreement(raft::MemberId member, const raft::Membership& members) const {
        return agreement_of(member, judged_, members);
    }
    /// Returns the first compared position from which that member's state differs from this member's.
    [[nodiscard]] std::optional<std::int64_t> differs_since(raft::MemberId member) const;
    /// Returns the position from which the present verdict on this member has held.
    [[nodiscard]] std::int64_t since() const { return since_; }

  private:
    using Hashes = std::map<raft::MemberId, std::uint64_t>;
    struct Comparison {
        std::int64_t position = -1;             // the last that was compared
        std::optional<std::int64_t> differs{};  // the first that differed
    };

    void compare(const Hashes& hashes, raft::MemberId member, std::int64_t position);

    const raft::MemberId own_;
    std::map<std::int64_t, Hashes> hashes_;  // by position
    std::map<raft::MemberId, Comparison> compared_;
    Hashes judged_;
    std::int64_t judged_at_ = -1;
    std::int64_t since_ = -1;
    Agreement verdict_ = Agreement::kUnknown;
};

}  // namespace fulmar::cluster
