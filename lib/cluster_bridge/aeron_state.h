/// Turns the snapshots of an Aeron Cluster into the bridge's part of a member's snapshot
/// (lib/decisions/0169).
/// threads: one owner.  errors: one line that says what to do. The object is of no use then.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster_bridge/options.h"
#include "cluster_bridge/owed_entries.h"
#include "cluster_bridge/recording_log.h"
#include "cluster_bridge/snapshot_frames.h"
#include "fulmar/cluster_service.h"

namespace fulmar::bridge {

class AeronState final : public ClusterService {
  public:
    /// The recordings, in the order in which they are read. Of the log, only what follows the snapshot is.
    enum class Part : std::uint8_t { kModule, kService, kLog };
    struct Facts {
        cluster::TimeUnit time_unit{};
        std::int32_t app_version = 0;
        std::int64_t time_ns = 0;
        cluster::SessionId next_session_id = 0;
        std::int64_t sessions = 0;
        std::int64_t timers = 0;
        std::int64_t messages = 0;  ///< that the service has sent itself, and the log lacks
    };

    explicit AeronState(const AeronSnapshot& snapshot) : snapshot_(snapshot) {}

    [[nodiscard]] Status begin(Part part, std::int32_t mtu);
    /// Takes the next data frame, with its alignment.
    [[nodiscard]] Status take(Bytes frame);
    [[nodiscard]] Status end() const;

    [[nodiscard]] const Facts& facts() const { return facts_; }
    [[nodiscard]] const SnapshotFrames& frames() const { return frames_; }

    void on_message(const ClusterMessage& /*message*/, ClusterServiceContext& /*context*/) override {}
    bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) override;
    Status load_snapshot(Bytes /*record*/) override {
        return fail(ErrorCode::kGeneric, "an import loads no snapshot");
    }

  private:
    enum class Marked : std::uint8_t { kBefore, kInside, kAfter };

    [[nodiscard]] Status take_message(Bytes message);
    [[nodiscard]] Status take_marker(Bytes message);
    [[nodiscard]] Status take_of_module(Bytes message);
    [[nodiscard]] Status take_session(Bytes message);
    /// Adds one of the container's own messages to the service's part.
    [[nodiscard]] Status keep(Bytes message);
    [[nodiscard]] Status keep_frame(Bytes frame);

    const AeronSnapshot snapshot_;
    Part part_ = Part::kModule;
    Marked marked_ = Marked::kBefore;
    std::optional<std::vector<std::byte>> begun_;  // a message that lacks its last fragment
    Facts facts_;
    std::int64_t last_message_ = INT64_MIN;
    SnapshotFrames frames_;
    OwedEntries owed_;
    std::size_t blocks_stored_ = 0;
};

}  // namespace fulmar::bridge
