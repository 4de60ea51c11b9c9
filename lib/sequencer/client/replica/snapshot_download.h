/// Downloads a kept snapshot from the members into a file, and verifies all of it. If one member fails, the
/// download continues with another. It tries every member before it reports the snapshot as damaged or gone.
/// Those that hold the file may be away, so it first waits for a quorum and tries them all once more.
/// There is no timeout if no member or no quorum answers.
/// threads: the visitor's thread.
/// errors: outcome() says how the download has ended, and error() says why it has failed.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster_client/visit_download.h"
#include "sequencer/application/ending.h"
#include "sequencer/application/snapshot_reader.h"
#include "sequencer/client/end_check.h"
#include "sequencer/client/replica/snapshot_store.h"
#include "sequencer/order/kept_snapshot.h"

namespace fulmar::sequencer {

class SnapshotDownload {
  public:
    enum class Outcome : std::uint8_t {
        kOpen,
        kChecked,
        kUnusable,  ///< No member has an intact copy. Another snapshot may work.
        kFailed,    ///< The disk or the login has failed, so no other snapshot would work.
    };

    /// `visitor` must be a bulk visitor. It and the store must outlive the download. `name` is the
    /// application's name.
    SnapshotDownload(cluster_client::Visitor& visitor, SnapshotStore& store, const KeptSnapshot& snapshot,
        std::string name);

    /// Makes the download give up after one failed copy. Use this while the leader is still receiving the
    /// snapshot, and so has the only copy.
    void try_once() {
        untried_.clear();
        tries_once_ = true;
    }
    /// Advances the download, and polls the visitor. Returns the work done.
    int poll(Instant now);

    [[nodiscard]] Outcome outcome() const { return outcome_; }
    /// Set if the outcome is kUnusable or kFailed.
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// The downloaded file. It is complete once the outcome is kChecked.
    [[nodiscard]] const std::shared_ptr<SnapshotFile>& file() const { return file_; }
    /// The member that has sent the last bytes.
    [[nodiscard]] std::int32_t member() const { return member_; }
    [[nodiscard]] std::uint64_t received() const { return checksum_.length(); }
    /// Why the download waits. It is empty if no request has failed.
    [[nodiscard]] std::string trouble() const { return quorum_ ? quorum_->why_waiting() : trouble_; }

  private:
    static constexpr Duration kPause = milliseconds(100);

    void begin();
    void take(std::span<const std::byte> bytes);
    void finish();
    void on_failure(const cluster_client::VisitResult& failure, Instant now);
    /// Starts from the first byte at a member that has not been tried.
    void try_next_member();

    cluster_client::Visitor& visitor_;
    SnapshotStore& store_;
    const KeptSnapshot snapshot_;
    const std::string name_;
    cluster_client::VisitTarget target_ = cluster_client::VisitTarget::any();
    std::vector<std::int32_t> untried_;
    std::set<std::int32_t> damaged_members_;
    std::size_t unreached_ = 0;  // named members in this round; a majority of them is an outage
    bool tries_once_ = false;
    bool is_last_round_ = false;      // A quorum has answered, and no outage has come since.
    std::optional<EndCheck> quorum_;  // The last round begins when this is answered.
    std::optional<cluster_client::ChunkDownload> chunks_;
    Instant begin_at_{};
    std::shared_ptr<SnapshotFile> file_;
    SnapshotCheck check_;
    FileChecksum checksum_;
    std::int32_t member_ = -1;
    std::string damage_;   // what is wrong with the present copy, or empty
    std::string verdict_;  // why the copies so far were of no use
    std::string trouble_;
    Outcome outcome_ = Outcome::kOpen;
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
