#include "sequencer/leader/control/control_requests.h"

#include <algorithm>

#include "sequencer/leader/control/operator_commands.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {
namespace {

/// Returns why the request is rejected outright, or an empty text.
std::string_view find_fault(
    const sbe::Decoder<ControlRequest>& request, bool is_admin, const cluster::MemberOptions& options) {
    if (!is_admin) {
        return options.admins.empty()
                   ? "the members' configuration has no `admins`: run the command on a member's machine, without "
                     "--members and with its `driver-dir` as --dir"
                   : "only the `admins` in the members' configuration may do this: log in as one of them, or run the "
                     "command on a member's machine, without --members and with its `driver-dir` as --dir";
    }
    if (std::max(request.data<"name">().size(), request.data<"replica">().size()) > Leader::kNameMax) {
        return "names have at most 255 characters";
    }
    return sbe::known<ControlVerbType>(request.get<"verb">())
               ? ""
               : "this member does not know that command, because it runs an older version: upgrade it";
}

void pass_on(const sbe::Decoder<ControlRequest>& request, const ControlContext& context) {
    const auto done = [&sessions = context.sessions, session = request.get<"clusterSessionId">(),
                          id = request.get<"correlationId">()](const cluster::CommandOutcome& outcome) {
        // A former leader has no sessions, and the operator's tool asks the next one.
        if (sessions.find(session) != nullptr) {
            answer_operator(sessions, session, id, outcome.refusal);
        }
    };
    if (context.commands == nullptr) {
        return done(cluster::kUnknownCommand);
    }
    context.commands->log(
        step_of(request, context.sessions), nanoseconds(request.get<"timeout">()), context.now, done);
}

}  // namespace

ReplicaInstructions::Step step_of(
    const sbe::Decoder<ControlRequest>& request, cluster::ClientSessions& sessions) {
    return {.verb = request.get<"verb">(),
        .application = std::string(request.data<"name">()),
        .replica = std::string(request.data<"replica">()),
        .author = cluster::login_author(sessions.find(request.get<"clusterSessionId">())->principal)};
}

void answer_operator(cluster::ClientSessions& sessions, cluster::SessionId session,
    std::int64_t correlation_id, std::string_view refusal) {
    sessions.post<ControlAnswer>(session, [&](auto& message) {
        message.template set<"clusterSessionId">(session).template set<"correlationId">(correlation_id);
        message.template data<"refusal">(refusal);
    });
}

ControlledAction execute(std::span<const std::byte> message, const ControlContext& context) {
    const auto request = sbe::Decoder<ControlRequest>::decode(message);
    const cluster::SessionId id = request ? request->get<"clusterSessionId">() : -1;
    cluster::ClientSessions::Session* session = context.sessions.find(id);
    if (session == nullptr || session->is_ending ||
        !context.sessions.admit(*session, context.peer, cluster::Right::kSession)) {
        return ControlledAction::kContinue;  // The operator's tool asks the current leader again.
    }
    session->heard = context.now;
    const auto correlation_id = request->get<"correlationId">();
    const std::string_view fault =
        find_fault(*request, context.options.is_admin(session->principal), context.options);
    if (!cluster::has_right(context.peer, cluster::Right::kCommand)) {
        answer_operator(context.sessions, id, correlation_id,
            cluster::explain_role(*context.peer, cluster::Right::kCommand));
    } else if (!fault.empty()) {
        answer_operator(context.sessions, id, correlation_id, fault);
    } else if (is_instruction(request->get<"verb">())) {
        context.sequencer.instruct(*request, context.now);
    } else if (request->get<"verb">() != ControlVerb::kHalt || context.commands != nullptr) {
        pass_on(*request, context);
    } else {
        const auto done = context.sequencer.halt(request->data<"name">());
        if (!done) {
            return ControlledAction::kAbort;
        }
        answer_operator(
            context.sessions, id, correlation_id, *done ? std::string_view() : done->error().message);
    }
    return ControlledAction::kContinue;
}

}  // namespace fulmar::sequencer
