// How a sequencer's leader answers a writer's opening.
#include "base/plant.h"
#include "sequencer/leader/leader.h"
#include "sequencer/order/inbox_schema.h"

namespace fulmar::sequencer {

void Leader::answer_opening(
    cluster::SessionId session, std::uint64_t open_id, const SourceState& source, std::int64_t position) {
    FULMAR_SIM_ASSERT(source.epoch > 0 && !source.is_gone, "a source with a writer is open");
    if (history_ != nullptr && source.kind == SourceKind::kGateway) {
        const cluster::HistoryId history = history_->id();
        sessions_.post<OpenHistory>(session, [&](auto& message) {
            message.template set<"clusterSessionId">(session)
                .template set<"openId">(open_id)
                .template set<"historyHigh">(history.high)
                .template set<"historyLow">(history.low)
                .template set<"term">(log_.term());
        });
    }
    const cluster::ClientSessions::Session* asker = sessions_.find(session);
    if (asker != nullptr && source.kind == SourceKind::kGateway) {
        sessions_.post<InboxOffer>(session, [&](auto& offer) {
            offer.template set<"clusterSessionId">(session)
                .template set<"openId">(open_id)
                .template set<"logTermLength">(sessions_.options().log_term_length)
                .template set<"isTenant">(static_cast<std::uint8_t>(asker->is_tenant));
            offer.template data<"name">(source.name);
        });
    }
    sessions_.post<OpenAnswer>(session, [&](auto& answer) {
        answer.template set<"clusterSessionId">(session)
            .template set<"openId">(open_id)
            .template set<"source">(source.id)
            .template set<"epoch">(source.epoch)
            .template set<"sequence">(source.sequence)
            .template set<"previous">(source.previous)
            .template set<"previousIndex">(source.previous_index)
            .template set<"index">(applied_.index())
            .template set<"position">(position);
    });
}

void Leader::deny(cluster::SessionId session, std::uint64_t open_id, const WriterDenial& denial) {
    sessions_.post<Denial>(session, [&](auto& message) {
        message.template set<"clusterSessionId">(session)
            .template set<"openId">(open_id)
            .template set<"cause">(denial.cause);
    });
    refuse_opening(sessions_, session, open_id, denial.reason);
}

}  // namespace fulmar::sequencer
