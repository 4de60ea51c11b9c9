/// Detects applications that have unhandled messages and make no progress. Either a handler hangs, or the
/// last replica has died and its session has not timed out yet.
///
/// A stall is only shown to operators. The leader refuses no message because of it, since the replica may
/// just be slow.
/// threads: the member's thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "fulmar/time.h"
#include "sequencer/leader/replica_reports.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class StallWatch {
  public:
    /// A healthy replica reports its progress every 10 ms.
    static constexpr Duration kStallTime = seconds(3);

    void check(Instant now, const OrderState& applied, const ReplicaReports& reports) {
        progress_.resize(applied.sources().size() + 1);
        for (const SourceState& source : applied.applications()) {
            Progress& progress = progress_[source.id];
            const std::uint64_t handled = handled_by(source, reports);
            if (handled != progress.handled || handled == 0 || handled >= applied.index()) {
                progress = {.handled = handled, .since = now};
            }
            progress.is_stalled = now - progress.since >= kStallTime;
        }
    }
    void on_elected() { progress_.clear(); }
    /// The leader leaves a batch of this source in its stream, as during a suspension. Its reports wait in
    /// the same stream, so their absence says nothing.
    void on_batch_waiting(SourceId source) {
        if (source < progress_.size()) {
            progress_[source] = {};
        }
    }

    [[nodiscard]] bool is_stalled(SourceId application) const {
        return application < progress_.size() && progress_[application].is_stalled;
    }

  private:
    struct Progress {
        std::uint64_t handled = 0;
        Instant since{};  ///< when it last advanced, or had nothing to handle
        bool is_stalled = false;
    };

    /// Returns the index that the fastest replica has handled, or 0 if none is live. A diverged replica
    /// answers nothing, so it does not count.
    [[nodiscard]] static std::uint64_t handled_by(
        const SourceState& application, const ReplicaReports& reports) {
        std::uint64_t handled = 0;
        for (const Writer& replica : application.writers) {
            const ReplicaReport* report = reports.find(replica.session);
            if (report != nullptr && application.dispute.find(replica.session) == nullptr) {
                handled = std::max(handled, report->applied);
            }
        }
        return handled;
    }

    std::vector<Progress> progress_;  // by source id, which begins at 1
};

}  // namespace fulmar::sequencer
