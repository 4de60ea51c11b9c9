#include "cluster_member/operators/operator_answers.h"

namespace fulmar::cluster {

bool OperatorAnswers::prepare(OperatorHandler& handler, OperatorVerb verb, std::int32_t argument) {
    return handler.prepare_answer(
        verb == OperatorVerb::kStatus && argument != kAskForZones && argument != kAskForMembers);
}

std::span<const std::byte> OperatorAnswers::status(
    OperatorHandler& handler, const OperatorQuestion& question, Instant now) {
    const std::int64_t id = question.correlation_id;
    if (question.verb == OperatorVerb::kStatus && question.argument == kAskForZones) {
        sbe::Encoder<ZonesAnswer> answer(buffer_);
        answer.set<"correlationId">(id);
        handler.on_zones(answer);
        const auto bytes = answer.finish();
        return bytes ? *bytes : outcome(id, {"the list of zones is longer than 8 KiB: run fewer standbys"});
    }
    if (question.verb == OperatorVerb::kStatus && question.argument == kAskForMembers) {
        sbe::Encoder<MembersAnswer> answer(buffer_);
        answer.set<"correlationId">(id);
        handler.on_members(answer);
        const auto bytes = answer.finish();
        return bytes ? *bytes
                     : outcome(id, {"the list of members is longer than 8 KiB: give them shorter addresses"});
    }
    if (question.verb == OperatorVerb::kStatus) {
        sbe::Encoder<StatusAnswer> answer(buffer_);
        answer.set<"correlationId">(id);
        handler.on_status(answer);
        const auto bytes = answer.finish();
        return bytes ? *bytes
                     : outcome(id, {"the status is longer than 8 KiB: give the members shorter addresses"});
    }
    if (layer_ == nullptr) {
        return outcome(id, kUnknownCommand);
    }
    const auto bytes = layer_->answer(question, now, buffer_);
    return bytes ? *bytes : outcome(id, {bytes.error().message});
}

std::span<const std::byte> OperatorAnswers::outcome(
    std::int64_t correlation_id, const CommandOutcome& outcome) {
    sbe::Encoder<OperatorAnswer> answer(buffer_);
    answer.set<"correlationId">(correlation_id).set<"isTransient">(outcome.is_transient ? 1 : 0);
    answer.data<"refusal">(outcome.refusal.substr(0, kAnswerMax - sbe::encoded_length<OperatorAnswer>));
    return *answer.finish();
}

}  // namespace fulmar::cluster
