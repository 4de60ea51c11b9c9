/// Finds all claims on the log: the applications, replicas and backups for which the members keep it.
/// threads: the member's thread.
/// units: bytes, ns since 1970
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
    /// The members stop honouring the claim when the log after its position is longer than this.
    std::int64_t limit = 0;
    /// The position of a required application's last snapshot. The log from here on is never released.
    std::optional<std::int64_t> firm{};
    /// The position from which alarms measure the claim. For a running application it is the newest snapshot,
    /// because the older one reaches half of the limit in normal operation.
    std::int64_t watched = 0;
    /// If true, the claim raises no alarm, because the application does not depend on it, or has only just
    /// joined.
    bool is_quiet = false;
};

/// Records when the replicas that keep snapshots only in their folders were last connected. The log has no
/// such record, so each member tracks it from its own start on.
class OldReplicas {
  public:
    void observe(const OrderState& order);
    /// Returns when the replica was last connected, or 0 if it never was.
    [[nodiscard]] std::int64_t seen_ns(SourceId source, std::string_view replica) const;

  private:
    std::map<SourceId, std::map<std::string, std::int64_t, std::less<>>> seen_;
};

/// Returns all claims, those that hold the most log first. Lost claims come last.
[[nodiscard]] std::vector<Claim> find_claims(const RetentionInputs& inputs, const OldReplicas& old_replicas);

}  // namespace fulmar::sequencer
