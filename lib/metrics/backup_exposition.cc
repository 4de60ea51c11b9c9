#include "metrics/backup_exposition.h"

#include "base/units.h"
#include "metrics/exposition.h"

namespace fulmar::metrics {
namespace {

constexpr Family kBackupUp{"fulmar_up", "1 while the backup runs."};
constexpr Family kBackupPosition{"fulmar_backup_position_bytes", "The end of the log in the backup."};
constexpr Family kBackupIndex{"fulmar_backup_index", "The last index in the backup; 0 for a plain cluster."};
constexpr Family kBackupManifests{"fulmar_backup_manifests", "The number of the backup's last manifest."};
constexpr Family kBackupLag{"fulmar_backup_lag_bytes", "Committed log that the backup lacks."};
constexpr Family kBackupDelay{"fulmar_backup_lag_seconds",
    "The age of the oldest committed entry that the backup lacks, or how long no member has answered."};
constexpr Family kBackupSnapshots{"fulmar_backup_snapshots_wanted_bytes", "Snapshots that the backup lacks."};
constexpr Family kBackupGap{"fulmar_backup_last_gap_timestamp_seconds",
    "When the backup recorded its last gap, or 0 if it has none or has pruned all."};
constexpr Family kBackupDiskFree{"fulmar_backup_disk_free_bytes", "Free space on the backup's disk."};
constexpr Family kBackupDiskFull{"fulmar_backup_disk_full", "1 while the backup waits for room on its disk."};
constexpr Family kBackupTrouble{
    "fulmar_backup_trouble", "1 while the backup cannot do all its work. Its output and /readyz say why."};

}  // namespace

std::string backup_exposition(const BackupFigures& figures) {
    Exposition exposition;
    const std::string label = Exposition::label("backup", figures.name);
    const auto add = [&](const Family& family, auto value) {
        exposition.add(family, static_cast<double>(value), label);
    };
    exposition.add(kBackupUp, 1);
    add(kBackupPosition, figures.position);
    add(kBackupIndex, figures.index);
    add(kBackupManifests, figures.manifests);
    add(kBackupLag, figures.lag_length);
    add(kBackupDelay, base::in_seconds(figures.lag));
    add(kBackupSnapshots, figures.snapshots_length);
    add(kBackupGap, figures.last_gap_ns / seconds(1).ns);
    if (figures.disk_free) {
        add(kBackupDiskFree, *figures.disk_free);
    }
    add(kBackupDiskFull, figures.is_disk_full);
    add(kBackupTrouble, figures.has_trouble);
    return exposition.text();
}

}  // namespace fulmar::metrics
