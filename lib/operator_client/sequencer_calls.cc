#include "operator_client/sequencer_calls.h"

#include <utility>
#include <vector>

#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::operator_client {
namespace {

using sequencer::ControlOutcome;

/// The leader says itself when a command takes too long. Its answer may come this long after the deadline.
constexpr Duration kOutcomeTimeout = seconds(2);

CallProgress<ControlOutcome> conclude(ControlOutcome outcome, const Reach& reach) {
    if (!outcome.refusal.empty()) {
        return Unexpected{CallError(CallCause::kOther, reach.complete(outcome.refusal))};
    }
    outcome.explanation = reach.complete(outcome.explanation);
    outcome.unchecked = reach.complete(outcome.unchecked);
    return std::optional(std::move(outcome));
}

}  // namespace

SequencerCall::SequencerCall(LocalConnection& connection, sequencer::ControlCommand command, Instant now)
    : connection_(connection),
      command_(std::move(command)),
      deadline_(now + connection.timeout()),
      status_(connection, deadline_) {}

CallProgress<ControlOutcome> SequencerCall::poll(Instant now) {
    FULMAR_TRY(status, status_.poll(now));
    if (status && term_) {
        return check(*status, now);
    }
    if (status) {
        give(*status, now);
    }
    return std::optional<ControlOutcome>();
}

void SequencerCall::give(const MemberStatus& status, Instant now) {
    connection_.begin_command(command_, deadline_ - now);
    term_ = status->get<"term">();
    status_ = StatusCall(connection_, std::nullopt, now + kRepeatPause);
}

CallProgress<ControlOutcome> SequencerCall::check(const MemberStatus& status, Instant now) {
    std::optional<AnswerBytes> bytes = connection_.take_command_answer();
    const bool must_repeat = bytes || status->get<"term">() != term_;
    if (bytes) {
        FULMAR_TRY(answer, MemberAnswer<cluster::OperatorAnswer>::read(*std::move(bytes)));
        ControlOutcome outcome = sequencer::decode_outcome(
            command_, answer->data<"refusal">(), answer->get<"isTransient">().value_or(0) != 0);
        if (!outcome.is_transient || now > deadline_) {
            return conclude(std::move(outcome), connection_.reach());
        }
    }
    if (now > (must_repeat ? deadline_ : deadline_ + kOutcomeTimeout)) {
        return Unexpected{outcome_overdue()};
    }
    if (must_repeat) {
        term_.reset();
    }
    status_ =
        StatusCall(connection_, must_repeat ? std::optional(deadline_) : std::nullopt, now + kRepeatPause);
    return std::optional<ControlOutcome>();
}

CallError SequencerCall::interrupted() const {
    return term_ ? outcome_abandoned() : status_.interrupted();
}

SequencerSessionCall::SequencerSessionCall(
    cluster_client::Session& session, sequencer::ControlCommand command, Options options)
    : session_(session), command_(std::move(command)), options_(std::move(options)) {
    session_.set_companion(this);
}

CallProgress<ControlOutcome> SequencerSessionCall::poll(Instant now) {
    (void)session_.poll(now);
    if (!is_sent_ && session_.is_open()) {
        const std::vector<std::byte> request = sequencer::encode_session_command(
            command_, session_.id(), options_.correlation_id, options_.deadline - now);
        const std::span<const std::byte> bytes(request);
        is_sent_ = session_.offer_as_is({&bytes, 1}).is_ok();
    }
    if (!session_.is_open()) {
        return Unexpected{Error(*session_.error())};
    }
    if (outcome_) {
        session_.close();
        return conclude(*std::move(outcome_), options_.reach);
    }
    if (now > options_.deadline + kOutcomeTimeout) {
        return Unexpected{interrupted()};
    }
    return std::optional<ControlOutcome>();
}

CallError SequencerSessionCall::interrupted() {
    return {CallCause::kOther, "the cluster has not answered; is it a sequencer?"};
}

void SequencerSessionCall::on_message(std::span<const std::byte> message) {
    const auto answer = sbe::Decoder<sequencer::ControlAnswer>::decode(message);
    if (answer && answer->get<"clusterSessionId">() == session_.id() &&
        answer->get<"correlationId">() == options_.correlation_id) {
        outcome_ = sequencer::decode_outcome(command_, answer->data<"refusal">());
    }
}

}  // namespace fulmar::operator_client
