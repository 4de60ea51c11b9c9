#include "sequencer/leader/progress_sender.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "sequencer/leader/inbox_router.h"
#include "sequencer/order/inbox_schema.h"

namespace fulmar::sequencer {

void ProgressSender::on_elected(Instant now) {
    now_ = now;
    scheduled_.clear();
    postponed_.clear();
    owed_.clear();
    for (const SourceState& source : ports_.applied.sources()) {
        send_to_writers(source);
    }
}

void ProgressSender::schedule(SourceId source) {
    if (source >= owed_.size()) {
        owed_.resize(source + std::size_t{1});
    }
    if (!std::exchange(owed_[source].is_scheduled, true)) {
        scheduled_.insert(
            ports_.applied.find(source)->kind == SourceKind::kGroup ? scheduled_.begin() : scheduled_.end(),
            source);
    }
}

bool ProgressSender::postpone(SourceId source) {
    constexpr Duration kPostponedFor = milliseconds(20);
    if (inboxes_ == nullptr || !inboxes_->has_receipts(source) || ports_.admission.is_held(source, now_)) {
        return false;
    }
    if (!std::exchange(owed_[source].is_postponed, true)) {
        postponed_.push_back(source);
        postponed_due_ = earlier(postponed_due_, now_ + kPostponedFor);
    }
    return true;
}

void ProgressSender::schedule_postponed() {
    for (const SourceId source : postponed_) {
        owed_[source].is_postponed = false;
        schedule(source);
    }
    postponed_.clear();
    postponed_due_ = Instant::never();
}

void ProgressSender::send_scheduled() {
    FULMAR_SIM_ASSERT(std::ranges::count(owed_, true, &Owed::is_scheduled) == std::ssize(scheduled_),
        "each flagged source is in the list once");
    constexpr std::ptrdiff_t kInTurnMax = 16;
    constexpr Duration kInterval = milliseconds(1);
    due_ = now_ + kInterval;
    const std::ptrdiff_t count = std::min(std::ssize(scheduled_), kInTurnMax);
    const auto served = std::rotate(scheduled_.begin(), scheduled_.begin() + count, scheduled_.end());
    const auto end = std::remove_if(served, scheduled_.end(), [this](SourceId id) {
        const SourceState* source = ports_.applied.find(id);
        FULMAR_ASSERT(source != nullptr, "a source never leaves the order");
        send_to_writers(*source);
        owed_[id].is_scheduled = source->sequence + 1 < ports_.order->next(id) && !postpone(id);
        return !owed_[id].is_scheduled;
    });
    scheduled_.erase(end, scheduled_.end());
}

void ProgressSender::send_to_writers(const SourceState& source) const {
    for (const Writer& writer : source.writers) {
        // A writer with a backlog of replies is skipped, because a later Progress replaces this one.
        const cluster::ClientSessions::Session* session = ports_.sessions.find(writer.session);
        if (session != nullptr && session->egress->is_clear()) {
            send(writer.session, source);
        }
    }
}

void ProgressSender::send(cluster::SessionId session, const SourceState& source, bool is_left) const {
    ports_.sessions.post<ProgressAndQueue>(session, [&](auto& progress) {
        progress.template set<"leadershipTerm">(ports_.log.term())
            .template set<"clusterSessionId">(session)
            .template set<"source">(source.id)
            .template set<"epoch">(source.epoch)
            .template set<"next">(ports_.order->next(source.id))
            .template set<"sequenced">(
                FULMAR_PLANTED(kProgressToldEarly) ? ports_.order->next(source.id) - 1 : source.sequence);
        ports_.admission.describe(progress, source, is_left, now_);
    });
}

}  // namespace fulmar::sequencer
