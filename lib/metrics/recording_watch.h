/// Makes the rows of `fulmar top` for the active recordings of the archives on a driver. Rates and delays
/// come from earlier readings of their counters.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "metrics/look.h"
#include "metrics/severity.h"
#include "metrics/trail.h"

namespace fulmar::metrics {

struct RecordingRow {
    std::int64_t archive = -1;
    std::int64_t recording = 0;
    std::string channel;
    std::int32_t stream = 0;
    std::int32_t session = 0;
    std::int64_t position = 0;  ///< The archive has acknowledged the recording up to here.
    double bytes_per_s = 0;
    std::int64_t backlog = 0;  ///< Data that is written, but not acknowledged yet.  units: bytes
    Duration delay{};          ///< The oldest of that data has waited for at least this long.
    Severity severity = Severity::kNone;
    std::string matter;
    health::Troubles troubles{};
    static constexpr health::About kAbout = health::About::kProcess;
};

class RecordingWatch {
  public:
    /// The most severe rows come first.
    [[nodiscard]] std::vector<RecordingRow> rows(const Look& look);

  private:
    using Key = std::pair<std::int64_t, std::int64_t>;  // the counters' owner, and the recording
    struct Past {
        std::int64_t position = 0;
        Trail trail{};
    };

    Instant looked_;
    std::map<Key, Past> past_;
};

}  // namespace fulmar::metrics
