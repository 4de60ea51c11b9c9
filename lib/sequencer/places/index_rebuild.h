/// Rebuilds a member's index of its log (place_index.h) in the background, after the member has started. It
/// reads the sources' states from each of the member's snapshots, and then scans the log between the
/// snapshots, the newest part first.
///
/// The scan is rate-limited, so that it leaves the disk's bandwidth to the log. A part that a reader waits
/// for comes first, and is read at full speed.
/// threads: the member's thread.
/// errors: the first failure of a file goes to on_error. The file is tried again later, and no request waits
/// for it meanwhile.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "cluster/snapshot_input.h"
#include "cluster_log/log_store.h"
#include "cluster_member/options.h"
#include "sequencer/places/place_index.h"
#include "sequencer/places/stretch_scan.h"
#include "sequencer/state/member_order.h"

namespace fulmar::sequencer {

class IndexRebuild {
  public:
    /// All of these outlive this object.
    struct Parts {
        const cluster::MemberOptions& options;
        archive::StorageHub& storage;
        const cluster::LogStore& log;
        const OrderState& applied;
        PlaceIndex& index;
    };

    explicit IndexRebuild(const Parts& parts) : parts_(parts) {}

    /// Advances the rebuild, and returns the work done. The index must already have its live run.
    /// snapshots: the positions of the member's snapshots up to its applied position, in ascending order.
    int poll(Instant now, std::span<const std::int64_t> snapshots);

    /// Whether the rebuild has a file open. Otherwise it needs only an occasional poll.
    [[nodiscard]] bool is_busy() const { return load_ != nullptr || scan_ != nullptr; }
    /// Whether the index has a checkpoint for each readable snapshot among `snapshots`.
    [[nodiscard]] bool has_read(std::span<const std::int64_t> snapshots) const {
        return has_started_ && !next_snapshot(snapshots, Instant{});
    }
    /// Gives a stretch priority in the scan. Returns false if the stretch is fully scanned, or its scan has
    /// failed.
    [[nodiscard]] bool hurry(std::int64_t stretch);
    /// Like hurry(), for the newest stretch that is not fully scanned.
    [[nodiscard]] bool hurry_newest();
    /// How much of the log is still to be scanned.  units: bytes
    [[nodiscard]] std::int64_t bytes_left() const;

  private:
    struct Load {
        Load(archive::StorageHub& storage, std::int64_t snapshot);

        const std::int64_t position;
        MemberOrder state;
        cluster::SnapshotInput input;
    };
    /// The time of the next attempt, by the position of a snapshot or a stretch that has failed.
    using Failures = std::map<std::int64_t, Instant>;

    void follow_purge();
    int load_snapshots(std::span<const std::int64_t> snapshots);
    void finish_load(std::span<const std::int64_t> snapshots);
    int scan();
    /// These two functions skip a snapshot or a stretch that has failed, unless its next attempt is due at
    /// `now`.
    [[nodiscard]] std::optional<std::int64_t> next_snapshot(
        std::span<const std::int64_t> snapshots, Instant now) const;
    [[nodiscard]] std::optional<std::int64_t> next_stretch(Instant now) const;
    void note_failure(Failures& failures, std::int64_t position, const std::string& why);

    const Parts parts_;
    Instant now_{};
    bool has_started_ = false;
    std::int64_t log_begin_ = 0;
    std::unique_ptr<Load> load_;
    std::unique_ptr<StretchScan> scan_;
    Instant scan_at_{};
    std::optional<std::int64_t> urgent_;  ///< the stretch that a reader waits for
    Instant urgent_until_{};
    Failures failed_snapshots_;
    Failures failed_stretches_;
};

}  // namespace fulmar::sequencer
