/// Makes the rows of `fulmar top` for the replicas and gateways that use a driver. Rates come from the
/// previous reading of their counters.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "metrics/look.h"
#include "metrics/severity.h"
#include "metrics/stream_watch.h"

namespace fulmar::metrics {

struct ApplicationRow {
    std::string name;        ///< a gateway's name, or `APPLICATION/REPLICA`
    std::int64_t index = 0;  ///< the last index of the order that it has handled
    double messages_per_s = 0;
    Duration lag{};                     ///< the time since it was at the end of the order
    Duration service_time{};            ///< the time that it takes for one message
    std::int64_t waiting = 0;           ///< its own messages that it has not seen in the order yet
    std::int64_t failed_snapshots = 0;  ///< since the last one that it stored
    Severity severity = Severity::kNone;
    std::string matter;
    health::Troubles troubles{};
    static constexpr health::About kAbout = health::About::kProcess;
};

class ApplicationWatch {
  public:
    /// The most severe rows come first.
    [[nodiscard]] std::vector<ApplicationRow> rows(const Look& look);

  private:
    Instant looked_;
    std::map<std::pair<std::string, std::int64_t>, ApplicationRow> rows_;  // by name, and the counters' owner
};

/// Marks the processes that have stopped reading the order. One that hangs in a handler renews none of its
/// own counters, so only the driver's view of its stream shows it.
void mark_stopped_readers(
    std::vector<ApplicationRow>& rows, const std::vector<StreamRow>& streams, const Look& look);

}  // namespace fulmar::metrics
