#include "operator_client/calls.h"

#include "cluster/backup_schema.h"
#include "cluster/member_record_schema.h"
#include "cluster/view_schema.h"
#include "cluster/visit_schema.h"
#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::operator_client {

Request request_for(const sequencer::StatusQuestion& question) {
    const cluster::OperatorQuestion encoded = sequencer::encode_question(question);
    Request request{encoded.verb, encoded.argument};
    if (question.is_for_leader) {
        request.rest.resize(sbe::encoded_length<cluster::ForLeader>);
        (void)sbe::Encoder<cluster::ForLeader>(request.rest).finish();
    }
    return request;
}

Request request_for(const ClusterCommand& command) {
    if (!command.backup.empty()) {
        return {command.verb, command.member,
            cluster::encode_visit<cluster::RetireBackup>(
                [&command](
                    sbe::Encoder<cluster::RetireBackup>& retire) { retire.data<"name">(command.backup); })};
    }
    if (command.address.empty()) {
        return {command.verb, command.member};
    }
    return {command.verb, command.member,
        cluster::encode_visit<cluster::SeatWanted>([&command](sbe::Encoder<cluster::SeatWanted>& wanted) {
            wanted.data<"address">(command.address).data<"ingress">(command.ingress);
        })};
}

CallError outcome_overdue() {
    return {CallCause::kOther,
        "the leader has not answered in time, so the command may or may not have been carried out: look at the "
        "status, and give it again"};
}

CallError outcome_abandoned() {
    return {CallCause::kOther, "interrupted: the command may still be carried out"};
}

CallProgress<AnswerBytes> RequestCall::poll(Instant now) {
    if (!deadline_) {
        if (now < start_) {
            return std::optional<AnswerBytes>();
        }
        deadline_ = now + connection_->timeout();
        connection_->begin(request_);
    }
    FULMAR_TRY(answer, connection_->poll(now));
    if (!answer && now > *deadline_) {
        return Unexpected{may_take_effect() ? outcome_overdue() : connection_->silence()};
    }
    return answer;
}

CallError RequestCall::interrupted() const {
    return may_take_effect() ? outcome_abandoned()
                             : CallError(CallCause::kSilence, "interrupted before the member answered");
}

bool RequestCall::may_take_effect() const {
    return deadline_ && !cluster::is_question(request_.verb) && connection_->may_have_arrived();
}

StatusCall::StatusCall(Connection& connection, std::optional<Instant> leader_deadline, Instant start)
    : connection_(&connection),
      leader_deadline_(leader_deadline),
      request_(connection, request_for(sequencer::StatusQuestion{}), start) {}

CallProgress<MemberStatus> StatusCall::poll(Instant now) {
    FULMAR_TRY(answer, request_.poll(now));
    if (!answer) {
        return std::optional<MemberStatus>();
    }
    FULMAR_TRY(status, MemberStatus::read(*std::move(answer)));
    if (!leader_deadline_ || status->get<"leaderId">() >= 0) {
        return std::optional(std::move(status));
    }
    if (now > *leader_deadline_) {
        return Unexpected{no_leader()};
    }
    was_leaderless_ = true;
    request_ = RequestCall(*connection_, request_for(sequencer::StatusQuestion{}), now + kRepeatPause);
    return std::optional<MemberStatus>();
}

CallError StatusCall::interrupted() const {
    return was_leaderless_ ? no_leader() : request_.interrupted();
}

CallError StatusCall::no_leader() const {
    return {CallCause::kOther,
        "there is no leader now: " + connection_->reach().advised("cluster status") +
            " says why; a new member may not know the leader, so if another member leads, run this command on its host"};
}

ClusterCall::ClusterCall(Connection& connection, const ClusterCommand& command, Instant now)
    : connection_(connection),
      request_(request_for(command)),
      deadline_(now + connection.timeout()),
      status_(status_call(now)),
      command_(connection, request_) {}

StatusCall ClusterCall::status_call(Instant start) const {
    return StatusCall(
        connection_, needs_leader(request_.verb) ? std::optional(deadline_) : std::nullopt, start);
}

CallProgress<Done> ClusterCall::poll(Instant now) {
    if (!before_) {
        FULMAR_TRY(status, status_.poll(now));
        if (!status) {
            return std::optional<Done>();
        }
        before_ = std::move(status);
    }
    FULMAR_TRY(answer, command_.poll(now));
    if (!answer) {
        return std::optional<Done>();
    }
    FULMAR_TRY(outcome, MemberAnswer<cluster::OperatorAnswer>::read(*std::move(answer)));
    if (outcome->data<"refusal">().empty()) {
        return std::optional(Done{});
    }
    last_refusal_.emplace(CallCause::kOther, connection_.reach().complete(outcome->data<"refusal">()));
    const bool is_transient = outcome->get<"isTransient">().value_or(0) != 0;
    if (!is_transient || now > deadline_) {
        return Unexpected{*last_refusal_};
    }
    before_.reset();
    status_ = status_call(now + kRepeatPause);
    command_ = RequestCall(connection_, request_);
    return std::optional<Done>();
}

CallError ClusterCall::interrupted() const {
    if (before_) {
        return command_.interrupted();
    }
    return last_refusal_ ? *last_refusal_ : status_.interrupted();
}

}  // namespace fulmar::operator_client
