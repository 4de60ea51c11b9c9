/// Applies back pressure to writers. It decides whether the leader takes a batch now, makes it wait in its
/// writer's stream, or refuses it. A waiting batch delays no other writer. There are four rules:
///
/// 1. Gateways wait while a required application is far behind, starting, away, or in a hand-over. Only its
///    fastest replica counts. Once the application has been away for `away_max`, the gateways are refused.
/// 2. An application is held if more of its replicas have diverged than agree with the order. Its outputs
///    then wait, and it counts as away, until an operator decides.
/// 3. Gateways wait, and take turns, while an application's queue is full (application_queues.h). They also
///    wait at an operator's limit (gateway_limits.h).
/// 4. Gateways wait while the log is full because a required application still needs it, and are refused
///    after `away_max`. On nearly full disks they only wait, because a refusal needs room in the log too.
///
/// For a gateway that writes to only one application, rules 1 and 3 consider only that application, whether
/// it is required or not. If that application is halted, it counts as away.
///
/// Rules 1 and 4 are evaluated once a millisecond, and the check of each batch uses the stored result.
/// threads: the member's thread. Nothing is allocated per batch.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "fulmar/application.h"
#include "fulmar/time.h"
#include "raft/types.h"
#include "sequencer/leader/application_queues.h"
#include "sequencer/leader/gateway_limits.h"
#include "sequencer/leader/options.h"
#include "sequencer/leader/replica_reports.h"
#include "sequencer/leader/status/counters.h"
#include "sequencer/leader/version_gate.h"
#include "sequencer/order/order_state.h"
#include "sequencer/retention/log_pressure.h"

namespace fulmar::sequencer {

class AdmissionControl {
  public:
    /// From the mildest to the strictest.
    enum class Verdict : std::uint8_t {
        kTake,
        kHold,    ///< The batch waits for an application.
        kRefuse,  ///< An application has been away for too long.
    };

    /// All three outlive it.
    AdmissionControl(const LeaderOptions& options, const OrderState& applied, const ReplicaReports& reports)
        : options_(options), applied_(applied), reports_(reports) {}

    [[nodiscard]] VersionGate& versions() { return versions_; }
    [[nodiscard]] ApplicationQueues& queues() { return queues_; }
    /// Whether gateways depend on this source.
    [[nodiscard]] bool is_required(const SourceState& source) const {
        return source.answers() && !versions_.rules_of(source).is_optional();
    }

    // ---- questions about a batch

    struct Allowance {
        std::uint16_t count = 0;   ///< So many of the batch's new messages may be appended now.
        bool is_shut_out = false;  ///< All of them are refused.
        bool is_newly_held = false;
    };
    /// Rule 3, for a gateway's batch that the other rules let pass. to: the recipient of its first message.
    [[nodiscard]] Allowance allowance(
        const SourceState& gateway, SourceId to, std::uint16_t count, Instant now);
    /// The last allowance was appended, up to `index`.
    void on_taken(SourceId gateway, SourceId to, std::uint16_t count, std::uint64_t index, Instant now);
    /// Sets the fields that a Progress lacks. is_left: a message of the writer has just been left in its
    /// stream.
    void describe(
        sbe::Encoder<ProgressAndQueue>& progress, const SourceState& writer, bool is_left, Instant now) const;
    /// Rules 1, 2 and 4.
    [[nodiscard]] Verdict judge(const SourceState& source, SourceId to) {
        if (source.kind == SourceKind::kGateway) {
            if (to != kEverybody) {
                set_recipient(source, to);
            }
            return verdict_for(to);
        }
        return holds(source) ? Verdict::kHold : Verdict::kTake;
    }

    /// Why a batch with the verdict kRefuse is refused.
    [[nodiscard]] RefusalReason refusal_reason() const {
        return by_pressure_ == Verdict::kRefuse ? RefusalReason::kLogFull : RefusalReason::kAway;
    }
    /// The application that causes RefusalReason::kAway, and the one that causes kLogFull.
    [[nodiscard]] const SourceState& awaited_by(SourceId to) const {
        return *(has_gate(to) ? applied_.find(to) : applied_.find(awaited_));
    }
    [[nodiscard]] std::string_view filled_by() const { return filled_by_; }

    // ---- what the leader observes

    /// This gateway writes to one application. That is only shown.
    void set_recipient(const SourceState& gateway, SourceId to);
    /// They have the limits.
    void set_claims(const Claims& claims) { claims_ = &claims; }
    /// This member has become the leader. Every application gets the full `away_max` to show up.
    void on_elected(Instant now);
    /// A replica of this application has connected, and gets time to catch up.
    void on_opened(SourceId application, Instant now) {
        if (stops_.empty() || !stops_.contains(applied_.find(application)->name)) {
            last_present(application) = now;
        }
    }
    /// The application counts as away for this reason (FaultVerdict::stop), although replicas may be
    /// connected.
    void set_stop(const std::string& application, const std::string& why) {
        why.empty() ? void(stops_.erase(application)) : void(stops_[application] = why);
    }
    void clear_stops() { stops_.clear(); }
    [[nodiscard]] std::string_view stop_of(const std::string& application) const {
        const auto found = stops_.find(application);
        return found == stops_.end() ? std::string_view() : found->second;
    }
    /// An application's batch or report shows that it has handled the order up to `index`. Its
    /// queue learns that once for many batches.
    void on_handled(SourceId application, std::uint64_t index, Instant now) {
        if (application != handled_.application) {
            pass_on_handled();
        }
        handled_ = {application, std::max(handled_.index, index), now};
    }
    /// filled_by: the application that causes LogPressure::kFull.
    void set_pressure(LogPressure pressure, const std::string& filled_by, Instant now) {
        if (pressure != pressure_ || (pressure == LogPressure::kFull && filled_by != filled_by_))
            [[unlikely]] {
            change_pressure(pressure, filled_by, now);
        }
    }
    /// Only while this member leads.
    void poll(Instant now) {
        if (now >= verdict_due_) {
            update_verdict(now);
        }
        pass_on_handled();
        queues_.poll(now);
    }
    /// Whether the gateway has lately waited for its turn or its limit.
    [[nodiscard]] bool is_held(SourceId gateway, Instant now) const {
        return gateway < held_.size() && now < held_[gateway].until;
    }
    /// Returns when a batch that waits may get another answer.
    [[nodiscard]] Instant next_due() const { return verdict_due_; }

