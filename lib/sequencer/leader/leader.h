/// The leader's side of a sequencer. It checks what writers send, appends it to the log with an index and a
/// time, and acknowledges it.
///
/// A batch costs one check of its lengths, one look-up and one copy. Writers learn from the log what became
/// of their messages. The acknowledgements only say where to continue sending.
/// threads: the member's thread. Nothing is allocated per batch.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/history.h"
#include "cluster_member/client_connects.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/log_appender.h"
#include "fulmar/controlled_action.h"
#include "sequencer/leader/admission_control.h"
#include "sequencer/leader/control/replica_instructions.h"
#include "sequencer/leader/eager_replicas.h"
#include "sequencer/leader/openings.h"
#include "sequencer/leader/options.h"
#include "sequencer/leader/progress_sender.h"
#include "sequencer/leader/replica_reports.h"
#include "sequencer/leader/status/dispute_warnings.h"
#include "sequencer/leader/status/feed_watch.h"
#include "sequencer/leader/status/latency_sampler.h"
#include "sequencer/leader/status/loop_watch.h"
#include "sequencer/leader/status/replica_roster.h"
#include "sequencer/leader/status/stall_watch.h"
#include "sequencer/leader/tenant_rules.h"
#include "sequencer/order/leader_order.h"

namespace fulmar::sequencer {

class Leader {
  public:
    /// The longest name of a source or a replica.
    static constexpr std::size_t kNameMax = 255;

    struct Counts {
        std::uint64_t batches = 0;   ///< batches that were appended
        std::uint64_t repeated = 0;  ///< batches that the log already had
        std::uint64_t refused = 0;   ///< requests that were malformed, not allowed, or refused in the log
        std::uint64_t refused_in_log = 0;  ///< messages for which the log has a Refused event
    };

    /// All four outlive it. applied: the order as far as this member has applied the log.
    Leader(const LeaderOptions& options, cluster::ClientSessions& sessions, cluster::LogAppender& log,
        const OrderState& applied)
        : options_(options),
          sessions_(sessions),
          log_(log),
          applied_(applied),
          admission_(options, applied, reports_),
          dispute_warnings_(sessions.options()),
          openings_(sessions.options()),
          instructions_(sessions, log, applied, admission_) {}

    /// Call it on every member, before each round of messages.
    int poll(Instant now, const cluster::Leadership& leadership);
    /// Returns when a Progress, a replica's timer or a message that was left in its stream needs a poll.
    [[nodiscard]] Instant next_due(Instant now) const;

    // ---- messages from writers (order/schema.h). kAbort leaves a message in its stream, to be tried again.

    /// A superseded cluster has no ticks, so that its readers stop being live.
    void set_superseded(bool is_superseded) { is_superseded_ = is_superseded; }

    /// If an Opened asks for a free name, returns the same message with that name. The result is valid until
    /// the next call. Any other message is returned as it is.
    [[nodiscard]] std::span<const std::byte> with_picked_name(std::span<const std::byte> opening);
    /// Returns whether a writer's message that has come over a sealed link may go on to the calls below.
    [[nodiscard]] bool admit(std::span<const std::byte> message, const LinkPeer& peer);
    /// Handles a BatchRequest. It waits while the cluster is suspended. A suspension stops nothing else, so
    /// writers can still open and replicas can still report.
    [[nodiscard]] ControlledAction on_batch(
        std::span<const std::byte> message, bool is_suspended, Instant now, bool is_eager = false);
    /// The same for an EagerBatch, whose term it checks.
    [[nodiscard]] ControlledAction on_eager_batch(
        std::span<const std::byte> message, bool is_suspended, Instant now);
    /// Handles any other message from a writer.
    [[nodiscard]] ControlledAction on_message(std::span<const std::byte> message, Instant now);

    /// This member has applied an opening. source: null if there was no room for another one.
    void on_opened(
        cluster::SessionId session, std::uint64_t open_id, const SourceState* source, std::int64_t position);

    [[nodiscard]] EagerReplicas& eager() { return eager_; }
    [[nodiscard]] const EagerReplicas& eager() const { return eager_; }

    /// Gateways are told this history when they open.
    void set_history(const cluster::History& history) { history_ = &history; }

    /// A gateway that gets receipts from there needs a Progress only now and then.
    void set_inboxes(const InboxRouter& inboxes) { progress_.set_inboxes(inboxes); }
    /// Call this when a gateway may have given up its receipts.
    void hasten_progress() { progress_.hasten(); }

