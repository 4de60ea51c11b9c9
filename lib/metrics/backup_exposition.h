/// The metrics of a running backup, in Prometheus format.
/// threads: pure functions.  units: lengths in bytes, times in ns since 1970.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "fulmar/time.h"

namespace fulmar::metrics {

struct BackupFigures {
    std::string name;
    std::int64_t position = 0;
    std::uint64_t index = 0;
    std::uint64_t manifests = 0;
    std::int64_t lag_length = 0;
    Duration lag;
    std::uint64_t snapshots_length = 0;
    std::int64_t last_gap_ns = 0;
    std::optional<std::uint64_t> disk_free;
    bool is_disk_full = false;
    bool has_trouble = false;
};

[[nodiscard]] std::string backup_exposition(const BackupFigures& figures);

}  // namespace fulmar::metrics
