/// The hashes of members' states at equal positions of the log. All are equal while all services do the same
/// with the same log; where one is not, that member's state has gone its own way, and stays so.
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
    /// A request for a hash is overtaken by what the leader appends in a turn or two.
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
    /// Who is further behind than these last is compared when it has caught up.
    static constexpr std::size_t kPositionsMax = 16;

    explicit StateHashes(raft::MemberId own) : own_(own) {}

    void note(raft::MemberId member, std::int64_t position, std::uint64_t hash);
    /// After new hashes, or another membership: looks for the newest position that tells.
    void judge(const raft::Membership& members);

    /// Of a member's state, by the last position that told.
    [[nodiscard]] Agreement agreement(raft::MemberId member, const raft::Membership& members) const {
        return agreement_of(member, judged_, members);
    }
    /// Since when this member and the other one differ, as far as both were compared.
    [[nodiscard]] std::optional<std::int64_t> differs_since(raft::MemberId member) const;
    /// Since when the last position that told says what it says.
    [[nodiscard]] std::int64_t since() const { return since_; }

  private:
    using Hashes = std::map<raft::MemberId, std::uint64_t>;
    struct Comparison {
        std::int64_t position = -1;             // the last one
        std::optional<std::int64_t> differs{};  // since this one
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