    /// The applications' rules decide whose outputs are taken.
    void set_claims(const Claims& claims) {
        claims_ = &claims;
        admission_.set_claims(claims);
    }
    [[nodiscard]] VersionGate& versions() { return admission_.versions(); }
    void set_stop(const std::string& application, const std::string& why) {
        admission_.set_stop(application, why);
    }
    void clear_stops() { admission_.clear_stops(); }
    /// The last index in the log, committed or not.
    [[nodiscard]] std::uint64_t last_index() const { return order_ ? order_->index() : applied_.index(); }

    /// Fails if `sequencer.applications` keeps this application out.
    [[nodiscard]] Status check_listed(std::string_view application) const;

    // ---- retention

    /// Whether this member leads, and has begun to assign indexes.
    [[nodiscard]] bool is_leading() const { return order_.has_value(); }
    /// Appends an entry that has no index. A Tick follows it. Returns false if the log cannot take it now.
    [[nodiscard]] bool append_unindexed(std::span<const std::byte> entry);
    /// filled_by: the application that causes LogPressure::kFull.
    void limit_inputs(LogPressure pressure, const std::string& filled_by, Instant now) {
        admission_.set_pressure(pressure, filled_by, now);
    }

    // ---- operators' commands

    /// Ends the writers of a source. Returns nothing if the caller must try again later.
    [[nodiscard]] std::optional<Status> halt(std::string_view name);
    /// Logs the end of a source's halt. Returns false if the caller must try again later.
    [[nodiscard]] bool end_halt(const SourceState& source) {
        return order_ && !order_->is_opening(source.id) && append_gone(source, GoneReason::kSilent);
    }
    /// Whether the source's halt keeps this principal out. A halt frees the name for all others.
    [[nodiscard]] bool is_halted_for(const SourceState& source, std::span<const std::byte> principal) const;
    /// From now on it decides which replicas a halt keeps out. It outlives this object's use.
    void set_switches(SwitchHandler& switches) {
        switches_ = &switches;
        instructions_.set_switches(switches);
    }
    [[nodiscard]] ReplicaInstructions& instructions() { return instructions_; }

    // ---- for status, counters and warnings

    [[nodiscard]] const OrderState& applied() const { return applied_; }
    [[nodiscard]] const Counts& counts() const { return counts_; }
    /// The reports and the roster are empty unless this member leads.
    [[nodiscard]] const ReplicaReports& reports() const { return reports_; }
    [[nodiscard]] const ReplicaRoster& roster() const { return roster_; }
    [[nodiscard]] const AdmissionControl& admission() const { return admission_; }
    [[nodiscard]] const StallWatch& stalls() const { return stalls_; }
    [[nodiscard]] const LoopWatch& loops() const { return loops_; }
    [[nodiscard]] const FeedWatch& feeds() const { return feeds_; }
    [[nodiscard]] const LatencySampler& latency() const { return latency_; }
    /// Returns nothing unless this member leads, and the application has written and is not halted.
    [[nodiscard]] std::optional<LatencySampler::Summary> latency_of(
        const SourceState& application, Instant now) const;
    /// A suspension counts as time in which gateways are held.
    void set_suspended(bool is_suspended) { is_suspended_ = is_suspended; }
    /// Returns what that writer has told of layout/placement.h, or 0.
    [[nodiscard]] std::int32_t placement_of(cluster::SessionId id) const {
        const cluster::ClientSessions::Session* session = sessions_.find(id);
        return session != nullptr ? session->placement : 0;
    }
    /// Whether this application writes only because it was there before the list.
    [[nodiscard]] bool is_unlisted(const SourceState& source) const;
    /// How many of its replicas read this member's log before it is committed.
    [[nodiscard]] std::int64_t eager_replicas(const SourceState& source) const;
    /// Whether each replica that serves this application would have to restart if this member's log were cut.
    [[nodiscard]] bool is_only_eager(const SourceState& source) const;
    /// Returns the troubles of applications and gateways that only a leader knows.
    [[nodiscard]] health::Troubles troubles() const;
    /// One for each ordinary gateway that has a name with a connected tenant's prefix.
    [[nodiscard]] const health::Troubles& tenants_troubles() const { return tenants_.troubles(); }
    /// The source's last message in the log, committed or not. A follower knows only what it has applied.
    [[nodiscard]] std::uint64_t last_taken(const SourceState& source) const {
        return order_ ? order_->next(source.id) - 1 : source.sequence;
    }

