/// Notices that the members deny a tenant. Its programs then end, since waiting would not help them.
/// threads: single-threaded.
#pragma once

#include <cstdint>

#include "client/link_state.h"
#include "fulmar/client.h"

namespace fulmar::sequencer {

class DenialWatch {
  public:
    explicit DenialWatch(const Client& client) : counters_(client.counters()) {
        if (client::own_link_role(counters_) == LinkRole::kTenant) {
            id_ = counters_.find(layout::counter_type::kLinkDenials, 0).value_or(kNullCounterId);
            before_ = counters_.value(id_);
        }
    }

    /// A leader still serves the tenant, so a denial was that of another member or cluster.
    void on_heard() { deadline_ = Instant::never(); }
    /// Whether a denial has come since this object was made, and no leader has spoken since.
    [[nodiscard]] bool is_denied(Instant now, bool has_session) {
        if (id_ != kNullCounterId && counters_.value(id_) > before_) {
            before_ = counters_.value(id_);
            deadline_ = earlier(deadline_, has_session ? now + kTickTimeout : now);
        }
        return now >= deadline_;
    }

  private:
    static constexpr Duration kTickTimeout = seconds(2);

    Instant deadline_ = Instant::never();
    CountersReader counters_;
    std::int32_t id_ = kNullCounterId;
    std::int64_t before_ = 0;
};

}  // namespace fulmar::sequencer
