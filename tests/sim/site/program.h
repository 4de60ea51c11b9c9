/// What the site's programs read when they start, and what keeps them from starting.
/// threads: one.  errors: kGeneric, why the program ends.
#pragma once

#include <map>
#include <string>

#include "tests/sim/site/disk.h"

namespace fulmar::site::model {

[[nodiscard]] inline Places places() {
    return {"prod"};
}

inline constexpr const char* kUnitFiles = "/etc/systemd/system";
inline constexpr const char* kPackageUnits = "/usr/lib/systemd/system/";
inline constexpr const char* kLogDir = "/var/lib/fulmar/fulmar-node-prod/log";
inline constexpr const char* kBackupDir = "/var/lib/fulmar/fulmar-backup-prod/current";
/// A log has these two files, and a backup has one with its history.
inline constexpr const char* kLogFile = "/log";
inline constexpr const char* kSegmentFile = "/segment";
inline constexpr const char* kHistoryFile = "/history";

/// A build or a setting with this word fails its trial, and does not start.
inline constexpr const char* kBroken = "broken";
/// A build with this word starts, and never gets live.
inline constexpr const char* kNeverLive = "never-live";

/// It is computed without the installer's fingerprints, which it is there to judge.
struct Reading {
    /// By path, the content that counts.
    using Contents = std::map<std::string, std::string>;

    Settings settings{};
    std::string user{};
    std::string fingerprint{};  ///< from its environment
    bool gets_live = true;
    Contents at_start{};
    Contents at_reload{};
};

/// `units` is the disk as systemd has last read it.
[[nodiscard]] Result<Reading> read_as(const std::string& unit, Disk& disk, Disk& units);

}  // namespace fulmar::site::model
