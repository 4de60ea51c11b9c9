/// Records which replicas of one application have diverged, and whether they outnumber the replicas that
/// agree with the logged outputs. If they do, the logged outputs may be the wrong ones, so the leader holds
/// the application until an operator decides.
///
/// Only log entries change this record. So all members reach the same verdict, and it survives a change of
/// leader.
/// threads: single-threaded.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace fulmar::sequencer {

struct Writer;

/// The value of `replica` in an Instruction to continue, if the diverged replicas are to write again.
inline constexpr std::string_view kRevivedReplicas = "*";

/// A replica whose result differs from what the order has for its group.
struct Witness {
    std::int64_t session = -1;     ///< the replica's cluster session
    std::uint64_t at_index = 0;    ///< the index at which the replica first diverged
    std::uint64_t own_digest = 0;  ///< the digest of the replica's own result
    std::uint64_t logged_digest = 0;
};

class Dispute {
  public:
    enum class Verdict : std::uint8_t {
        kNone = 0,         ///< more replicas agree with the order than differ from it
        kEven = 1,         ///< as many differ as agree
        kOutnumbered = 2,  ///< more differ than agree
    };

    Dispute() = default;
    /// Restores a dispute from a snapshot.
    Dispute(Verdict verdict, std::uint64_t settled, std::vector<Witness> witnesses)
        : verdict_(verdict), settled_(settled), witnesses_(std::move(witnesses)) {}

    /// A replica reports that it has diverged. `writers` are the group's replicas. Those that have not
    /// reported a divergence count as agreeing.
    void on_diverged(const Witness& witness, std::span<const Writer> writers);
    /// An operator has accepted the order up to this index.
    void settle(std::uint64_t index) {
        settled_ = index;
        verdict_ = Verdict::kNone;
    }
    /// Forgets the diverged replicas, because an operator lets them write again.
    void forget_witnesses() { witnesses_.clear(); }
    /// An operator has halted all replicas.
    void on_halt() {
        witnesses_.clear();
        verdict_ = Verdict::kNone;
    }

    /// The verdict stays until an operator decides, even when replicas join or leave.
    [[nodiscard]] Verdict verdict() const { return verdict_; }
    [[nodiscard]] std::uint64_t settled() const { return settled_; }
    /// The diverged replicas, in the order of their reports. Some may have left since.
    [[nodiscard]] std::span<const Witness> witnesses() const { return witnesses_; }
    /// Returns null if the replica with this session has not reported a divergence.
    [[nodiscard]] const Witness* find(std::int64_t session) const;

  private:
    Verdict verdict_ = Verdict::kNone;
    std::uint64_t settled_ = 0;
    std::vector<Witness> witnesses_;
};

}  // namespace fulmar::sequencer
