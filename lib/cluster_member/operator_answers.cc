#include "cluster_member/operator_answers.h"

#include "sequencer/leader/status.h"

namespace fulmar::cluster {

template <class M>
std::span<const std::byte> OperatorAnswers::finish(sbe::Encoder<M>& answer, std::int64_t correlation_id) {
    const auto bytes = answer.finish();
    return bytes ? *bytes
                 : outcome(correlation_id,
                       {"the status is longer than 8 KiB: give the members shorter addresses"});
}

std::span<const std::byte> OperatorAnswers::status(
    OperatorHandler& handler, std::int64_t correlation_id, OperatorVerb verb, std::int32_t first) {
    if (verb == OperatorVerb::kStatus) {
        sbe::Encoder<StatusAnswer> answer(buffer_);
        answer.set<"correlationId">(correlation_id);
        handler.on_status(answer);
        return finish(answer, correlation_id);
    }
    if (verb == OperatorVerb::kStandbys) {
        sbe::Encoder<StandbysAnswer> answer(buffer_);
        answer.set<"correlationId">(correlation_id);
        sequencer::tell_standbys(
            answer, applied_, sequencer_, kAnswerMax - sbe::encoded_length<StandbysAnswer>);
        return finish(answer, correlation_id);
    }
    sbe::Encoder<SequencerAnswer> answer(buffer_);
    answer.set<"correlationId">(correlation_id);
    const Status done =
        handler.on_sequencer(answer, first, kAnswerMax - sbe::encoded_length<SequencerAnswer>);
    return done ? finish(answer, correlation_id) : outcome(correlation_id, {done.error().message});
}

std::span<const std::byte> OperatorAnswers::outcome(
    std::int64_t correlation_id, const CommandOutcome& outcome) {
    sbe::Encoder<OperatorAnswer> answer(buffer_);
    answer.set<"correlationId">(correlation_id).set<"isTransient">(outcome.is_transient ? 1 : 0);
    answer.data<"refusal">(outcome.refusal.substr(0, kAnswerMax - sbe::encoded_length<OperatorAnswer>));
    return *answer.finish();
}

}  // namespace fulmar::cluster
