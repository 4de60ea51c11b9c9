/// Keeps the counters of sequencer_counters.h up to date, and has the leader warn of what they show.
/// threads: the member's.  errors: a counter that the driver refuses is left out.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "client/pending_counter.h"
#include "cluster_member/options.h"
#include "sequencer/leader/application_health.h"
#include "sequencer/leader/service_warnings.h"

namespace fulmar::sequencer {

class Monitor {
  public:
    /// What the member knows besides its order and its desk.
    struct Facts {
        bool leads = false;
        bool is_suspended = false;
        LogExtent log;
    };

    /// All four outlive it.
    Monitor(
        const cluster::MemberOptions& options, Client& client, const OrderState& applied, const Leader& desk)
        : options_(options),
          client_(client),
          applied_(applied),
          desk_(desk),
          notices_(options, applied, desk) {}

    /// A change of the leadership is due at once.
    [[nodiscard]] bool is_due(Instant now, bool leads) const { return now >= renew_at_ || leads != leads_; }
    void renew(Instant now, const Facts& facts);

  private:
    static constexpr Duration kRenewInterval = milliseconds(50);
    /// The counters about one source, or about the whole sequencer, by their type ids.
    struct Subject {
        std::string name;
        std::map<std::int32_t, client::PendingCounter> counters;
    };

    void renew_inputs(Instant now, const Facts& facts);
    void renew_sources(const LogExtent& log);
    /// Replaces what only a leader knows by -1, and shows the troubles that the log tells of.
    void renew_as_follower();
    [[nodiscard]] Subject& subject_of(const SourceState& source);
    void set_state(Subject& subject, std::int64_t state, std::int64_t is_awaited);
    void set_totals(std::int64_t gateways_open, std::int64_t gateways_gone, std::int64_t not_shown);
    void renew_application(Subject& subject, const SourceState& application, const LogExtent& log);
    /// Asks the driver for the counter when it is set for the first time.
    void set(Subject& subject, std::int32_t type_id, std::string_view label, std::int64_t value);

    const cluster::MemberOptions& options_;
    Client& client_;
    const OrderState& applied_;
    const Leader& desk_;
    ServiceWarnings notices_;
    Subject whole_;
    std::map<SourceId, Subject> sources_;
    Instant renew_at_;
    Instant running_at_;  ///< when it was last seen not suspended
    bool leads_ = false;
};

}  // namespace fulmar::sequencer
