// The answers that a sequencer's leader sends to writers.
#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "sequencer/leader/inbox_router.h"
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
    if (asker != nullptr && source.kind == SourceKind::kGateway && has_level(cluster::Level::kInbox)) {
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
    refuse_opening(session, open_id, denial.reason);
}

void Leader::refuse_opening(cluster::SessionId session, std::uint64_t open_id, std::string_view reason) {
    sessions_.post<OpenRefusal>(session, [&](auto& refusal) {
        refusal.template set<"clusterSessionId">(session).template set<"openId">(open_id);
        refusal.template data<"reason">(reason);
    });
}

void Leader::schedule_progress(SourceId source) {
    if (source >= owed_.size()) {
        owed_.resize(source + std::size_t{1});
    }
    if (!std::exchange(owed_[source].is_scheduled, true)) {
        scheduled_.insert(
            applied_.find(source)->kind == SourceKind::kGroup ? scheduled_.begin() : scheduled_.end(),
            source);
    }
}

void Leader::acknowledge(SourceId source) {
    if (source >= owed_.size() || (!owed_[source].is_scheduled && !postpone_progress(source))) {
        schedule_progress(source);
    }
}

inline bool Leader::postpone_progress(SourceId source) {
    constexpr Duration kPostponedFor = milliseconds(20);
    if (inboxes_ == nullptr || !inboxes_->has_receipts(source) || admission_.is_held(source, now_)) {
        return false;
    }
    if (!std::exchange(owed_[source].is_postponed, true)) {
        postponed_.push_back(source);
        postponed_due_ = earlier(postponed_due_, now_ + kPostponedFor);
    }
    return true;
}

void Leader::schedule_postponed() {
    for (const SourceId source : postponed_) {
        owed_[source].is_postponed = false;
        schedule_progress(source);
    }
    postponed_.clear();
    postponed_due_ = Instant::never();
}

void Leader::send_scheduled_progress() {
    FULMAR_SIM_ASSERT(std::ranges::count(owed_, true, &Owed::is_scheduled) == std::ssize(scheduled_),
        "each flagged source is in the list once");
    constexpr std::ptrdiff_t kInTurnMax = 16;
    const std::ptrdiff_t count = std::min(std::ssize(scheduled_), kInTurnMax);
    const auto served = std::rotate(scheduled_.begin(), scheduled_.begin() + count, scheduled_.end());
    const auto end = std::remove_if(served, scheduled_.end(), [this](SourceId id) {
        const SourceState* source = applied_.find(id);
        FULMAR_ASSERT(source != nullptr, "a source never leaves the order");
        broadcast_progress(*source);
        owed_[id].is_scheduled = source->sequence + 1 < order_->next(id) && !postpone_progress(id);
        return !owed_[id].is_scheduled;
    });
    scheduled_.erase(end, scheduled_.end());
}

void Leader::broadcast_progress(const SourceState& source) {
    for (const Writer& writer : source.writers) {
        // A writer with a backlog of replies is skipped, because a later Progress replaces this one.
        const cluster::ClientSessions::Session* session = sessions_.find(writer.session);
        if (session != nullptr && session->egress->is_clear()) {
            send_progress(writer.session, source);
        }
    }
}

void Leader::send_progress(cluster::SessionId session, const SourceState& source, bool is_left) {
    sessions_.post<ProgressAndQueue>(session, [&](auto& progress) {
        progress.template set<"leadershipTerm">(log_.term())
            .template set<"clusterSessionId">(session)
            .template set<"source">(source.id)
            .template set<"epoch">(source.epoch)
            .template set<"next">(order_->next(source.id))
            .template set<"sequenced">(
                FULMAR_PLANTED(kProgressToldEarly) ? order_->next(source.id) - 1 : source.sequence);
        admission_.describe(progress, source, is_left, now_);
    });
}

}  // namespace fulmar::sequencer
