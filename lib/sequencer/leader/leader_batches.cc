#include <algorithm>
#include <array>
#include <string>

#include "base/plant.h"
#include "sequencer/leader/leader.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/output_sum.h"

namespace fulmar::sequencer {
namespace {

constexpr std::size_t kBatchBlockAt = sbe::header_length<Batch>;

}  // namespace

ControlledAction Leader::on_batch(std::span<const std::byte> message) {
    const auto batch = sbe::Decoder<BatchRequest>::decode(message);
    const std::uint16_t count = batch ? batch->get<"count">() : 0;
    if (count == 0) {
        return refuse();
    }
    if (batch->encoded_length() != kBatchHeader) [[unlikely]] {
        return refuse_version(batch->get<"clusterSessionId">());
    }
    const SourceId source = batch->get<"source">();
    const std::uint64_t sequence = batch->get<"sequence">();
    LeaderOrder::Judged judged = order_->judge(source, batch->get<"epoch">(), sequence, count);
    if (FULMAR_PLANTED(kOverlapNotCut) && judged.verdict == LeaderOrder::Verdict::kTake) {
        judged.known = 0;
    }
    if (judged.verdict == LeaderOrder::Verdict::kWait) {
        return ControlledAction::kAbort;
    }
    const SourceState* from = applied_.find(source);
    if (judged.verdict == LeaderOrder::Verdict::kClosed || from == nullptr ||
        !from->has_session(batch->get<"clusterSessionId">())) [[unlikely]] {
        return refuse_stranger(*batch, from);
    }
    switch (judged.verdict) {
        case LeaderOrder::Verdict::kTake:
        case LeaderOrder::Verdict::kWait:
        case LeaderOrder::Verdict::kClosed: break;
        case LeaderOrder::Verdict::kKnown: ++counts_.repeated; [[fallthrough]];
        case LeaderOrder::Verdict::kAhead: return send_back(source);
    }
    const bool is_gateway = from->kind == SourceKind::kGateway;
    if (is_gateway ? guard_.verdict() != InputGuard::Verdict::kTake
                   : guard_.holds(*from) && !FULMAR_PLANTED(kHeldWrites)) [[unlikely]] {
        return hold(*batch, is_gateway);
    }
    const auto messages = message.subspan(batch->encoded_length());
    const std::optional<std::uint16_t> last_cause = sequencer::last_cause(messages, count);
    const std::uint64_t answered = batch->get<"cause">() + last_cause.value_or(0);
    if (!is_gateway && answered > applied_.index() && answered <= order_->index() &&
        !FULMAR_PLANTED(kHeldWrites)) {
        // Its replica has read more than this member has applied, which may say that replicas differ.
        return hold(*batch, is_gateway);
    }
    const bool is_sound = last_cause && (is_gateway || answered <= order_->index());
    if (!is_sound && !FULMAR_PLANTED(kMalformedTaken)) {
        const bool is_too_long = log_.is_open() && announced_length(messages) > log_.message_max();
        return refuse_batch(*batch, is_too_long ? RefusalReason::kTooLong : RefusalReason::kMalformed);
    }
    if (log_.is_open() && message.size() > log_.message_max()) {
        return refuse_batch(*batch, RefusalReason::kTooLong);
    }
    BatchReader reader(messages);
    std::uint32_t known = 0;
    for (std::uint16_t i = 0; i < judged.known; ++i) {
        const auto copy = reader.next();
        if (copy && !is_gateway) {
            const std::uint64_t cause = batch->get<"cause">();
            known += output_sum(sequence + i, copy->bytes, copy->to, cause == 0 ? 0 : cause + copy->cause);
        }
    }
    const auto said = CopySums::read(*batch);
    if (!is_gateway && !order_->copies(source).continues(said, known) && !FULMAR_PLANTED(kCopiesMixed))
        [[unlikely]] {
        return send_back(source);
    }
    const auto taken = static_cast<std::uint16_t>(count - judged.known);
    std::array<std::byte, kBatchHeader> head;
    std::copy_n(message.begin(), head.size(), head.begin());
    base::store_le(head.data(), kBatchBlockAt + sbe::offset_of<Batch, "sequence">, sequence + judged.known);
    base::store_le(head.data(), kBatchBlockAt + sbe::offset_of<Batch, "count">, taken);
    if (!append(head, reader.rest(), taken)) {
        return ControlledAction::kAbort;
    }
    order_->on_taken(source, taken);
    if (!is_gateway) {
        order_->copies(source).take(said, known, sequence + count - 1);
        answered_ = answered;
    }
    tell_soon(source);
    ++counts_.batches;
    return ControlledAction::kContinue;
}

ControlledAction Leader::send_back(SourceId source) {
    tell_soon(source);
    tell_at_ = {};
    return ControlledAction::kContinue;
}

/// Its batch would stand in the log with another head than it says.
ControlledAction Leader::refuse_version(cluster::SessionId id) {
    if (cluster::ClientSessions::Session* session = sessions_.find(id);
        session != nullptr && !session->is_ending) {
        sessions_.end(*session, cluster::CloseReason::kServiceAction,
            "its batches are of another version: use the cluster's version of the library");
    }
    return refuse();
}

ControlledAction Leader::refuse_stranger(const sbe::Decoder<BatchRequest>& batch, const SourceState* source) {
    const cluster::SessionId id = batch.get<"clusterSessionId">();
    cluster::ClientSessions::Session* session = sessions_.find(id);
    if (session == nullptr || session->is_ending) {
        return refuse();
    }
    if (source != nullptr && source->has_session(id)) {
        return refuse();  // it was halted, and reads so in the log
    }
    if (source == nullptr || (batch.get<"epoch">() == source->epoch && !source->is_gone)) {
        sessions_.end(*session, cluster::CloseReason::kServiceAction,
            "it wrote as " +
                (source == nullptr ? "a source that nobody has opened" : "'" + source->name + "'") +
                ", which this session has not opened");
    } else if (session->egress->is_clear()) {
        // One that was fenced learns the present epoch, and ends by itself.
        tell_writer(id, *source);
    }
    return refuse();
}

ControlledAction Leader::hold(const sbe::Decoder<BatchRequest>& batch, bool is_gateway) {
    if (is_gateway && guard_.verdict() == InputGuard::Verdict::kRefuse) {
        return refuse_batch(batch, RefusalReason::kAway);
    }
    return ControlledAction::kAbort;
}

ControlledAction Leader::refuse_batch(const sbe::Decoder<BatchRequest>& batch, RefusalReason reason) {
    const SourceId source = batch.get<"source">();
    const std::uint64_t sequence = order_->next(source);
    const auto count = static_cast<std::uint16_t>(batch.get<"sequence">() + batch.get<"count">() - sequence);
    const bool was_logged = append_own<Refused>([&](auto& refused) {
        refused.template set<"sequence">(sequence)
            .template set<"source">(source)
            .template set<"count">(count)
            .template set<"epoch">(batch.get<"epoch">())
            .template set<"reason">(reason);
        refused.template data<"awaited">(
            reason == RefusalReason::kAway ? std::string_view(guard_.awaited()) : std::string_view());
    });
    if (!was_logged) {
        return ControlledAction::kAbort;
    }
    order_->on_taken(source, count);
    counts_.refused_in_log += count;
    if (const SourceState* from = applied_.find(source); from->kind == SourceKind::kGroup) {
        order_->copies(source).begin(order_->next(source) - 1);
    }
    tell_soon(source);
    return refuse();
}

}  // namespace fulmar::sequencer