  private:
    using Request = sbe::Decoder<BatchRequest>;
    using Session = cluster::ClientSessions::Session;

    // ---- leader.cc: chores, and all messages but batches

    void begin_leading(Instant now);
    /// Appends a Gone event for each source whose writers have all lost their sessions, and forgets what
    /// closed sessions have reported.
    void remove_disconnected();
    /// Appends a Tick if one is owed, if a replica's timer is due, or if the log has been idle for long.
    void tick();
    [[nodiscard]] ControlledAction dispatch(std::span<const std::byte> message, Instant now);
    [[nodiscard]] bool admit_opening(const sbe::Decoder<Opened>& opening, const LinkPeer& peer);
    [[nodiscard]] bool admit_open_id(const sbe::Decoder<Opened>& opening, const LinkPeer& peer);
    [[nodiscard]] ControlledAction on_opening(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_report(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_reads_ahead(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_version(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_failed_snapshot(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_standby(std::span<const std::byte> message, Instant now);
    /// Appends an event in which a replica describes itself.
    template <class M>
    [[nodiscard]] ControlledAction on_replica_event(std::span<const std::byte> message);
    /// Whether the message's session writes for the source that the message names.
    template <class M>
    [[nodiscard]] bool is_from_writer(const sbe::Decoder<M>& message) const {
        const SourceState* source = applied_.find(message.template get<"source">());
        return source != nullptr && source->has_session(message.template get<"clusterSessionId">());
    }
    /// Keeps the sender's session alive, whether its message was consumed or not. Returns `action`.
    [[nodiscard]] ControlledAction finish(
        ControlledAction action, std::span<const std::byte> message, Instant now);
    /// Returns kAbort. The writer's session does not time out while its message waits, and the writer hears
    /// that the leader is alive.
    [[nodiscard]] ControlledAction back_pressure(std::span<const std::byte> message, Instant now);
    /// Counts a message as refused, and consumes it.
    [[nodiscard]] ControlledAction refuse();
    /// Returns null if there is no such session, or if it is ending.
    [[nodiscard]] cluster::ClientSessions::Session* open_session(cluster::SessionId id);

    // The next three return false if the log cannot take the event now.

    /// Stamps an event with term, index and time, and appends it.
    /// head: at least the message header and those three fields.  count: how many indexes the event uses.
    [[nodiscard]] bool append(
        std::span<std::byte> head, std::span<const std::byte> rest, std::uint16_t count);
    /// Appends an event that the leader itself creates.
    template <class M, class Fill>
    [[nodiscard]] bool append_own(Fill&& fill) {
        std::array<std::byte, sbe::encoded_length<M> + 3 * kNameMax> buffer;
        sbe::Encoder<M> event(buffer);
        fill(event);
        return append(*event.finish(), {}, 1);
    }
    [[nodiscard]] bool append_gone(const SourceState& source, GoneReason reason);

    // ---- leader_batches.cc

    /// Checks the batch's sender and numbers, and asks the admission control.
    /// source: the one that the batch names, or null.
    [[nodiscard]] ControlledAction check_batch(
        const Request& batch, std::span<const std::byte> message, const SourceState* source, bool is_eager);
    /// Checks the batch's messages, and appends all but the first `known`, which the log already has.
    [[nodiscard]] ControlledAction append_batch(const Request& batch, std::span<const std::byte> message,
        const SourceState& source, std::uint16_t known, bool is_eager);
    /// Appends as many of a gateway's messages as are admitted, in one entry or several. The rest stays in
    /// its stream. messages, count: those of the batch that the log lacks.
    [[nodiscard]] ControlledAction append_requests(const Request& batch, std::span<const std::byte> message,
        const SourceState& gateway, std::span<const std::byte> messages, std::uint16_t count);
    /// Appends the source's next `count` messages under the header of `batch`. Returns false if the log is
    /// full.
    [[nodiscard]] bool append_part(std::span<const std::byte> batch, SourceId source,
        std::span<const std::byte> messages, std::uint16_t count);
    /// Drops a batch. The source's writers hear with the next poll which message the leader expects.
    [[nodiscard]] ControlledAction ask_to_resend(SourceId source);
    /// Ends a session whose batches have another header than this build's.
    [[nodiscard]] ControlledAction refuse_version(cluster::SessionId id);
    /// Refuses a batch whose sender does not write for that source, or no longer does.
    [[nodiscard]] ControlledAction refuse_non_writer(const Request& batch, const SourceState* source);
    /// Appends a Refused event in place of the batch's new messages.
    [[nodiscard]] ControlledAction refuse_in_log(
        const Request& batch, const SourceState& source, RefusalReason reason, std::string_view awaited = {});

    // ---- leader_applications.cc

    /// Checks a replica's application, or the one that a gateway names in `tail`. The gateway is told its id.
    [[nodiscard]] Status admit_application(
        const sbe::Decoder<Opened>& opening, std::span<const std::byte> tail);
    /// The same for a tenant, which learns of no other application.
    [[nodiscard]] Status admit_tenants_application(
        const sbe::Decoder<Opened>& opening, std::span<const std::byte> tail);
    /// An empty name stands for the only application.
    /// errors: kResourceTemporarilyUnavailable while the cluster has none at all.
    [[nodiscard]] Result<SourceId> find_recipient(std::string_view name) const;
    void tell_recipient(cluster::SessionId session, SourceId application);
    [[nodiscard]] ControlledAction on_recipient(std::span<const std::byte> message);
    [[nodiscard]] bool is_retired(const SourceState& source) const;
    /// Whether a halt keeps this writer out. Returns nothing until its replica's build is known.
    [[nodiscard]] std::optional<bool> is_kept_out(const sbe::Decoder<Opened>& opening,
        const SourceState* source, std::span<const std::byte> principal) const;
    [[nodiscard]] std::string why_away(const SourceState& application) const;
    /// Returns the `awaited` of a Refused event.
    [[nodiscard]] std::string_view awaited_text(SourceId to, RefusalReason reason);

    // ---- leader_latency.cc

    /// Tells the sampler which applications are away, and whose requests are held.
    void observe_latency(Instant now);

    // ---- leader_names.cc

    /// Whether the OpenFor in `tail` lets this leader pick the gateway's name.
    [[nodiscard]] bool picks_name(std::span<const std::byte> tail) const;
    /// Returns the name `stem`n that this open id has already, or else the free one with the lowest n.
    [[nodiscard]] std::string pick_name(
        std::string_view stem, std::uint64_t open_id, std::span<const std::byte> principal) const;

    // ---- leader_versions.cc
    [[nodiscard]] ControlledAction on_acts_as(std::span<const std::byte> message);
    /// Whether what this replica says of its state may go into the log.
    [[nodiscard]] bool is_witness(SourceId source, cluster::SessionId session, bool has_diverged);
    /// Takes the report of a replica whose outputs are dropped.
    void on_inactive_report(const SourceState& source, const ReplicaReport& report);

    // ---- leader_replies.cc

    void answer_opening(
        cluster::SessionId session, std::uint64_t open_id, const SourceState& source, std::int64_t position);
    void deny(cluster::SessionId session, std::uint64_t open_id, const WriterDenial& denial);

    const LeaderOptions& options_;
    cluster::ClientSessions& sessions_;
    cluster::LogAppender& log_;
    const OrderState& applied_;
    const cluster::History* history_ = nullptr;
    const Claims* claims_ = nullptr;
    const SwitchHandler* switches_ = nullptr;
    std::uint64_t halted_at_ = 0;  ///< the index of the last halt that this leader has appended
    bool is_superseded_ = false;
    bool is_suspended_ = false;
    bool owes_tick_ = false;            ///< An entry without an index waits for its Tick.
    bool has_left_ = false;             ///< A message has stayed in its stream since the last poll.
    std::uint64_t ticked_records_ = 0;  ///< So many records of commands have their Tick.
    std::optional<LeaderOrder> order_;  ///< only while this member leads
    ReplicaReports reports_;
    ReplicaRoster roster_;
    AdmissionControl admission_;
    ProgressSender progress_{{sessions_, log_, applied_, order_, admission_}};
    TenantRules tenants_{options_, sessions_, applied_};
    DisputeWarnings dispute_warnings_;
    StallWatch stalls_;
    FeedWatch feeds_;
    LoopWatch loops_{applied_, reports_};
    LatencySampler latency_;
    std::map<SourceId, std::string> absences_;  ///< what awaited_text() has returned in the last milliseconds
    EagerReplicas eager_{sessions_, log_, applied_};
    Openings openings_;
    std::vector<std::byte> picked_;  ///< what with_picked_name() has returned
    ReplicaInstructions instructions_;
    Instant now_;  ///< of the last poll
    Instant removal_due_;
    Instant warnings_due_;
    Counts counts_;
};

}  // namespace fulmar::sequencer
