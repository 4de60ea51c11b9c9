/// Keeps the counters of counters.h up to date. On the leader it also warns of the problems that they show.
/// threads: the member's thread.
/// errors: a counter that the driver refuses is left out.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "client/pending_counter.h"
#include "cluster_member/options.h"
#include "sequencer/leader/control/switch_handler.h"
#include "sequencer/leader/status/application_health.h"
#include "sequencer/leader/status/canary_roster.h"
#include "sequencer/leader/status/latency_sampler.h"
#include "sequencer/leader/status/service_warnings.h"
#include "sequencer/order/claims.h"
#include "sequencer/places/gap_counts.h"

namespace fulmar::sequencer {

/// Shortens and cleans a name. A writer chooses it, and labels are printed on terminals.
[[nodiscard]] std::string name_in_counter(std::string_view name);

class Monitor {
  public:
    /// The facts that neither the order nor the Leader has.
    struct Facts {
        bool leads = false;
        bool is_suspended = false;
        LogExtent log;
        const Claims* claims = nullptr;  ///< It says which names are retired.
        std::span<const CanaryRoster::Entry> canaries{};
        const SwitchHandler* switches = nullptr;  ///< It is null below Level::kFast.
        std::size_t inbox_gateways = 0;
        std::uint64_t backlogs_dropped = 0;
        GapCounts gaps{};
    };

    /// All four outlive it.
    Monitor(const cluster::MemberOptions& options, Client& client, const OrderState& applied,
        const Leader& leader)
        : options_(options),
          client_(client),
          applied_(applied),
          leader_(leader),
          warnings_(options, applied, leader) {}

    /// An update is due at each interval, and at once after a change of leadership. It stays due until its
    /// last step.
    [[nodiscard]] bool is_due(Instant now, bool leads) const {
        return now >= update_due_ || leads != leads_ || pass_.step != Step::kTotals;
    }
    /// Takes all steps that are left of an update.
    void update(Instant now, const Facts& facts);
    /// A leader's step takes a few thousand instructions. A follower's visits all sources.
    void take_step(Instant now, const Facts& facts);
    /// Returns the troubles that the last update has found.
    [[nodiscard]] const health::Troubles& troubles() const { return troubles_; }

  private:
    static constexpr Duration kUpdateInterval = milliseconds(50);
    /// The counters about one source, or about the whole sequencer, by their type ids.
    struct Subject {
        std::string name;
        std::map<std::int32_t, client::PendingCounter> counters;
        std::string fault;  ///< the one in its counter's label
        ReplicaPeak peak;
    };

    enum class Step : std::uint8_t { kTotals, kLatencies, kSources };
    /// How far an update has come, and what it has found.
    struct Pass {
        Step step = Step::kTotals;
        SourceId sampled = 0;  ///< the last application whose latency was looked at
        std::size_t latencies = 0;
        std::size_t sources = 0;
        std::size_t applications = 0;
        std::size_t gateways = 0;
        std::int64_t gone = 0;
        std::int64_t not_shown = 0;
        health::Troubles troubles{};
    };

    void update_totals(Instant now, const Facts& facts);
    void update_inputs(Instant now, const Facts& facts);
    void update_inboxes(const Facts& facts);
    void update_retention(const RetentionView& view);
    void update_canaries(std::span<const CanaryRoster::Entry> canaries);
    /// Updates the next few sources. Returns true after the last.
    [[nodiscard]] bool update_sources(Instant now, const LogExtent& log);
    /// A member that does not lead has none of these counters.
    [[nodiscard]] bool begin_latencies(Instant now);
    /// Returns false if no application is left.
    [[nodiscard]] bool update_next_latency(Instant now);
    void set_latency(Subject& subject, const LatencySampler::Summary& summary);
    /// Sets the values that only a leader knows to -1, and shows the problems that the log reveals.
    void update_as_follower();
    /// Removes the counters of a retired source. Returns whether it is one.
    [[nodiscard]] bool forget_if_retired(const SourceState& source);
    [[nodiscard]] Subject& subject_of(const SourceState& source);
    void set_state(Subject& subject, std::int64_t state, std::int64_t is_awaited);
    void set_totals(std::int64_t gateways_open, std::int64_t gateways_gone, std::int64_t not_shown);
    void update_application(
        Instant now, Subject& subject, const SourceState& application, const LogExtent& log);
    void update_faults(Subject& subject, const FaultSummary& summary);
    /// Asks the driver for the counter when it is set for the first time.
    void set(Subject& subject, std::int32_t type_id, std::string_view label, std::int64_t value);

    const cluster::MemberOptions& options_;
    Client& client_;
    const OrderState& applied_;
    const Leader& leader_;
    ServiceWarnings warnings_;
    const Claims* claims_ = nullptr;
    const SwitchHandler* switches_ = nullptr;
    Pass pass_;
    health::Troubles troubles_;
    Subject totals_;
    std::map<SourceId, Subject> sources_;
    std::map<std::string, Subject> holders_;
    std::map<std::string, Subject> backups_;
    std::map<std::string, Subject> rehearsed_;
    std::map<SourceId, Subject> latencies_;
    Instant update_due_;
    Instant latencies_due_;
    Instant running_at_;  ///< when the cluster was last seen not suspended
    bool leads_ = false;
};

}  // namespace fulmar::sequencer
