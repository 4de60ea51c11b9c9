/// Sends a snapshot's file to the leader, until the log lists it (order/transfer_schema.h). It begins again
/// when the leader changes. A poll reads only a few parts, so the replica keeps answering meanwhile.
/// threads: the visitor's.  errors: result().
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster_client/visitor.h"
#include "fulmar/result.h"
#include "sequencer/client/replica/snapshot_store.h"
#include "sequencer/order/kept_snapshot.h"

namespace fulmar::sequencer {

inline constexpr Duration kUploadPause = milliseconds(100);

class SnapshotUpload {
  public:
    /// The visitor is a bulk one, and outlives the upload. After a refusal that may pass, it waits for
    /// `pause`.
    SnapshotUpload(cluster_client::Visitor& visitor, std::shared_ptr<const SnapshotFile> file,
        const KeptSnapshot& snapshot, std::string replica, Duration pause = kUploadPause);
    ~SnapshotUpload() { cancel(); }
    SnapshotUpload(const SnapshotUpload&) = delete;
    SnapshotUpload& operator=(const SnapshotUpload&) = delete;

    /// While it is held, the last byte stays here, so the members cannot keep the snapshot.
    void hold(bool is_held) { is_held_ = is_held; }
    /// Polls the visitor too. Returns the work done.
    int poll(Instant now);
    /// It is empty until the members keep the snapshot, or the upload has failed.
    [[nodiscard]] const std::optional<Status>& result() const { return result_; }
    [[nodiscard]] const KeptSnapshot& snapshot() const { return snapshot_; }
    /// The number of bytes that the leader has taken.
    [[nodiscard]] std::uint64_t sent() const { return received_; }

  private:
    /// The other members fetch the file while the leader seems to make no progress.
    static constexpr Duration kStallMax = seconds(600);
    /// How often the leader may lose bytes that it had taken.
    static constexpr int kSetbacksMax = 8;
    static constexpr int kPartsPerPoll = 2;

    struct Open {
        cluster_client::VisitId id = 0;
        std::uint64_t end = 0;  // of the part; 0 for other requests
    };

    int ask();
    void on_result(const cluster_client::VisitResult& answer, std::uint64_t end, Instant now);
    void cancel();
    void give_up(const std::string& why);

    cluster_client::Visitor& visitor_;
    const std::shared_ptr<const SnapshotFile> file_;
    const KeptSnapshot snapshot_;
    const std::string replica_;
    const Duration pause_;
    std::deque<Open> open_;
    std::vector<std::byte> part_;
    bool is_offered_ = false;  // the leader knows the upload
    bool is_held_ = false;
    Instant remind_at_{};
    std::uint64_t next_ = 0;
    std::uint64_t received_ = 0;
    int setbacks_ = 0;
    Instant ask_at_{};
    Instant progress_at_{};
    std::string last_fault_;
    std::optional<Status> result_;
};

}  // namespace fulmar::sequencer
