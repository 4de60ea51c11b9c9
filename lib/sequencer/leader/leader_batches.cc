// How a sequencer's leader turns a writer's batch into an event of the log.
#include <algorithm>
#include <array>
#include <string>

#include "base/plant.h"
#include "sequencer/leader/leader.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/long_answer.h"
#include "sequencer/order/output_sum.h"

namespace fulmar::sequencer {
namespace {

constexpr std::size_t kSequenceAt = sbe::header_length<Batch> + sbe::offset_of<Batch, "sequence">;
constexpr std::size_t kCountAt = sbe::header_length<Batch> + sbe::offset_of<Batch, "count">;

/// Moves the reader past the first `count` messages of a batch. Returns their checksum if `needs_sum` is set.
std::uint32_t skip_known(
    BatchReader& reader, const sbe::Decoder<BatchRequest>& batch, std::uint16_t count, bool needs_sum) {
    std::uint32_t sum = 0;
    for (std::uint16_t i = 0; i < count; ++i) {
        const auto copy = reader.next();
        if (copy && needs_sum) {
            const std::uint64_t cause = batch.get<"cause">();
            sum += output_sum(
                batch.get<"sequence">() + i, copy->bytes, copy->to, cause == 0 ? 0 : cause + copy->cause);
        }
    }
    return sum;
}

std::span<const std::byte> first_messages(std::span<const std::byte> messages, std::uint16_t count) {
    BatchReader reader(messages);
    for (; count > 0; --count) {
        (void)reader.next();
    }
    return messages.first(messages.size() - reader.rest().size());
}

bool is_from_timers(std::span<const std::byte> batch) {
    constexpr std::size_t kMarksAt = sbe::offset_of<SequencerSchema::Header, "version">;
    return (base::load_le<std::uint16_t>(batch.data(), kMarksAt) & kOfTimers) != 0;
}

/// Returns the `awaited` of RefusalReason::kTooLong.
[[gnu::cold]] std::string describe_long(std::span<const std::byte> batch) {
    const auto answer = long_answer_of(batch);
    return answer ? to_string(*answer) : std::string();
}

}  // namespace

ControlledAction Leader::on_batch(
    std::span<const std::byte> message, bool is_suspended, Instant now, bool is_eager) {
    const auto batch = Request::decode(message);
    const SourceState* source = batch ? applied_.find(batch->get<"source">()) : nullptr;
    if (is_suspended) {
        return back_pressure(message, now);
    }
    if (!order_) {
        return refuse();
    }
    if (log_.holds_clients() && source != nullptr && source->kind == SourceKind::kGateway) [[unlikely]] {
        return back_pressure(message, now);
    }
    return finish(batch ? check_batch(*batch, message, source, is_eager) : refuse(), message, now);
}

ControlledAction Leader::on_eager_batch(std::span<const std::byte> message, bool is_suspended, Instant now) {
    const auto eager = sbe::Decoder<EagerBatch>::decode(message);
    const auto batch = eager ? message.subspan(eager->encoded_length()) : std::span<const std::byte>();
    if (!Request::decode(batch)) {
        return refuse();
    }
    if (eager->get<"leadershipTerm">() != log_.term() && !FULMAR_PLANTED(kTakenInLaterTerm)) {
        return finish(
            ControlledAction::kContinue, batch, now);  // The replica resends when it knows this term.
    }
    return on_batch(batch, is_suspended, now, true);
}

[[gnu::always_inline]] inline ControlledAction Leader::check_batch(
    const Request& batch, std::span<const std::byte> message, const SourceState* source, bool is_eager) {
    using Numbers = LeaderOrder::Verdict;
    using Admission = AdmissionControl::Verdict;
    const std::uint16_t count = batch.get<"count">();
    const cluster::SessionId session = batch.get<"clusterSessionId">();
    if (count == 0) {
        return refuse();
    }
    if (batch.encoded_length() != kBatchHeader) [[unlikely]] {
        return refuse_version(session);
    }
    const LeaderOrder::Judged judged =
        order_->judge(batch.get<"source">(), batch.get<"epoch">(), batch.get<"sequence">(), count);
    if (judged.verdict == Numbers::kWait) {
        return ControlledAction::kAbort;
    }
    if (judged.verdict == Numbers::kClosed || source == nullptr || !source->has_session(session))
        [[unlikely]] {
        return refuse_non_writer(batch, source);
    }
    FULMAR_SIM_ASSERT(batch.get<"epoch">() == source->epoch, "a fenced writer's batch is never taken");
    if (judged.verdict != Numbers::kTake) {
        counts_.repeated += judged.verdict == Numbers::kKnown ? 1 : 0;
        return ask_to_resend(source->id);
    }
    const SourceId to = first_recipient(message);
    const Admission admission = admission_.judge(*source, to);
    if (admission != Admission::kTake && !(FULMAR_PLANTED(kHeldWrites) && source->kind == SourceKind::kGroup))
        [[unlikely]] {
        return admission == Admission::kRefuse ? refuse_in_log(batch, *source, admission_.refusal_reason(),
                                                     awaited_text(to, admission_.refusal_reason()))
                                               : ControlledAction::kAbort;
    }
    return append_batch(batch, message, *source, FULMAR_PLANTED(kOverlapNotCut) ? 0 : judged.known, is_eager);
}

[[gnu::always_inline]] inline ControlledAction Leader::append_batch(const Request& batch,
    std::span<const std::byte> message, const SourceState& source, std::uint16_t known, bool is_eager) {
    const bool is_replica = source.kind != SourceKind::kGateway;
    const std::uint64_t sequence = batch.get<"sequence">();
    const std::uint16_t count = batch.get<"count">();
    FULMAR_SIM_ASSERT(known < count, "a batch that is taken has a new message");

    if (is_replica) {
        const VersionGate::Verdict verdict = versions().judge(source, batch.get<"clusterSessionId">());
        if (verdict != VersionGate::Verdict::kTake) [[unlikely]] {
            return verdict == VersionGate::Verdict::kHold ? ControlledAction::kAbort
                                                          : ask_to_resend(source.id);
        }
    }
    const auto messages = message.subspan(kBatchHeader);
    const std::optional<std::uint16_t> last_offset = last_cause(messages, count);
    const std::uint64_t answered = batch.get<"cause">() + last_offset.value_or(0);
    if (is_replica && answered > applied_.index() && answered <= order_->index() &&
        !(is_eager && eager_.are_only_messages_open()) && !FULMAR_PLANTED(kHeldWrites)) {
        // The replica has read events that this member has not applied yet. One of them may hold the
        // application.
        return ControlledAction::kAbort;
    }
    const bool is_well_formed = last_offset && (!is_replica || answered <= order_->index());
    if (!is_well_formed && !FULMAR_PLANTED(kMalformedTaken)) {
        const bool is_too_long = log_.is_open() && announced_length(messages) > log_.message_max();
        return is_too_long ? refuse_in_log(batch, source, RefusalReason::kTooLong, describe_long(message))
                           : refuse_in_log(batch, source, RefusalReason::kMalformed);
    }
    if (log_.is_open() && message.size() > log_.message_max()) {
        return refuse_in_log(batch, source, RefusalReason::kTooLong, describe_long(message));
    }

    BatchReader reader(messages);
    const std::uint32_t known_sum = skip_known(reader, batch, known, is_replica);
    const auto taken = static_cast<std::uint16_t>(count - known);
    if (!is_replica) {
        return append_requests(batch, message, source, reader.rest(), taken);
    }
    const CopySums sums = CopySums::read(batch);
    if (!order_->copies(source.id).continues(sums, known_sum) && !FULMAR_PLANTED(kCopiesMixed)) [[unlikely]] {
        return ask_to_resend(source.id);
    }
    if (!append_part(message, source.id, reader.rest(), taken)) {
        return ControlledAction::kAbort;
    }
    FULMAR_SIM_ASSERT(order_->next(source.id) == sequence + count, "the log has each number exactly once");
    order_->copies(source.id).take(sums, known_sum, sequence + count - 1);
    admission_.on_handled(source.id, answered, now_);
    if (loops_.follows(batch.get<"cause">())) [[unlikely]] {
        loops_.on_output({source.id, batch.get<"clusterSessionId">(), order_->index() - taken + 1,
                             order_->time_ns(), batch.get<"cause">(), reader.rest()},
            now_);
    }
    if (latency_.wants_output(source.id, answered) && last_offset) [[unlikely]] {
        latency_.on_output({source.id, order_->index(), batch.get<"cause">(), reader.rest(),
                               is_from_timers(message), eager_.reads_ahead(batch.get<"clusterSessionId">())},
            now_);
    }
    return ControlledAction::kContinue;
}

[[gnu::always_inline]] inline ControlledAction Leader::append_requests(const Request& batch,
    std::span<const std::byte> message, const SourceState& gateway, std::span<const std::byte> messages,
    std::uint16_t count) {
    const SourceId to = first_recipient(message);
    while (count > 0) {
        const AdmissionControl::Allowance allowed = admission_.allowance(gateway, to, count, now_);
        if (allowed.is_newly_held) {
            progress_.schedule(gateway.id);
        }
        if (allowed.count == 0) {
            return allowed.is_shut_out ? refuse_in_log(batch, gateway, RefusalReason::kShutOut)
                                       : ControlledAction::kAbort;
        }
        const std::uint16_t taken = FULMAR_PLANTED(kMalformedTaken) ? count : allowed.count;
        const auto part = taken == count ? messages : first_messages(messages, taken);
        if (!append_part(message, gateway.id, part, taken)) {
            return ControlledAction::kAbort;
        }
        admission_.on_taken(gateway.id, to, allowed.count, order_->index(), now_);
        if (latency_.wants_requests(to, now_) && !FULMAR_PLANTED(kMalformedTaken)) [[unlikely]] {
            latency_.on_requests(part, order_->index() - taken + 1, now_);
        }
        messages = messages.subspan(part.size());
        count -= taken;
    }
    return ControlledAction::kContinue;
}

[[gnu::always_inline]] inline bool Leader::append_part(std::span<const std::byte> batch, SourceId source,
    std::span<const std::byte> messages, std::uint16_t count) {
    std::array<std::byte, kBatchHeader> head;
    std::copy_n(batch.begin(), head.size(), head.begin());
    base::store_le(head.data(), kSequenceAt, order_->next(source));
    base::store_le(head.data(), kCountAt, count);
    if (!append(head, messages, count)) {
        return false;
    }
    order_->on_taken(source, count);
    progress_.acknowledge(source);
    ++counts_.batches;
    return true;
}

ControlledAction Leader::ask_to_resend(SourceId source) {
    progress_.schedule_at_once(source);
    return ControlledAction::kContinue;
}

/// The log would get this build's header under the other build's block length.
ControlledAction Leader::refuse_version(cluster::SessionId id) {
    if (cluster::ClientSessions::Session* session = open_session(id)) {
        sessions_.end(*session, cluster::CloseReason::kServiceAction,
            "its batches have the format of another version: use the cluster's version of the library");
    }
    return refuse();
}

ControlledAction Leader::refuse_non_writer(const Request& batch, const SourceState* source) {
    const cluster::SessionId id = batch.get<"clusterSessionId">();
    cluster::ClientSessions::Session* session = open_session(id);
    if (session == nullptr) {
        return refuse();
    }
    if (source != nullptr && source->has_session(id)) {
        return refuse();  // The writer was halted, and will read that in the log.
    }
    if (source == nullptr || (batch.get<"epoch">() == source->epoch && !source->is_gone)) {
        sessions_.end(*session, cluster::CloseReason::kServiceAction,
            "it wrote as " +
                (source == nullptr ? "a source that nobody has opened" : "'" + source->name + "'") +
                ", which this session has not opened");
    } else if (session->egress->is_clear()) {
        // A fenced writer learns the current epoch from this, and stops by itself.
        progress_.send(id, *source);
    }
    return refuse();
}

ControlledAction Leader::refuse_in_log(
    const Request& batch, const SourceState& source, RefusalReason reason, std::string_view awaited) {
    const std::uint64_t first = order_->next(source.id);
    const auto count = static_cast<std::uint16_t>(batch.get<"sequence">() + batch.get<"count">() - first);
    FULMAR_ASSERT(count > 0 && count <= batch.get<"count">(), "the batch contains the source's next number");
    const bool is_appended = append_own<Refused>([&](auto& refused) {
        refused.template set<"sequence">(first)
            .template set<"source">(source.id)
            .template set<"count">(count)
            .template set<"epoch">(batch.get<"epoch">())
            .template set<"reason">(reason);
        refused.template data<"awaited">(awaited);
    });
    if (!is_appended) {
        return ControlledAction::kAbort;
    }
    order_->on_taken(source.id, count);
    counts_.refused_in_log += count;
    if (source.kind == SourceKind::kGroup) {
        order_->copies(source.id).begin(order_->next(source.id) - 1);
    }
    progress_.schedule(source.id);
    return refuse();
}

}  // namespace fulmar::sequencer
