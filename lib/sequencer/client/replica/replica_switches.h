/// Does one replica's part when its application switches versions. This class decides whether the replica's
/// version may run. In a hand-over it also uploads the replica's snapshot (lib/decisions/0121), after the
/// SnapshotTaker has written the file.
/// threads: the follower's thread.
#pragma once

#include <functional>

#include "sequencer/client/replica/follower_services.h"
#include "sequencer/client/replica/snapshot_upload.h"
#include "sequencer/order/heartbeat.h"

namespace fulmar::sequencer {

class ReplicaSwitches {
  public:
    /// `on_news` is called when the result of describe() should be sent to the leader at once.
    ReplicaSwitches(FollowerServices& shared, Replica& replica, const Registration& registration,
        std::function<void()> on_news)
        : shared_(shared), replica_(replica), registration_(registration), on_news_(std::move(on_news)) {}

    /// Ends the follower if the replica cannot go on under the registration's rules.
    void check_rules(bool has_feed, const UnseenLog& unseen);
    void describe(BuildReport& to) const;

    /// Call this when the replica has its state. If that came from an `unlisted` snapshot, the replica
    /// applies and uploads nothing until the log lists the snapshot. The follower ends if that can no longer
    /// happen.
    void on_loaded(const std::optional<KeptSnapshot>& unlisted);

    /// No message may be applied while awaits_leader() or owes_snapshot() is true.
    [[nodiscard]] bool awaits_leader() const { return unlisted_ || is_late_vote_unheard_; }
    [[nodiscard]] bool owes_snapshot() const;
    /// Whether the follower has yet to reach the place of a parked hand-over, because it began earlier for
    /// another application. No entry marks that place, so the follower must check before each message.
    [[nodiscard]] bool approaches_hand_over() const;
    void on_begun();
    /// Whether the members had a snapshot already when this one was begun. Only its hash is needed then.
    [[nodiscard]] bool is_late() const { return is_late_; }
    /// Records the state's hash at the hand-over's place. An outgoing replica reports it to the leader as its
    /// vote.
    void vote(std::uint64_t state_hash);
    /// Takes the result of the vote. The replica counts as diverged if the majority has voted for another
    /// state.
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
    /// Whether a hand-over to this replica is open. The replica may not have fetched the snapshot yet.
    [[nodiscard]] bool is_incoming() const {
        return !shared_.options.canary && registration_.rules.hands_over_to(replica_.rules().versions());
    }

  private:
    /// The pause before a refused offer is repeated. It is short, because gateways wait, and an offer is
    /// refused until the vote has a result.
    static constexpr Duration kOfferPause = milliseconds(5);

    void review_unlisted();
    /// Whether this is an outgoing replica that has diverged. It leaves the hand-over to the other replicas.
    [[nodiscard]] bool has_dropped_out() const {
        return replica_.divergence() && !replica_.rules().is_taking_over();
    }
    /// Whether the hand-over has ended, or has a snapshot of this replica's version already.
    [[nodiscard]] bool is_served(const RuleChange& open) const;
    /// A writer votes even then, unless the hand-over was cancelled. The leader may not have known of it.
    [[nodiscard]] bool votes_late(const RuleChange& open) const;

    FollowerServices& shared_;
    Replica& replica_;
    const Registration& registration_;
    const std::function<void()> on_news_;
    std::int64_t taken_for_ = 0;    ///< logged_at of the last hand-over for which a snapshot was begun
    std::optional<StateAt> voted_;  ///< the vote in that hand-over, until its result arrives
    std::uint64_t voted_at_ = 0;    ///< the index of that vote
    std::uint64_t tied_at_ = 0;     ///< the index of the last vote, if that was a tie
    std::optional<SnapshotUpload> upload_;  ///< the upload of the hand-over's snapshot
    Instant upload_at_{};
    bool is_held_ = false;
    bool is_late_ = false;
    bool is_late_vote_unheard_ = false;  ///< The next entry may end the replica.
    std::optional<KeptSnapshot> unlisted_;
    std::int64_t failed_in_ = 0;  ///< logged_at of the last hand-over in which the replica has failed
    std::string failure_;
};

}  // namespace fulmar::sequencer
