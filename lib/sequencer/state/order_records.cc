#include "sequencer/state/order_records.h"

#include <string>
#include <utility>
#include <vector>

#include "sequencer/order/encoded.h"
#include "sequencer/order/source_fields.h"
#include "sequencer/state/order_records_schema.h"

namespace fulmar::sequencer {
namespace member_snapshot {
namespace {

using cluster::YesNo;

/// Returns nothing if the replicas have never differed.
std::vector<std::byte> encode_dispute(const Dispute& dispute) {
    if (dispute.witnesses().empty() && dispute.settled() == 0 &&
        dispute.verdict() == Dispute::Verdict::kNone) {
        return {};
    }
    const std::size_t length = dispute.witnesses().size() * sbe::element_length<SnapshotDispute, "witnesses">;
    return encoded<SnapshotDispute>(length, [&](sbe::Encoder<SnapshotDispute>& to) {
        to.set<"settled">(dispute.settled()).set<"verdict">(dispute.verdict());
        auto witnesses = to.group<"witnesses">();
        for (const Witness& witness : dispute.witnesses()) {
            witnesses.add()
                .set<"clusterSessionId">(witness.session)
                .set<"atIndex">(witness.at_index)
                .set<"own">(witness.own_digest)
                .set<"logged">(witness.logged_digest);
        }
    });
}

std::vector<std::byte> encode_source(const SourceState& source) {
    const auto fenced = std::as_bytes(std::span(source.fenced));
    const std::size_t length = source.name.size() + fenced.size() + source.principal.size();
    auto record = encoded<SnapshotSource>(length, [&](sbe::Encoder<SnapshotSource>& to) {
        put_source_fields<YesNo>(to, source);
        to.set<"isHalted">(source.is_halted ? YesNo::kYes : YesNo::kNo).data<"principal">(source.principal);
    });
    const std::vector<std::byte> dispute = encode_dispute(source.dispute);
    record.insert(record.end(), dispute.begin(), dispute.end());
    return record;
}

void write_order(const OrderState& order, SnapshotWriter& out) {
    out.write(encoded<SnapshotOrder>(0, [&](sbe::Encoder<SnapshotOrder>& to) {
        to.set<"index">(order.index()).set<"timestamp">(order.time_ns());
    }));
}

void write_source(const SourceState& source, SnapshotWriter& out) {
    out.write(encode_source(source));
    for (const Writer& writer : source.writers) {
        out.write(
            encoded<SnapshotSourceWriter>(writer.replica.size(), [&](sbe::Encoder<SnapshotSourceWriter>& to) {
                to.set<"clusterSessionId">(writer.session)
                    .set<"openId">(writer.open_id)
                    .data<"replica">(writer.replica);
            }));
    }
    for (const ReplicaSnapshot& snapshot : source.snapshots) {
        out.write(encoded<SnapshotReplica>(snapshot.replica.size(), [&](sbe::Encoder<SnapshotReplica>& to) {
            to.set<"logPosition">(snapshot.position).data<"replica">(snapshot.replica);
        }));
    }
}

Unexpected<Error> invalid(std::string_view why) {
    return fail(ErrorCode::kGeneric, std::string(why));
}

Status restore_dispute(OrderState& order, std::span<const std::byte> bytes) {
    const auto dispute = sbe::Decoder<SnapshotDispute>::decode(bytes);
    if (!dispute || !sbe::known<DisputeVerdictType>(dispute->get<"verdict">())) {
        return invalid("its list of diverged replicas is damaged");
    }
    std::vector<Witness> witnesses;
    for (const auto witness : dispute->group<"witnesses">()) {
        witnesses.push_back({.session = witness.get<"clusterSessionId">(),
            .at_index = witness.get<"atIndex">(),
            .own_digest = witness.get<"own">(),
            .logged_digest = witness.get<"logged">()});
    }
    order.restore(Dispute(dispute->get<"verdict">(), dispute->get<"settled">(), std::move(witnesses)));
    return Done{};
}

// In each of these, `rest` is what follows the message in its record.

Status restore(
    OrderState& order, const sbe::Decoder<SnapshotOrder>& head, std::span<const std::byte> /*rest*/) {
    order.restore(head.get<"index">(), head.get<"timestamp">());
    return Done{};
}

Status restore(
    OrderState& order, const sbe::Decoder<SnapshotSource>& source, std::span<const std::byte> rest) {
    const auto principal = source.data<"principal">();
    SourceState state = source_of(source);
    state.is_halted = source.get<"isHalted">() == YesNo::kYes;
    state.principal.assign(principal.begin(), principal.end());
    if (!order.restore(std::move(state))) {
        return invalid("its source does not follow the one before");
    }
    order.restore_fenced(source.data<"fenced">());
    return rest.empty() ? Status(Done{}) : restore_dispute(order, rest);
}

Status restore(OrderState& order, const sbe::Decoder<SnapshotSourceWriter>& writer,
    std::span<const std::byte> /*rest*/) {
    order.restore(Writer{.session = writer.get<"clusterSessionId">(),
        .open_id = writer.get<"openId">(),
        .replica = std::string(writer.data<"replica">())});
    return Done{};
}

Status restore(
    OrderState& order, const sbe::Decoder<SnapshotReplica>& snapshot, std::span<const std::byte> /*rest*/) {
    order.restore(ReplicaSnapshot{std::string(snapshot.data<"replica">()), snapshot.get<"logPosition">()});
    return Done{};
}

template <class M>
Status restore_as(OrderState& order, std::span<const std::byte> record, bool is_in_place) {
    if (!is_in_place) {
        return invalid("it comes at the wrong place");
    }
    const auto message = sbe::Decoder<M>::decode(record);
    if (!message) {
        return invalid(sbe::to_string(message.error().fault));
    }
    return restore(order, *message, record.subspan(message->encoded_length()));
}

}  // namespace
}  // namespace member_snapshot

bool write_order_records(const OrderState& order, std::size_t part, SnapshotWriter& writer) {
    if (order.index() == 0) {
        return false;
    }
    if (part == 0) {
        member_snapshot::write_order(order, writer);
    }
    if (part >= order.sources().size()) {
        return false;
    }
    member_snapshot::write_source(order.sources()[part], writer);
    return true;
}

Status OrderLoader::load(std::uint16_t template_id, std::span<const std::byte> record) {
    namespace of = member_snapshot;
    const bool has_source = !order_.sources().empty();
    switch (template_id) {
        case of::SnapshotOrder::kId:
            return of::restore_as<of::SnapshotOrder>(order_, record, !std::exchange(has_begun_, true));
        case of::SnapshotSource::kId: return of::restore_as<of::SnapshotSource>(order_, record, has_begun_);
        case of::SnapshotSourceWriter::kId:
            return of::restore_as<of::SnapshotSourceWriter>(order_, record, has_source);
        case of::SnapshotReplica::kId: return of::restore_as<of::SnapshotReplica>(order_, record, has_source);
        default: return of::invalid("its kind is unknown: it is of a newer version");
    }
}

}  // namespace fulmar::sequencer
