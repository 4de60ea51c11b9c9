/// Reads the list of terms and snapshots that a member of Aeron Cluster keeps.
/// threads: pure functions.  source: Aeron 1.53, RecordingLog.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster_bridge/messages.h"
#include "fulmar/result.h"

namespace fulmar::bridge {

inline constexpr const char* kRecordingLogName = "recording.log";
/// It ends the errors that a new shutdown cures.
inline constexpr const char* kShutDownAgain =
    "end the whole cluster with ClusterTool's shutdown, and import its last leader's directories";
/// It ends the errors about damage.
inline constexpr const char* kImportAnother =
    "import another member's directories (a follower's need --any-role)";

struct AeronSnapshot {
    std::int64_t position = 0;
    std::int64_t term = 0;
    std::int64_t term_begin = 0;
    std::int64_t time = 0;  ///< in the cluster's unit
    // The ids of the recordings.
    std::int64_t of_module = -1;
    std::int64_t of_service = -1;
    std::int64_t of_log = -1;
    std::int64_t last_term = 0;
    std::int64_t log_end = -1;  ///< where the shutdown has ended the log
};

/// Returns the last valid snapshot. A leader may exit before it notes the shutdown. The `witness` of another
/// member then shows where the log has ended.
/// errors: There is no snapshot, or there are several services. The last term has not ended. The witness has
/// ended elsewhere.
[[nodiscard]] Result<AeronSnapshot> find_snapshot(
    Bytes recording_log, const std::optional<AeronSnapshot>& witness = {});

}  // namespace fulmar::bridge
