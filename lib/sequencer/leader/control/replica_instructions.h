/// Carries out the operators' commands that replicas must act on: promote a standby, take snapshots, or
/// release a held application. The leader appends an Instruction, which the replicas read from the log. It
/// answers the operator when the log shows the result.
///
/// Replicas take their snapshots one after another, because a replica handles no messages during its
/// snapshot. If one replica fails to take a snapshot, the command fails, but the others are still asked. A
/// replica that uploads its snapshots to the members gets an ask instead of an Instruction
/// (retention/snapshot_asks.h).
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster_member/client_sessions.h"
#include "cluster_member/log_appender.h"
#include "fulmar/result.h"
#include "fulmar/time.h"
#include "sequencer/leader/admission_control.h"
#include "sequencer/leader/control/acceptances.h"
#include "sequencer/leader/control/given_command.h"
#include "sequencer/order/kept_snapshot.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

class Retention;
class SwitchHandler;
struct RegisteredReplica;
struct ClaimedApplication;

class ReplicaInstructions {
  public:
    struct Step {
        ControlVerb verb = ControlVerb::kPromote;
        std::string application;
        std::string replica;  ///< Empty means every standby.
        /// These two name a registered replica. `registered` is 0 for any other.
        ApplicationId registered = 0;
        std::uint64_t instance = 0;
        Hindrance ends = Hindrance::kNone;  ///< Such a `continue` needs no Instruction.
    };
    /// Appends an instruction. Returns false if the log cannot take it now.
    using Append = std::function<bool(const Step&)>;

    ReplicaInstructions(cluster::ClientSessions& sessions, cluster::LogAppender& log,
        const OrderState& applied, const AdmissionControl& admission)
        : sessions_(sessions), log_(log), applied_(applied), admission_(admission) {}

    /// These three outlive this object's use.
    void set_acceptances(Acceptances& acceptances) { acceptances_ = &acceptances; }
    void set_retention(Retention& retention) { retention_ = &retention; }
    void set_switches(SwitchHandler& switches) { switches_ = &switches; }

    /// A command that cannot be carried out is answered at once, and any other by a later poll. It is dropped
    /// when `session` ends. An operator who uses a member's directory has no session.
    void take(const GivenCommand& given, std::optional<cluster::SessionId> session, Instant now);
    void on_failed_snapshot(const sbe::Decoder<SnapshotFailed>& failed);
    [[nodiscard]] bool has_pending() const { return !pending_.empty(); }
    void poll(Instant now, const Append& append);
    /// This member does not lead any more. The operator asks the next leader.
    void clear() { pending_.clear(); }

  private:
    static constexpr std::size_t kPendingMax = 64;

    struct Command {
        GivenCommand request;
        std::optional<cluster::SessionId> session;
        cluster::CommandRecord record;
        Instant given;
        Instant deadline;
        std::vector<Step> steps;             ///< in reverse order: the last one is the current step
        std::optional<std::int64_t> logged;  ///< the log's end before the current step was appended
        Instant logged_at;                   ///< when it was appended
        std::vector<std::uint64_t> writers;  ///< the open ids of the replicas that wrote before the command
        std::optional<std::uint64_t> last_ask;  ///< the retention's last ask before the current step
        bool is_planned = true;  ///< If not, `steps` holds only what the operator has asked for.
        std::string failures;    ///< a clause for each replica that has taken no snapshot
        std::string successes;   ///< a clause for each replica that has stored one
        Instant wait_until;      ///< `continue` waits so long for writers that have not registered.
        std::optional<std::uint64_t> accepted_after;  ///< the applied index when `continue` decided
        std::string explanation;                      ///< how the application goes on after `continue`

        /// Ends the current step. `failure` is empty if it has succeeded.
        void end_step(std::string_view failure);
    };

    /// Returns the command's steps in reverse order, or why it cannot be carried out.
    [[nodiscard]] Result<std::vector<Step>> plan(const Step& wanted) const;
    /// Adds the steps for an application's registered replicas.
    void plan_registered(
        const Step& wanted, const ClaimedApplication& application, std::vector<Step>& steps) const;
    /// Adds the steps for the replicas that keep snapshots only in their folders.
    void plan_folders(const Step& wanted, const SourceState& source, std::vector<Step>& steps) const;
    [[nodiscard]] Result<std::vector<Step>> plan_snapshots(const Step& wanted) const;
    [[nodiscard]] const RegisteredReplica* find_registered(
        std::string_view application, std::string_view replica) const;
    /// Lets parked replicas try again if this is `continue`. Returns whether that completes the command.
    [[nodiscard]] bool continues_parked(const GivenCommand& given);
    /// Whether `continue` has something to decide.
    [[nodiscard]] bool is_undecided(const SourceState& application) const;
    /// Prepares the Instruction of `continue`, or ends its step. Returns false if it must try again.
    [[nodiscard]] bool accept(Command& command, Instant now) const;
    /// Returns true when all steps are done.
    [[nodiscard]] bool advance(Command& command, Instant now, const Append& append) const;
    [[nodiscard]] bool is_done(const Command& command) const;
    /// Says why the current step will bring no snapshot. It is empty while one may come.
    [[nodiscard]] std::string_view why_no_snapshot(const Command& command, Instant now) const;
    [[nodiscard]] std::string explain_delay(const Step& wanted) const;

    cluster::ClientSessions& sessions_;
    cluster::LogAppender& log_;
    const OrderState& applied_;
    const AdmissionControl& admission_;
    Retention* retention_ = nullptr;
    Acceptances* acceptances_ = nullptr;
    SwitchHandler* switches_ = nullptr;
    std::vector<Command> pending_;
};

}  // namespace fulmar::sequencer
