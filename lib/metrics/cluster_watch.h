/// Makes the row of `fulmar top` for a cluster as a whole, from one member's counters: whether it serves, and
/// how many more failures it can bear. Only the leader knows whether a sequencer takes inputs.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metrics/look.h"
#include "metrics/severity.h"

namespace fulmar::metrics {

/// An optional is empty if this member does not know the value, or if the cluster is not a sequencer.
struct ClusterRow {
    std::int32_t cluster = 0;
    std::optional<std::int64_t> leader{};
    bool is_leaders_view = false;
    std::optional<std::int64_t> failures_bearable{};
    std::string_view inputs{};  ///< `taken`, `held`, `refused`, `suspended`, or empty
    std::optional<std::int64_t> index{};
    double messages_per_s = 0;
    std::optional<std::int64_t> refused{};   ///< messages, since the member started
    std::optional<std::int64_t> gateways{};  ///< that are open
    Severity severity = Severity::kNone;
    std::string matter{};
    health::Troubles troubles{};
    static constexpr health::About kAbout = health::About::kCluster;
};

class ClusterWatch {
  public:
    /// A member whose process is silent has no row here.
    [[nodiscard]] std::vector<ClusterRow> rows(const Look& look);

  private:
    Instant looked_;
    std::map<std::int64_t, ClusterRow> rows_;  // by the counters' owner
};

}  // namespace fulmar::metrics
