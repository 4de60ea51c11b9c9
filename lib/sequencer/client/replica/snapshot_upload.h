/// Uploads a snapshot's file to the leader, until the log lists the snapshot (order/transfer_schema.h). The
/// upload starts over when the leader changes. A poll reads only a few parts of the file, so the replica
/// keeps handling messages meanwhile.
/// threads: the visitor's thread.
/// errors: result() says why the upload has failed.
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
    /// `visitor` must be a bulk visitor, and must outlive the upload. After a transient refusal, the upload
    /// waits for `pause`.
    SnapshotUpload(cluster_client::Visitor& visitor, std::shared_ptr<const SnapshotFile> file,
        const KeptSnapshot& snapshot, std::string replica, Duration pause = kUploadPause);
    ~SnapshotUpload() { cancel(); }
    SnapshotUpload(const SnapshotUpload&) = delete;
    SnapshotUpload& operator=(const SnapshotUpload&) = delete;

    /// While the upload is held, its last byte is not sent, so the members cannot keep the snapshot yet.
    void hold(bool is_held) { is_held_ = is_held; }
    /// Advances the upload, and polls the visitor. Returns the work done.
    int poll(Instant now);
    /// Empty until the members keep the snapshot, or the upload has failed.
    [[nodiscard]] const std::optional<Status>& result() const { return result_; }
    [[nodiscard]] const KeptSnapshot& snapshot() const { return snapshot_; }
    /// The number of bytes that the leader has taken.
    [[nodiscard]] std::uint64_t sent() const { return received_; }

  private:
    /// The upload fails after this long without progress. The limit is high, because the leader shows no
    /// progress while the other members fetch the file.
    static constexpr Duration kStallMax = seconds(600);
    /// The upload fails if the leader loses received bytes more often than this.
    static constexpr int kSetbacksMax = 8;
    static constexpr int kPartsPerPoll = 2;

    struct Open {
        cluster_client::VisitId id = 0;
        std::uint64_t end = 0;  // the end offset of the part; 0 for other requests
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
    bool is_offered_ = false;  // The leader has accepted the offer.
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
