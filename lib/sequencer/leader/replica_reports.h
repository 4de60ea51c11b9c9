/// The progress that replicas report to the leader: how far each one has handled the order, and when its
/// earliest timer is due. Reports are not in the log, so a new leader begins with none.
/// threads: the member's thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/session_table.h"

namespace fulmar::sequencer {

struct ReplicaReport {
    cluster::SessionId session = -1;  ///< the replica's session with the cluster
    std::uint64_t applied = 0;        ///< the last index that it has handled
    std::int64_t deadline_ns = 0;     ///< when its earliest timer is due, or 0 if it has none
};

class ReplicaReports {
  public:
    void take(const ReplicaReport& report) {
        if (const auto known = std::ranges::find(reports_, report.session, &ReplicaReport::session);
            known != reports_.end()) {
            *known = report;
        } else {
            reports_.push_back(report);
        }
    }
    /// Returns null if the replica has not reported yet, because it is still catching up.
    [[nodiscard]] const ReplicaReport* find(cluster::SessionId session) const {
        const auto known = std::ranges::find(reports_, session, &ReplicaReport::session);
        return known == reports_.end() ? nullptr : &*known;
    }
    /// Whether a timer is due after `from_ns` and no later than `to_ns`.
    [[nodiscard]] bool is_timer_due(std::int64_t from_ns, std::int64_t to_ns) const {
        return std::ranges::any_of(reports_, [&](const ReplicaReport& each) {
            return each.deadline_ns > from_ns && each.deadline_ns <= to_ns;
        });
    }
    [[nodiscard]] std::optional<std::int64_t> next_timer_after(std::int64_t time_ns) const {
        std::optional<std::int64_t> next;
        for (const ReplicaReport& each : reports_) {
            if (each.deadline_ns > time_ns && (!next || each.deadline_ns < *next)) {
                next = each.deadline_ns;
            }
        }
        return next;
    }
    /// Keeps the reports of sessions for which `is_open(session)` holds.
    template <class IsOpen>
    void keep(IsOpen&& is_open) {
        std::erase_if(reports_, [&](const ReplicaReport& each) { return !is_open(each.session); });
    }
    void clear() { reports_.clear(); }

  private:
    std::vector<ReplicaReport> reports_;
};

}  // namespace fulmar::sequencer
