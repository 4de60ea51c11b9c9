/// One replica's part in switches: whether it may run under the leader's rules, and the snapshot that it owes
/// to a hand-over (lib/decisions/0070). The SnapshotTaker writes the file.
/// threads: the follower's.
#pragma once

#include <functional>

#include "sequencer/client/replica/follower_services.h"
#include "sequencer/client/replica/snapshot_upload.h"
#include "sequencer/order/heartbeat.h"

namespace fulmar::sequencer {

class ReplicaSwitches {
  public:
    /// `on_news` is called when the leader should hear describe() at once.
    ReplicaSwitches(FollowerServices& shared, Replica& replica, const Registration& registration,
        std::function<void()> on_news)
        : shared_(shared), replica_(replica), registration_(registration), on_news_(std::move(on_news)) {}

    /// Ends the follower if the replica cannot go on under the registration's rules.
    void check_rules(bool has_feed, const UnseenLog& unseen);
    void describe(BuildReport& to) const;

    /// The replica has its state. If that is from an `unlisted` snapshot, nothing counts that the replica
    /// does until the log lists it, and the follower ends if that can no longer happen.
    void on_loaded(const std::optional<KeptSnapshot>& unlisted);

    /// No message may be applied while one of these two holds.
    [[nodiscard]] bool awaits_listing() const { return unlisted_.has_value(); }
    [[nodiscard]] bool owes_snapshot() const;
    /// The follower has begun earlier for another application, and no entry marks where this one will owe it.
    [[nodiscard]] bool approaches_hand_over() const;
    void on_begun();
    /// The state at the hand-over's place has this hash. An outgoing replica tells it to the leader.
    void vote(std::uint64_t state_hash);
    /// The replica diverges if it has voted for another state.
    void on_result(const std::optional<StateVote>& majority, std::int64_t tied_in);
    void upload(std::shared_ptr<SnapshotFile> file, const KeptSnapshot& described, bool stands_by_writer);
    [[nodiscard]] bool is_uploading() const { return upload_.has_value(); }
    /// See SnapshotUpload::hold().
    void hold_upload(bool is_held) { is_held_ = is_held; }
    void drop_upload() { upload_.reset(); }
    int poll_upload(Instant now);
    /// The replica could not take, send or load the snapshot of its open hand-over.
    void on_failed(const Error& why);
    [[nodiscard]] bool has_failed() const { return failed_in_ != 0; }
    /// Whether a hand-over to this replica is open. It may not have fetched the snapshot yet.
    [[nodiscard]] bool is_incoming() const {
        return !shared_.options.canary && registration_.rules.hands_over_to(replica_.rules().versions());
    }

  private:
    /// Gateways wait, so an offer that has come before the vote's result is repeated soon.
    static constexpr Duration kOfferPause = milliseconds(5);

    void review_unlisted();
    /// An outgoing replica that has diverged leaves the hand-over to the others.
    [[nodiscard]] bool has_dropped_out() const {
        return replica_.divergence() && !replica_.rules().is_taking_over();
    }
    /// Whether the hand-over has ended, or has a snapshot of this replica's version already.
    [[nodiscard]] bool is_served(const RuleChange& open) const;

    FollowerServices& shared_;
    Replica& replica_;
    const Registration& registration_;
    const std::function<void()> on_news_;
    std::int64_t taken_for_ = 0;    ///< the entry of the last hand-over for which it has begun a snapshot
    std::optional<StateAt> voted_;  ///< for that hand-over, until it hears the result
    std::uint64_t tied_at_ = 0;     ///< the index of its last vote, if that was a tie
    std::optional<SnapshotUpload> upload_;  ///< of that snapshot
    Instant upload_at_{};
    bool is_held_ = false;
    std::optional<KeptSnapshot> unlisted_;
    std::int64_t failed_in_ = 0;  ///< the entry of the last hand-over in which it has failed
    std::string failure_;
    bool has_told_level_ = false;
};

}  // namespace fulmar::sequencer
