/// Finds everybody for whom the members keep the log.
/// threads: the member's.  units: bytes, ns since 1970
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sequencer/retention/retention_inputs.h"
#include "sequencer/retention/retention_view.h"

namespace fulmar::sequencer {

struct Claim {
    LogHolder holder;
    /// The claim gives way when the log after its position is longer than this.
    std::int64_t limit = 0;
    /// A required application's last snapshot. The log from here on is never released.
    std::optional<std::int64_t> firm{};
    /// Alarms measure the log from here on. For a running application it is the last snapshot, because the
    /// older one reaches half of the limit in normal operation.
    std::int64_t watched = 0;
    /// It raises no alarm, because the application does not depend on it, or has only just joined.
    bool is_quiet = false;
};

/// When the replicas of older builds were last connected. The log has no such record, so each member
/// remembers it since its start.
class OldReplicas {
  public:
    void observe(const OrderState& order);
    /// An empty `replica` stands for any replica of the source. Returns 0 if it was never seen.
    [[nodiscard]] std::int64_t seen_ns(SourceId source, std::string_view replica) const;

  private:
    std::map<SourceId, std::map<std::string, std::int64_t, std::less<>>> seen_;
};

/// Who holds most comes first, and the lost claims come last.
[[nodiscard]] std::vector<Claim> find_claims(const RetentionInputs& inputs, const OldReplicas& old_replicas);

}  // namespace fulmar::sequencer
