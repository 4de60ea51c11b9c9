/// A leader's side of a sequencer: it judges what writers send, puts it into the log with index and time, and
/// tells writers how far they are.
///
/// A batch costs one check of its lengths, one look-up and one copy. Writers follow the log themselves, and
/// learn from it what became of their messages; what is told here lets them go on sending at the right place.
/// threads: the member's. Nothing is allocated per batch.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "cluster_member/client_connects.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/log_appender.h"
#include "fulmar/controlled_action.h"
#include "sequencer/leader/dispute_warnings.h"
#include "sequencer/leader/input_guard.h"
#include "sequencer/leader/openings.h"
#include "sequencer/leader/replica_instructions.h"
#include "sequencer/leader/replica_reports.h"
#include "sequencer/leader/replica_roster.h"
#include "sequencer/order/leader_order.h"

namespace fulmar::sequencer {

class Leader {
  public:
    /// Longest name of a source or a replica.
    static constexpr std::size_t kNameMax = 255;

    struct Counts {
        std::uint64_t batches = 0;         ///< put into the log
        std::uint64_t repeated = 0;        ///< that it had already
        std::uint64_t refused = 0;         ///< of nobody who may write, or that cannot be read
        std::uint64_t refused_in_log = 0;  ///< messages in whose place the log has a refusal
    };

    /// applied: the replicated order of this member.
    Leader(cluster::ClientSessions& sessions, cluster::LogAppender& log, const OrderState& applied)
        : sessions_(sessions),
          log_(log),
          applied_(applied),
          guard_(sessions.options()),
          notices_(sessions.options()),
          openings_(sessions.options()),
          instructions_(sessions, log, applied, guard_) {}

    /// One of sequencer/order/schema.h's messages of writers. kAbort: not now; it comes again.
    [[nodiscard]] ControlledAction on_message(std::span<const std::byte> message, Instant now);
    /// Leaves a writer's message in its stream. The writer is not silent meanwhile, and hears that the leader
    /// lives. Returns kAbort.
    [[nodiscard]] ControlledAction leave(std::span<const std::byte> message, Instant now);
    /// An operator ends the writers of a source. Nothing: not now, ask again.
    [[nodiscard]] std::optional<Status> halt(std::string_view name);
    /// An operator wants something of replicas, and is answered when they have done it.
    void instruct(const sbe::Decoder<ControlRequest>& request, Instant now) {
        instructions_.take(request, now);
    }
    [[nodiscard]] ReplicaInstructions& instructions() { return instructions_; }
    /// The log has come to an opening.
    void on_source(
        cluster::SessionId session, std::uint64_t open_id, const SourceState* source, std::int64_t position);
    int poll(Instant now, const cluster::Leadership& leadership);
    [[nodiscard]] const Counts& counts() const { return counts_; }
    /// While this member leads; else there are none.
    [[nodiscard]] const ReplicaReports& reports() const { return reports_; }
    [[nodiscard]] const ReplicaRoster& roster() const { return roster_; }
    /// Whether gateways wait for an application.
    [[nodiscard]] const InputGuard& guard() const { return guard_; }
    /// The last message of a source that the log has, be it committed or not; who does not lead knows of
    /// those that it has applied.
    [[nodiscard]] std::uint64_t last_taken(const SourceState& source) const {
        return order_ ? order_->next(source.id) - 1 : source.sequence;
    }
    /// The last message that an application's batch answers, of the one that was taken last.
    [[nodiscard]] std::uint64_t answered() const { return answered_; }

  private:
    [[nodiscard]] ControlledAction dispatch(std::span<const std::byte> message, Instant now);
    [[nodiscard]] ControlledAction on_batch(std::span<const std::byte> message);
    /// The writers of a source hear at once from where on its messages are taken.
    [[nodiscard]] ControlledAction send_back(SourceId source);
    /// A batch that the guard does not let pass.
    [[nodiscard]] ControlledAction hold(const sbe::Decoder<BatchRequest>& batch, bool is_gateway);
    void look_around(Instant now);
    [[nodiscard]] ControlledAction on_opening(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_report(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_version(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_standby(std::span<const std::byte> message, Instant now);
    /// What a replica says of itself.
    template <class M>
    [[nodiscard]] ControlledAction on_word(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction refuse_version(cluster::SessionId session);
    /// Refuses a batch whose sender may not write for the source that it names, or no longer.
    [[nodiscard]] ControlledAction refuse_stranger(
        const sbe::Decoder<BatchRequest>& batch, const SourceState* source);
    [[nodiscard]] ControlledAction refuse_batch(
        const sbe::Decoder<BatchRequest>& batch, RefusalReason reason);
    [[nodiscard]] ControlledAction refuse();
    /// Nobody writes for a source any more. False: the log takes nothing now.
    [[nodiscard]] bool give_up(const SourceState& source, GoneReason reason);
    /// Null: there is no such session, or it is ending.
    [[nodiscard]] cluster::ClientSessions::Session* open_session(cluster::SessionId id);

    /// Puts an event into the log, with term, index and time in place of what is there. `head`: with the
    /// message's header and its first three fields.
    [[nodiscard]] bool append(
        std::span<std::byte> head, std::span<const std::byte> rest, std::uint16_t count);
    template <class M, class Fill>
    [[nodiscard]] bool append_own(Fill&& fill) {
        std::array<std::byte, sbe::encoded_length<M> + 2 * kNameMax> buffer;
        sbe::Encoder<M> event(buffer);
        fill(event);
        return append(*event.finish(), {}, 1);
    }

    /// Whoever says something of a source is one of its writers.
    template <class M>
    [[nodiscard]] bool writes(const sbe::Decoder<M>& word) const {
        const SourceState* source = applied_.find(word.template get<"source">());
        return source != nullptr && source->has_session(word.template get<"clusterSessionId">());
    }

    // sequencer_answers.cc
    void answer_opening(
        cluster::SessionId session, std::uint64_t open_id, const SourceState& source, std::int64_t position);
    void deny(cluster::SessionId session, std::uint64_t open_id, const WriterDenial& denial);
    /// The writers of a source hear how far it is, now or with the next poll that tells.
    void tell_soon(SourceId source);
    void tell(const SourceState& source);
    void tell_writer(cluster::SessionId session, const SourceState& source);
    void tell_moved();
    void end_silent();
    void tick();

    cluster::ClientSessions& sessions_;
    cluster::LogAppender& log_;
    const OrderState& applied_;
    /// While this member leads.
    std::optional<LeaderOrder> order_;
    std::vector<SourceId> moved_;
    std::vector<std::uint64_t> told_;  // by source; kMoved: it is in moved_
    ReplicaReports reports_;
    ReplicaRoster roster_;
    InputGuard guard_;
    DisputeWarnings notices_;
    Openings openings_;
    ReplicaInstructions instructions_;
    std::uint64_t answered_ = 0;
    Instant guard_at_;
    Instant now_;  // of the last poll
    Instant tell_at_;
    Instant look_at_;
    Counts counts_;
};

}  // namespace fulmar::sequencer
