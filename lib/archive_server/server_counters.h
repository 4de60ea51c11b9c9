/// The counters of an archive as a whole: how many sessions there are, how long its cycles, writes and reads
/// take. Types, keys and labels are Aeron's, so that its tools show them.
/// threads: made and polled by the conductor until is_ready; then each agent sets its own.
/// source: Aeron 1.53, archive counters.
#pragma once

#include <cstdint>

#include "archive/io_totals.h"
#include "archive_server/counters.h"
#include "archive_server/options.h"
#include "fulmar/time.h"

namespace fulmar::archive {

/// How long an agent needs from one round to the next.
struct CycleCounters {
    PendingCounter max;
    PendingCounter exceeded;  ///< rounds that took longer than the threshold

    void on_cycle(Instant now, Duration threshold);

  private:
    Instant last_;
    std::int64_t max_ns_ = 0;
    std::int64_t exceeded_count_ = 0;
};

struct IoCounters {
    PendingCounter max_time;
    PendingCounter total_bytes;
    PendingCounter total_time;

    void set(const IoTotals& totals) const;
};

struct ServerCounters {
    ServerCounters(Client& client, const ServerOptions& options, std::int64_t archive_id);

    /// Whether all are there, or never will be: an archive works without them.
    [[nodiscard]] bool poll();

    PendingCounter errors;
    PendingCounter control_sessions;
    PendingCounter recording_sessions;
    PendingCounter replay_sessions;
    PendingCounter free_space;
    PendingCounter damaged_recordings;
    PendingCounter unlisted_recordings;
    CycleCounters conductor;
    CycleCounters recorder;  ///< there where it has a thread of its own
    CycleCounters replayer;  ///< the same
    IoCounters writes;
    IoCounters reads;
};

}  // namespace fulmar::archive
