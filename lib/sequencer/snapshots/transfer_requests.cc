#include "sequencer/snapshots/transfer_requests.h"

#include <algorithm>
#include <memory>

#include "fulmar/sbe/dispatch.h"
#include "sequencer/order/transfer_schema.h"

namespace fulmar::sequencer {
namespace {

void send_progress(cluster::VisitReply reply, const Uploads::Answer& answer) {
    if (answer.fault != cluster::VisitFault::kNone) {
        return reply.refuse(answer.fault, answer.text);
    }
    reply.answer(cluster::encode_visit<SnapshotProgress>(
        [&](auto& progress) {
            progress.template set<"received">(answer.received).template set<"isKept">(answer.is_kept ? 1 : 0);
        },
        sbe::encoded_length<SnapshotProgress>));
}

/// Refuses the visit if this member takes no snapshots now.
bool takes_uploads(cluster::Visit& visit, const TransferContext& context) {
    if (!context.leads) {
        visit.refuse(cluster::VisitFault::kNotLeader, "only the leader takes snapshots");
    } else if (!context.keeps_snapshots) {
        visit.refuse(cluster::VisitFault::kRefused,
            "the members keep no snapshots at the cluster's level: run `fulmar cluster upgrade`");
    }
    return !visit.is_taken();
}

Uploads::Sender sender_of(const cluster::Visit& visit, std::string_view replica = {}) {
    return {visit.visitor_id(), replica, visit.principal(), visit.peer()};
}

void on_transfer(
    cluster::Visit& visit, const TransferContext& context, const sbe::Decoder<SnapshotOffer>& offer) {
    if (visit.require(cluster::Right::kStoreSnapshot) && takes_uploads(visit, context)) {
        const Uploads::Sender sender = sender_of(visit, offer.data<"replica">());
        send_progress(visit.defer(), context.uploads.offer(snapshot_of(offer), sender, context.now));
    }
}

void on_transfer(
    cluster::Visit& visit, const TransferContext& context, const sbe::Decoder<SnapshotPart>& part) {
    if (visit.require(cluster::Right::kStoreSnapshot) && takes_uploads(visit, context)) {
        context.uploads.part(SnapshotKey::in(part), sender_of(visit), part.get<"offset">(),
            part.data<"bytes">(), context.now,
            [reply = std::make_shared<cluster::VisitReply>(visit.defer())](
                const Uploads::Answer& answer) { send_progress(std::move(*reply), answer); });
    }
}

void on_transfer(
    cluster::Visit& visit, const TransferContext& context, const sbe::Decoder<SnapshotFinish>& finish) {
    if (visit.require(cluster::Right::kStoreSnapshot) && takes_uploads(visit, context)) {
        send_progress(
            visit.defer(), context.uploads.finish(SnapshotKey::in(finish), sender_of(visit), context.now));
    }
}

void on_transfer(
    cluster::Visit& visit, const TransferContext& context, const sbe::Decoder<SnapshotRead>& read) {
    const SnapshotKey key = SnapshotKey::in(read);
    const auto offset = static_cast<std::int64_t>(read.get<"offset">());
    const auto max = static_cast<std::int32_t>(std::min<std::uint32_t>(read.get<"max">(), INT32_MAX));
    if (const auto file = context.uploads.arriving(key)) {
        return context.chunks.serve(visit, *file, offset, max);
    }
    switch (context.keeps_snapshots ? context.files.use(key, context.now) : KeptFiles::Holding::kMissing) {
        case KeptFiles::Holding::kMissing:
            return visit.refuse(cluster::VisitFault::kGone, "the member does not hold " + key.file_name());
        case KeptFiles::Holding::kUnknown:
            return visit.refuse(cluster::VisitFault::kAgain, "the member is checking " + key.file_name());
        case KeptFiles::Holding::kHeld: return context.chunks.serve(visit, key.file_name(), offset, max);
    }
}

void on_transfer(
    cluster::Visit& visit, const TransferContext& context, const sbe::Decoder<ArrivalQuery>& query) {
    if (!takes_uploads(visit, context)) {
        return;
    }
    const KeptSnapshot* snapshot = context.uploads.under_way(SnapshotKey::in(query));
    if (snapshot == nullptr) {
        return visit.refuse(cluster::VisitFault::kGone, "no replica is sending this snapshot");
    }
    visit.defer().answer(encoded<SnapshotArriving>(0, [snapshot](auto& to) { put_snapshot(to, *snapshot); }));
}

// These two are answers, and no requests.
void on_transfer(cluster::Visit& /*visit*/, const TransferContext& /*desk*/,
    const sbe::Decoder<SnapshotArriving>& /*arriving*/) {}
void on_transfer(cluster::Visit& /*visit*/, const TransferContext& /*desk*/,
    const sbe::Decoder<SnapshotProgress>& /*progress*/) {}

}  // namespace

void answer_transfer(cluster::Visit& visit, const TransferContext& context) {
    // A request that cannot be decoded stays untouched, and the visitor is told kUnknown.
    (void)sbe::dispatch<TransferMessages>(
        visit.request(), [&](const auto& request) { on_transfer(visit, context, request); });
}

}  // namespace fulmar::sequencer
