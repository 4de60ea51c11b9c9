/// Makes the rows of `fulmar top` for the archives on a driver, from their counters.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "metrics/look.h"
#include "metrics/severity.h"

namespace fulmar::metrics {

struct ArchiveRow {
    std::int64_t archive = -1;
    std::int64_t clients = 0;
    std::int64_t recordings = 0;  ///< that are active
    std::int64_t replays = 0;
    std::int64_t errors = 0;                ///< since its start
    std::int64_t damaged = 0;               ///< recordings
    std::int64_t unlisted = 0;              ///< recordings that have segments but no entry in the catalog
    std::optional<std::int64_t> disk_free;  ///< units: bytes
    bool is_disk_low = false;               ///< It refuses new recordings.
    bool is_silent = false;                 ///< Its figures are old.
    Severity severity = Severity::kNone;
    std::string matter;
    health::Troubles troubles{};
    static constexpr health::About kAbout = health::About::kProcess;
};

/// A detached recording has such a row too, while it is not recorded.
struct TopicRow {
    std::int64_t archive = -1;
    std::string name;
    std::optional<std::int64_t> bytes;
    std::optional<Duration> span;  ///< from its oldest message to its newest
    std::optional<Duration> age;   ///< of its newest message
    std::int64_t readers = 0;
    std::int64_t gaps = 0;
    Severity severity = Severity::kNone;
    std::string matter;
    health::Troubles troubles{};
    static constexpr health::About kAbout = health::About::kProcess;
};

[[nodiscard]] std::vector<ArchiveRow> archive_rows(const Look& look);
[[nodiscard]] std::vector<TopicRow> topic_rows(const Look& look);

}  // namespace fulmar::metrics
