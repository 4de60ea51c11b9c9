// The answers that a sequencer's leader sends to writers.
#include "base/plant.h"
#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {

namespace {

/// In told_: the source is in the list of those that have moved.
constexpr std::uint64_t kMoved = UINT64_MAX;

}  // namespace

void Leader::answer_opening(
    cluster::SessionId session, std::uint64_t open_id, const SourceState& source, std::int64_t position) {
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
    sessions_.post<OpenRefusal>(session, [&](auto& refusal) {
        refusal.template set<"clusterSessionId">(session).template set<"openId">(open_id);
        refusal.template data<"reason">(denial.reason);
    });
}

void Leader::tell_soon(SourceId source) {
    if (source >= told_.size()) {
        told_.resize(source + std::size_t{1});
    }
    if (told_[source] != kMoved) {
        told_[source] = kMoved;
        moved_.push_back(source);
    }
}

/// Those whose last message is not applied yet stay in the list.
void Leader::tell_moved() {
    std::erase_if(moved_, [this](SourceId id) {
        const SourceState* source = applied_.find(id);
        if (source == nullptr) {
            return true;
        }
        tell(*source);
        const bool is_applied = source->sequence + 1 >= order_->next(id);
        told_[id] = is_applied ? source->sequence : kMoved;
        return is_applied;
    });
}

void Leader::tell(const SourceState& source) {
    for (const Writer& writer : source.writers) {
        const cluster::ClientSessions::Session* session = sessions_.find(writer.session);
        if (session != nullptr &&
            session->egress->is_clear()) {  // else the next word says all that this would
            tell_writer(writer.session, source);
        }
    }
}

void Leader::tell_writer(cluster::SessionId session, const SourceState& source) {
    sessions_.post<Progress>(session, [&](auto& progress) {
        progress.template set<"leadershipTerm">(log_.term())
            .template set<"clusterSessionId">(session)
            .template set<"source">(source.id)
            .template set<"epoch">(source.epoch)
            .template set<"next">(order_->next(source.id))
            .template set<"sequenced">(
                FULMAR_PLANTED(kProgressToldEarly) ? order_->next(source.id) - 1 : source.sequence);
    });
}

}  // namespace fulmar::sequencer
