#include "sequencer/state/member_order.h"

#include <string>
#include <type_traits>

#include "base/bytes.h"
#include "cluster/cluster_schema.h"
#include "sequencer/state/order_records_schema.h"

namespace fulmar::sequencer {

Status MemberOrder::apply(std::span<const std::byte> message, std::int64_t position) {
    if (message.size() < sbe::header_length<Tick>) {
        return Done{};
    }
    switch (base::load_le<std::uint16_t>(message.data(), cluster::kSchemaIdAt)) {
        case SequencerSchema::kId: return apply_event(message);
        case KeepingSchema::kId: return claims_.apply(message, position, order_);
        default: return Done{};
    }
}

template <class M>
Status MemberOrder::apply_as(std::span<const std::byte> event) {
    const auto decoded = sbe::Decoder<M>::decode(event);
    if (!decoded) {
        return fail(ErrorCode::kGeneric,
            std::string(M::kName) + ": " + std::string(sbe::to_string(decoded.error().fault)));
    }
    if constexpr (std::is_same_v<M, Opened>) {
        const SourceState* opened = nullptr;
        return apply(*decoded, opened, {});
    } else if constexpr (std::is_same_v<M, Batch>) {
        return apply(*decoded, event);
    } else if constexpr (std::is_same_v<M, Refused>) {
        FULMAR_TRY_VOID(order_.apply(*decoded));
        claims_.on_refused(*order_.find(decoded->template get<"source">()));
        return Done{};
    } else {
        return order_.apply(*decoded);
    }
}

Status MemberOrder::apply_event(std::span<const std::byte> event) {
    const auto template_id = base::load_le<std::uint16_t>(event.data(), cluster::kTemplateIdAt);
    switch (template_id) {
        case Batch::kId: return apply_as<Batch>(event);
        case Opened::kId: return apply_as<Opened>(event);
        case Gone::kId: return apply_as<Gone>(event);
        case Refused::kId: return apply_as<Refused>(event);
        case Tick::kId: return apply_as<Tick>(event);
        case StateHash::kId: return apply_as<StateHash>(event);
        case Diverged::kId: return apply_as<Diverged>(event);
        case Snapshot::kId: return apply_as<Snapshot>(event);
        case Instruction::kId: return apply_as<Instruction>(event);
        default: break;
    }
    return fail(ErrorCode::kGeneric, "event " + std::to_string(template_id) +
                                         " of a sequencer is unknown here: the log is of a newer version");
}

Status MemberOrder::apply(
    const sbe::Decoder<Opened>& event, const SourceState*& opened, std::span<const std::byte> principal) {
    FULMAR_TRY_VOID(order_.apply(event, opened, principal));
    if (opened != nullptr && !opened->is_halted) {
        claims_.on_opened(opened->name);
    }
    return Done{};
}

void MemberOrder::on_branch(const cluster::Branch& branch) {
    const BranchEffect effect = branch.cause == cluster::BranchCause::kRestored ? BranchEffect::kRestored
                                : branch.has_cut()                              ? BranchEffect::kCut
                                                                                : BranchEffect::kNone;
    // The claims of a plain cluster stay empty. Its order is empty at every branch.
    if (order_.index() > 0 || claims_.last_id() > 0) {
        claims_.on_branch(branch.position, effect, order_);
    }
}

bool MemberOrder::take_snapshot(std::size_t part, SnapshotWriter& writer) const {
    // The order has a part for each source. The part after those ends it, and begins the claims.
    const std::size_t sources = order_.sources().size();
    return (part <= sources && write_order_records(order_, part, writer)) ||
           write_claim_records(claims_, part - sources, writer);
}

bool MemberOrder::owns_record(std::uint16_t template_id) {
    return ClaimsLoader::takes(template_id) || (template_id >= member_snapshot::SnapshotOrder::kId &&
                                                   template_id <= member_snapshot::SnapshotDispute::kId);
}

Status MemberOrder::load_snapshot(std::uint16_t template_id, std::span<const std::byte> record) {
    return ClaimsLoader::takes(template_id) ? claims_loader_.load(template_id, record)
                                            : order_loader_.load(template_id, record);
}

}  // namespace fulmar::sequencer
