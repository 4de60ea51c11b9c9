/// Reads the list of terms and snapshots that a member of Aeron Cluster keeps.
/// threads: pure functions.  source: Aeron 1.53, RecordingLog.
#pragma once

#include <cstdint>

#include "cluster_bridge/messages.h"
#include "fulmar/result.h"

namespace fulmar::bridge {

inline constexpr const char* kRecordingLogName = "recording.log";
/// It ends the errors that a new shutdown cures.
inline constexpr const char* kShutDownAgain =
    "end the whole cluster with ClusterTool's shutdown, and import its last leader's directories";

struct AeronSnapshot {
    std::int64_t position = 0;
    std::int64_t term = 0;
    std::int64_t time = 0;  ///< in the cluster's unit
    // The ids of the recordings.
    std::int64_t of_module = -1;
    std::int64_t of_service = -1;
    std::int64_t of_log = -1;
    std::int64_t log_end = -1;  ///< where the shutdown has ended the log
};

/// Returns the last valid snapshot.
/// errors: there is none, the cluster has several services, or no shutdown has ended the member's last term.
[[nodiscard]] Result<AeronSnapshot> find_snapshot(Bytes recording_log);

}  // namespace fulmar::bridge
