// The answers that a sequencer's leader sends to writers.
#include "base/plant.h"
#include "sequencer/leader/leader.h"

namespace fulmar::cluster {

using sequencer::SourceState;

namespace {

/// In told_: the source is in the list of those that have moved.
constexpr std::uint64_t kMoved = UINT64_MAX;

}  // namespace

void SequencerDesk::answer_opening(
    SessionId session, std::uint64_t open_id, const SourceState& source, std::int64_t position) {
    sessions_.post<sequencer::OpenAnswer>(session, [&](auto& answer) {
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

void SequencerDesk::deny(SessionId session, std::uint64_t open_id, const WriterDenial& denial) {
    sessions_.post<sequencer::Denial>(session, [&](auto& message) {
        message.template set<"clusterSessionId">(session)
            .template set<"openId">(open_id)
            .template set<"cause">(denial.cause);
    });
    sessions_.post<sequencer::OpenRefusal>(session, [&](auto& refusal) {
        refusal.template set<"clusterSessionId">(session).template set<"openId">(open_id);
        refusal.template data<"reason">(denial.reason);
    });
}

void SequencerDesk::tell_soon(SourceId source) {
    if (source >= told_.size()) {
        told_.resize(source + std::size_t{1});
    }
    if (told_[source] != kMoved) {
        told_[source] = kMoved;
        moved_.push_back(source);
    }
}

/// Those whose last message is not applied yet stay in the list.
void SequencerDesk::tell_moved() {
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

void SequencerDesk::tell(const SourceState& source) {
    for (const sequencer::Writer& writer : source.writers) {
        const ClientSessions::Session* session = sessions_.find(writer.session);
        if (session != nullptr &&
            session->egress->is_clear()) {  // else the next word says all that this would
            tell_writer(writer.session, source);
        }
    }
}

void SequencerDesk::tell_writer(SessionId session, const SourceState& source) {
    sessions_.post<sequencer::Progress>(session, [&](auto& progress) {
        progress.template set<"leadershipTerm">(log_.term())
            .template set<"clusterSessionId">(session)
            .template set<"source">(source.id)
            .template set<"epoch">(source.epoch)
            .template set<"next">(order_->next(source.id))
            .template set<"sequenced">(
                FULMAR_PLANTED(kProgressToldEarly) ? order_->next(source.id) - 1 : source.sequence);
    });
}

}  // namespace fulmar::cluster
