/// Carries out version switches and skips on the leader, by logging changes of the applications' rules
/// (order/rules.h). An operator asks for some changes, and others follow from the replicas' heartbeats, such
/// as the end of a hand-over. It also decides which replicas a halt keeps out.
///
/// It decides nothing until its previous entry has been applied.
/// threads: the member's thread.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cluster_member/layer.h"
#include "sequencer/leader/control/fault_verdict.h"
#include "sequencer/leader/control/hand_over_vote.h"
#include "sequencer/leader/control/operator_types.h"
#include "sequencer/leader/control/switch_checks.h"
#include "sequencer/leader/control/ways_out.h"
#include "sequencer/retention/registered_replicas.h"

namespace fulmar::sequencer {

class Leader;
class Retention;

class SwitchHandler {
  public:
    /// An operator's command, from ControlVerb::kSwitch on.
    struct Command {
        ControlCommand wanted;
        Instant given;
        Instant deadline;
        std::int64_t hand_over = 0;         ///< the entry of the one that it has begun
        std::optional<Instant> switched{};  ///< when it has logged a switch without a hand-over
        bool ends_halt = false;             ///< That switch has yet to end a halt.
        bool has_skipped = false;
        ControlOutcome outcome{};  ///< what the operator is told if the command succeeds
    };

    /// All three outlive it.
    SwitchHandler(const cluster::LayerPorts& member, Leader& leader, Retention& retention)
        : member_(member), leader_(leader), retention_(retention) {}

    void poll(Instant now);
    /// Takes the place of Retention::on_heartbeat(), which hears only of the replicas that do not wait.
    [[nodiscard]] Result<HeartbeatAnswer> on_heartbeat(
        ReplicaHeartbeat heartbeat, std::span<const std::byte> principal);
    /// Call it until it returns a result, which then is committed.
    [[nodiscard]] std::optional<Status> advance(Command& command);

    [[nodiscard]] SwitchFacts facts_of(const ClaimedApplication& application) const;
    /// The index that stops the application because its replicas throw, or 0.
    [[nodiscard]] std::uint64_t stopped_at(const ClaimedApplication& application) const;
    [[nodiscard]] ThrowFacts thrown_by(const ClaimedApplication& application) const;
    /// It is empty unless this member leads.
    [[nodiscard]] FaultVerdict faults_of(const ClaimedApplication& application) const;
    /// Returns the troubles of faults_of(), with the way back in their remedies if there is one.
    [[nodiscard]] health::Troubles troubles_of(const ClaimedApplication& application) const;
    /// Returns the alarm of a writer that has found another state than a hand-over's.
    [[nodiscard]] std::optional<health::Trouble> dissent_in(const ClaimedApplication& application) const;
    /// Lets the application's parked replicas try again. Returns whether it had any.
    bool retry(const std::string& name);
    /// A replica offers this snapshot. Incoming replicas with different states cancel their hand-over.
    /// errors: kResourceTemporarilyUnavailable for an outgoing snapshot, unless it has the majority's state.
    [[nodiscard]] Status on_offered(const KeptSnapshot& snapshot);
    /// A replica seems present for a while after its death, so a command asks whether it was heard since.
    [[nodiscard]] bool is_heard_since(const ReplicaHeartbeat& replica, Instant time) const;

    // ---- switch_halts.cc

    /// Records the builds that run, and then does Leader::halt().
    [[nodiscard]] std::optional<Status> halt(const std::string& name);
    /// Returns what `continue` would end.
    [[nodiscard]] Hindrance hindrance_of(const std::string& name) const;
    /// Call it until it returns true. The end is then committed.
    [[nodiscard]] bool end(Hindrance hindrance, const std::string& name);
    [[nodiscard]] bool is_halted(const SourceState& source) const;
    /// Whether this replica may not open, because its build is halted. Returns nothing until it is heard.
    [[nodiscard]] std::optional<bool> is_halted(const SourceState& source, std::string_view replica) const;