    // ---- for status, counters and warnings

    [[nodiscard]] const ApplicationQueues& queues() const { return queues_; }
    /// Adds those of rule 3.
    void add_troubles(health::Troubles& troubles, Instant now) const;
    /// The result of rules 1 and 4, for the gateways that write to everybody.
    [[nodiscard]] Verdict verdict() const { return verdict_; }
    [[nodiscard]] Verdict verdict_for(SourceId to) const {
        return has_gate(to) ? gates_[to].verdict : verdict_;
    }
    /// The verdict for the gateway's application, or a stricter one if its limit has lately held or refused
    /// it.
    [[nodiscard]] Verdict verdict_of(const SourceState& gateway) const;
    /// The application that an open gateway writes to, or kEverybody.
    [[nodiscard]] SourceId recipient_of(const SourceState& gateway) const;
    /// Whether gateways write to this application alone. One that has closed counts too, because the next
    /// request will come the same way, unless the application is optional or halted.
    [[nodiscard]] bool is_addressed(const SourceState& application) const;
    /// It is kNone unless the verdict comes from rule 4.
    [[nodiscard]] LogPressure cause() const { return cause_; }
    /// When the verdict was last kTake.
    [[nodiscard]] Instant taken_at() const { return taken_at_; }
    /// The application that the gateways wait for. It is empty while the verdict is kTake, and at the
    /// disks' reserve.
    [[nodiscard]] const std::string& awaited() const { return awaited_; }
    /// Whether rule 2 holds this application.
    [[nodiscard]] bool holds(const SourceState& application) const {
        const Dispute::Verdict dispute = application.dispute.verdict();
        return dispute == Dispute::Verdict::kOutnumbered ||
               (dispute == Dispute::Verdict::kEven && options_.on_divergence == OnDivergence::kHold);
    }
    [[nodiscard]] ApplicationState state_of(
        const SourceState& application, const ReplicaReports& reports) const;

  private:
    /// The rules' results for the gateways of one application.
    struct Gate {
        bool is_application = false;
        bool was_addressed = false;  ///< since the election
        Verdict verdict = Verdict::kTake;
        bool is_behind = false;
        std::uint64_t handled = 0;  ///< by its fastest replica, while it is behind
        Instant handled_at;
    };
    struct Address {
        std::uint32_t epoch = 0;
        SourceId to = kEverybody;
    };
    struct Held {
        Hold cause = Hold::kNone;
        Instant until;
        Instant shut_out_until;
    };
    struct Handled {
        SourceId application = kEverybody;
        std::uint64_t index = 0;
        Instant at;
    };

    [[nodiscard]] bool has_gate(SourceId to) const {
        return to != kEverybody && to < gates_.size() && gates_[to].is_application;
    }
    void pass_on_handled() {
        if (handled_.index != 0) {
            queues_.on_handled(handled_.application, std::exchange(handled_.index, 0), handled_.at);
        }
    }
    void update_gate(const SourceState& application, Verdict own, Instant now);
    void change_pressure(LogPressure pressure, const std::string& filled_by, Instant now);
    void update_verdict(Instant now);
    /// The verdict that this one application calls for.
    [[nodiscard]] Verdict evaluate(const SourceState& application, Instant now);
    [[nodiscard]] Instant& last_present(SourceId application);

    const LeaderOptions& options_;
    const OrderState& applied_;
    const ReplicaReports& reports_;
    VersionGate versions_;

    // Rule 1
    Verdict verdict_ = Verdict::kTake;
    std::string awaited_;
    Instant verdict_due_;
    Instant elected_at_;
    std::map<std::string, std::string> stops_;
    Instant taken_at_;
    std::vector<Instant> last_present_;  ///< by source: when it was last neither away nor held

    std::vector<Gate> gates_;         ///< by source
    std::vector<Address> addresses_;  ///< by source

    // Rule 4
    Verdict by_pressure_ = Verdict::kTake;
    LogPressure pressure_ = LogPressure::kNone;
    LogPressure cause_ = LogPressure::kNone;
    std::string filled_by_;
    Instant pressure_since_;

    // Rule 3
    ApplicationQueues queues_{applied_};
    Handled handled_;
    GatewayLimits limits_{applied_};
    const Claims* claims_ = nullptr;
    std::vector<Held> held_;  ///< by source
};

}  // namespace fulmar::sequencer
