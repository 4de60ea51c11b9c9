/// Says when one replica's next snapshot is due, and sends the members those that the leader has asked for
/// (order/heartbeat.h). The SnapshotTaker writes the files.
/// threads: the follower's.
#pragma once

#include <functional>

#include "sequencer/client/replica/follower_services.h"
#include "sequencer/client/replica/replica_writer.h"
#include "sequencer/client/replica/snapshot_upload.h"
#include "sequencer/order/heartbeat.h"

namespace fulmar::sequencer {

class ReplicaSnapshots {
  public:
    enum class Due : std::uint8_t { kNone, kForFolder, kAsked, kForRehearsal };
    struct Sent {
        int work = 0;
        std::optional<Status> result{};  ///< of an upload that has just ended
    };

    /// `on_news` is called when the leader should hear describe() at once.
    ReplicaSnapshots(FollowerServices& shared, const Replica& replica, const Registration& registration,
        std::function<void()> on_news)
        : shared_(shared), replica_(replica), registration_(registration), on_news_(std::move(on_news)) {}

    /// A writer tells the log of the folder's snapshots if the members keep none. It may be null.
    void set_writer(ReplicaWriter* writer);
    void on_answer(const HeartbeatAnswer& answer);
    /// An operator has withdrawn a snapshot since this replica began, so its state may be wrong.
    void doubt() { is_doubted_ = true; }
    void request_for_folder() { is_store_due_ = true; }
    void forget_ask() { asks_.open = 0; }
    void describe(ReplicaHeartbeat& to) const;

    [[nodiscard]] Due due() const;
    /// Whether a snapshot is to be taken, or waits until the order has its outputs. Both need the commit.
    [[nodiscard]] bool needs_commit() const {
        return wanted() != Due::kNone || (upload_ && replica_.outbox().first() < unconfirmed_);
    }
    void on_begun(bool is_asked);
    /// It has taken this snapshot, for its folder or for the members.
    void on_taken(const KeptSnapshot& described);
    void on_stored(const Place& place);
    /// Returns the index from which the replica would restart.
    std::uint64_t on_failed(std::int64_t position, const Error& why);

    /// Starts to send the snapshot that was asked for.
    void upload(std::shared_ptr<SnapshotFile> file, const KeptSnapshot& described);
    [[nodiscard]] bool is_uploading() const { return upload_.has_value(); }
    [[nodiscard]] Sent poll_upload(Instant now);
    /// The snapshot that was asked for is not sent. It is due again, unless finish_ask() follows.
    void drop_upload();
    /// A snapshot that nobody has asked for has failed its check. The leader hears it, and asks for one.
    void suspect(const Error& why);
    /// `failure` is empty if the members keep the snapshot.
    void finish_ask(const std::string& failure, bool is_stub);
    /// Whether it is a standby whose output is compared with a writer's.
    [[nodiscard]] bool stands_by_writer() const;

  private:
    /// Returns what would be due if the host's index were committed.
    [[nodiscard]] Due wanted() const;

    struct Asks {
        std::uint64_t open = 0;   ///< the one that waits or is being worked on, or 0
        std::uint64_t index = 0;  ///< its snapshot must not lie before this index
        bool is_begun = false;
        std::uint64_t finished = 0;
        std::string failure{};  ///< of the finished one
        bool is_stub = false;
    };

    FollowerServices& shared_;
    const Replica& replica_;
    const Registration& registration_;
    const std::function<void()> on_news_;
    ReplicaWriter* writer_ = nullptr;
    Place stored_{};  ///< of its newest snapshot in the folder
    bool is_store_due_ = false;
    bool is_forbidden_ = false;  ///< its replicas differ, so it takes no snapshot
    bool is_doubted_ = false;
    std::optional<std::uint64_t> taken_after_;  ///< the last event before its last snapshot
    std::vector<Doubt> unagreed_;  ///< its snapshots that may still exist; the oldest comes first
    Asks asks_;
    std::optional<SnapshotUpload> upload_;
    std::uint64_t unconfirmed_ = 0;  ///< The upload waits until the order has the output before this number,
    Instant confirm_by_{};           ///< or until this time.
};

}  // namespace fulmar::sequencer