  private:
    static constexpr Duration kWatchInterval = milliseconds(2);
    /// After this time the leader knows which replicas run.
    static constexpr Duration kReplicasTimeout = milliseconds(2'500);

    /// Why a hand-over is cancelled. `text` is empty while it may still succeed.
    struct Cancellation {
        std::string text{};
        bool is_by_new_leader = false;
        std::string for_operator{};  ///< It may have an exception's text, which the log must not get.
    };

    /// What this leader knows of an application beyond the log.
    struct Memory {
        ThrowFacts thrown;
        std::optional<Instant> deadline;             ///< of the hand-over that it has begun last
        Cancellation failure;                        ///< why that one is cancelled
        std::optional<std::uint64_t> incoming_hash;  ///< of the first state that it has brought
        bool has_switched = false;  ///< A live replica has survived the last switch in place.
        std::optional<RegisteredReplica>
            ended{};  ///< the last one that has failed outside an entry of the log
        std::vector<std::pair<std::uint64_t, Fault>>
            retries{};           ///< the instances that are to try a call again
        Instant explained_at{};  ///< when a replica was last live, or has said why it is not
        std::uint64_t withdrawn_at = 0;
        Fault hung{};                        ///< the last call in which a replica has hung
        std::optional<HandOverVote> vote{};  ///< of the hand-over that it has begun last
        /// How far a writer has come since one was live, and when. One that keeps restarting gets no further.
        std::optional<std::uint64_t> recovered_to{};
        Instant recovered_at{};
        std::uint64_t last_build = 0;  ///< of the last writer that was heard, or 0
    };

    /// Returns whether this member leads.
    bool follow_leadership();
    [[nodiscard]] bool is_settled() const;
    /// Whether the application has written at level 1, which logs no versions, and has not registered since.
    [[nodiscard]] bool lacks_first_version(const std::string& name) const;
    [[nodiscard]] std::optional<Status> name_first_version(Command& command);
    void remember(const ClaimedApplication& application, const ReplicaHeartbeat& heartbeat);
    /// A writer has reached the place of a hand-over that has ended without its vote.
    void judge_late_vote(
        const ClaimedApplication& application, const std::string& writer, const StateVote& vote);
    bool retry(const ClaimedApplication& application);
    [[nodiscard]] Result<HeartbeatAnswer> answer(
        ReplicaHeartbeat heartbeat, std::span<const std::byte> principal);
    void remember_fault(const ClaimedApplication& application, const ReplicaHeartbeat& heartbeat);
    [[nodiscard]] bool is_retrying(ApplicationId application, const ReplicaHeartbeat& replica) const;
    /// A replica has no session while it loads its state, and a standby has none before it has caught up.
    [[nodiscard]] std::optional<health::Trouble> away_while_catching_up(
        const ClaimedApplication& application) const;
    void watch_faults(const ClaimedApplication& application);
    void watch(const ClaimedApplication& application);
    void watch_hand_over(const ClaimedApplication& application, RuleChange open);
    [[nodiscard]] std::optional<Status> advance_switch(
        const ClaimedApplication& application, Command& command);
    [[nodiscard]] Result<RuleChange> find_way(const ClaimedApplication& application, const Command& command);
    /// Checks that the replicas whose votes count are there. Returns nothing while the command should wait.
    [[nodiscard]] std::optional<Status> await_voters(
        const SwitchFacts& facts, const RuleChange& way, const HandOverVote& vote, Command& command);
    [[nodiscard]] WayOutFacts way_out_facts(const SwitchFacts& usual) const;
    /// Returns nothing if only a usual switch could execute the command.
    [[nodiscard]] std::optional<Result<RuleChange>> try_way_out(
        const SwitchFacts& usual, const Command& command) const;
    /// Removes what a replica says of log for which a switch has since replaced its version.
    void drop_overtaken(const ClaimedApplication& application, ReplicaHeartbeat& heartbeat);
    [[nodiscard]] std::optional<Status> confirm_switch(
        const ClaimedApplication& application, const Command& command);
    [[nodiscard]] std::optional<Status> advance_skip(const ClaimedApplication& application, Command& command);
    [[nodiscard]] std::optional<Status> advance_cancel(
        const ClaimedApplication& application, Command& command);
    /// Returns nothing while the obstacle may still pass.
    [[nodiscard]] std::optional<Status> refuse(const Command& command, const Error& why) const;
    /// A change at the log's end.
    [[nodiscard]] RuleChange change_now(ChangeKind kind, std::uint32_t from = 0, std::uint32_t to = 0) const;
    /// Returns what this leader has decided, or else what the log has.
    [[nodiscard]] const Caution& caution_of(const ClaimedApplication& application) const;
    /// Appends that decision unless the log has it, or lacks the level. Returns false if it must try again.
    bool log_caution(const ClaimedApplication& application);
    [[nodiscard]] bool is_halted(
        const ClaimedApplication& application, const ReplicaHeartbeat& replica) const;
    /// Whether the application is halted, but not for this principal.
    [[nodiscard]] bool is_freed_for(
        const ClaimedApplication& application, std::span<const std::byte> principal) const;
    /// Returns the refusal of a halted replica's registration.
    [[nodiscard]] Result<HeartbeatAnswer> keep_waiting(
        const ClaimedApplication& application, const ReplicaHeartbeat& replica);
    /// Returns a writer that waits because its build is halted, or null.
    [[nodiscard]] const ReplicaHeartbeat* halted_writer(const ClaimedApplication& application) const;
    /// Returns false if the log has no room now.
    bool log(const ClaimedApplication& application, const RuleChange& change, const std::string& reason = "");

    const cluster::LayerPorts& member_;
    Leader& leader_;
    Retention& retention_;
    Instant now_;
    Instant watch_at_;
    std::optional<std::int64_t> term_;
    std::int64_t appended_until_ = 0;
    RegisteredReplicas replicas_;
    RegisteredReplicas hangs_;
    std::map<ApplicationId, Memory> memories_;
    std::map<ApplicationId, Caution> cautions_;      ///< Below level 7 they end with this leader's term.
    std::map<std::uint64_t, ApplicationId> halted_;  ///< by the instances that keep_waiting() has refused
    std::map<std::string, std::uint32_t> first_versions_;  ///< what running `switch` commands name
};

}  // namespace fulmar::sequencer
