/// The replicas of a group that differ from the order, and whether they outnumber those that agree with it.
///
/// The log alone moves it, so that each member comes to the same verdict, and so does whoever leads next.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace fulmar::sequencer {

struct Writer;

/// A replica that has computed something else than the order has of its group.
struct Witness {
    std::int64_t session = -1;     ///< of the replica with the cluster
    std::uint64_t at_index = 0;    ///< where it differed first
    std::uint64_t own_digest = 0;  ///< of what it computed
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
    /// As a snapshot has it.
    Dispute(Verdict verdict, std::uint64_t settled, std::vector<Witness> witnesses)
        : verdict_(verdict), settled_(settled), witnesses_(std::move(witnesses)) {}

    /// A replica says that it differs. writers: the group's replicas; who has not said so agrees.
    void on_diverged(const Witness& witness, std::span<const Writer> writers);
    /// An operator has decided that the order stands as it is up to this index.
    void settle(std::uint64_t index) {
        settled_ = index;
        verdict_ = Verdict::kNone;
    }
    /// An operator has ended all replicas.
    void on_halt() {
        witnesses_.clear();
        verdict_ = Verdict::kNone;
    }

    /// It stays when replicas come and go, until an operator decides.
    [[nodiscard]] Verdict verdict() const { return verdict_; }
    [[nodiscard]] std::uint64_t settled() const { return settled_; }
    /// In the order in which they said so. Some may have left since.
    [[nodiscard]] std::span<const Witness> witnesses() const { return witnesses_; }
    /// Null: the replica with this session has not said that it differs.
    [[nodiscard]] const Witness* find(std::int64_t session) const;

  private:
    Verdict verdict_ = Verdict::kNone;
    std::uint64_t settled_ = 0;
    std::vector<Witness> witnesses_;
};

}  // namespace fulmar::sequencer
