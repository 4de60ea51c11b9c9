/// Decides when one replica's next snapshot is due, and uploads the snapshots that the leader asks for
/// (order/heartbeat.h). Such a request is called an ask. The SnapshotTaker writes the files.
/// threads: the follower's thread.
#pragma once

#include <functional>

#include "sequencer/client/replica/follower_services.h"
#include "sequencer/client/replica/replica_writer.h"
#include "sequencer/client/replica/snapshot_upload.h"
#include "sequencer/order/heartbeat.h"

namespace fulmar::sequencer {

class ReplicaSnapshots {
  public:
    enum class Due : std::uint8_t { kNone, kForFolder, kForQuickStart, kAsked, kForRehearsal };
    struct Sent {
        int work = 0;
        std::optional<Status> result{};  ///< set if an upload has just ended
    };

    /// `on_news` is called when the result of describe() should be sent to the leader at once.
    ReplicaSnapshots(FollowerServices& shared, const Replica& replica, const Registration& registration,
        std::function<void()> on_news)
        : shared_(shared), replica_(replica), registration_(registration), on_news_(std::move(on_news)) {}

    /// Sets the writer that reports the folder's snapshots to the log if the members keep none. `writer` may
    /// be null.
    void set_writer(ReplicaWriter* writer);
    void on_answer(const HeartbeatAnswer& answer);
    /// An operator has withdrawn a snapshot since this replica began, so its state may be wrong.
    void doubt() {
        is_doubted_ = true;
        delete_quick_starts();
    }
    void delete_quick_starts();
    /// Whether something has shown that this replica's state may be wrong.
    [[nodiscard]] bool is_suspect() const {
        return is_doubted_ || !replica_.may_write() || replica_.agreement().is_overruled();
    }
    void request_for_folder() { is_store_due_ = true; }
    void forget_ask() { asks_.open = 0; }
    void describe(ReplicaHeartbeat& to) const;

    [[nodiscard]] Due due() const;
    /// Whether a snapshot is due, or an upload waits until the order has its outputs. The replica may not
    /// read ahead of the commit then.
    [[nodiscard]] bool needs_commit() const {
        return wanted() != Due::kNone || (upload_ && replica_.outbox().first() < unconfirmed_);
    }
    void on_begun(bool is_asked);
    /// The replica handles messages again after a snapshot that has taken so long.
    void on_paused(Duration pause);
    /// Records a snapshot that the replica has taken, for its folder or for the members.
    void on_taken(const KeptSnapshot& described);
    void on_stored(const Place& place);
    /// Reports a failed snapshot. Returns the index from which the replica would restart.
    std::uint64_t on_failed(std::int64_t position, const Error& why);

    /// Starts to send the snapshot that was asked for.
    void upload(std::shared_ptr<SnapshotFile> file, const KeptSnapshot& described);
    [[nodiscard]] bool is_uploading() const { return upload_.has_value(); }
    [[nodiscard]] Sent poll_upload(Instant now);
    /// Cancels the upload. The ask is then due again, unless finish_ask() follows.
    void drop_upload();
    /// Reports that a snapshot which the leader did not ask for has failed its check. The leader then asks
    /// for one.
    void suspect(const Error& why);
    /// Ends the open ask. `failure` is empty if the members keep the snapshot.
    void finish_ask(const std::string& failure, bool is_stub);
    /// Whether this replica is a standby whose outputs are compared with a writer's.
    [[nodiscard]] bool stands_by_writer() const;

  private:
    /// Returns what would be due if the host's index were committed.
    [[nodiscard]] Due wanted() const;
    [[nodiscard]] QuickSnapshots quick_state() const;
    /// The index from which the replica would restart.
    [[nodiscard]] std::uint64_t newest_start() const;

    struct Asks {
        std::uint64_t open = 0;   ///< the number of the ask that is waiting or in progress, or 0
        std::uint64_t index = 0;  ///< the earliest index for the open ask's snapshot
        bool is_begun = false;
        std::uint64_t finished = 0;
        std::string failure{};  ///< why the last finished ask has failed, or empty
        bool is_stub = false;
    };

    FollowerServices& shared_;
    const Replica& replica_;
    const Registration& registration_;
    const std::function<void()> on_news_;
    ReplicaWriter* writer_ = nullptr;
    Place stored_{};  ///< the place of the newest snapshot in the folder
    bool is_store_due_ = false;
    bool is_quick_due_ = false;
    bool is_pausing_ = false;    ///< A snapshot has begun, and the replica handles no messages.
    Duration pause_{};           ///< of the last snapshot
    Instant rests_until_{};      ///< It takes no quick-start snapshot before then.
    bool is_forbidden_ = false;  ///< The application's replicas differ, so none may take a snapshot.
    bool is_doubted_ = false;
    std::optional<std::uint64_t> taken_after_;  ///< the index of the last event before the last snapshot
    std::vector<Doubt> unagreed_;  ///< this replica's snapshots that may still exist, oldest first
    Asks asks_;
    std::optional<SnapshotUpload> upload_;
    std::uint64_t unconfirmed_ = 0;  ///< The upload waits until the order has all outputs before this number.
    Instant confirm_by_{};           ///< the deadline for that wait
};

}  // namespace fulmar::sequencer
