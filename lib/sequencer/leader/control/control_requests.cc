#include "sequencer/leader/control/control_requests.h"

#include <string>
#include <string_view>
#include <utility>

#include "sequencer/leader/control/operator_commands.h"
#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::sequencer {
namespace {

/// Returns why the request is rejected outright, or an empty text.
std::string find_fault(const Result<ControlCommand>& command, bool is_admin, const ControlContext& context) {
    if (!cluster::has_right(context.peer, cluster::Right::kCommand)) {
        return cluster::explain_role(*context.peer, cluster::Right::kCommand);
    }
    if (!is_admin) {
        return context.options.admins.empty()
                   ? "the members' configuration has no `admins`: run the command on a member's machine, without "
                     "--members and with its `driver-dir` as --dir"
                   : "only the `admins` in the members' configuration may do this: log in as one of them, or run the "
                     "command on a member's machine, without --members and with its `driver-dir` as --dir";
    }
    if (!command) {
        return command.error().message;
    }
    return sbe::known<ControlVerbType>(command->verb)
               ? ""
               : "this member does not know that command: run this tool's release on it";
}

void answer_operator(cluster::ClientSessions& sessions, cluster::SessionId session,
    std::int64_t correlation_id, const ControlOutcome& outcome) {
    const std::string refusal = encode_outcome(outcome);
    // A former leader has no sessions and posts nothing. The operator's tool asks the next one.
    sessions.post<ControlAnswer>(session, [&](auto& message) {
        message.template set<"clusterSessionId">(session).template set<"correlationId">(correlation_id);
        message.template data<"refusal">(std::string_view(refusal));
    });
}

}  // namespace

ControlledAction execute(std::span<const std::byte> message, const ControlContext& context) {
    const auto request = sbe::Decoder<ControlRequest>::decode(message);
    const cluster::SessionId id = request ? request->get<"clusterSessionId">() : -1;
    cluster::ClientSessions::Session* session = context.sessions.find(id);
    if (session == nullptr || session->is_ending ||
        !context.sessions.admit(*session, context.peer, cluster::Right::kSession)) {
        return ControlledAction::kContinue;  // The operator's tool asks the current leader again.
    }
    if (session->is_tenant && !session->egress->has_room()) {
        return ControlledAction::kContinue;  // Refusals must not pile up for a tenant that reads none.
    }
    session->heard = context.now;
    const auto answer = [&sessions = context.sessions, id, correlation_id = request->get<"correlationId">()](
                            const ControlOutcome& outcome) {
        answer_operator(sessions, id, correlation_id, outcome);
    };
    const Result<ControlCommand> command = decode_command(*request);
    if (std::string fault = find_fault(command, context.options.is_admin(session->principal), context);
        !fault.empty()) {
        answer({std::move(fault)});
        return ControlledAction::kContinue;
    }
    GivenCommand given{
        *command, cluster::login_author(session->principal), nanoseconds(request->get<"timeout">()), answer};
    if (is_instruction(command->verb)) {
        context.sequencer.instructions().take(given, id, context.now);
    } else if (context.commands != nullptr) {
        context.commands->log(std::move(given), context.now);
    } else if (command->verb != ControlVerb::kHalt) {
        answer({std::string(cluster::kUnknownCommand.refusal)});
    } else if (const auto done = context.sequencer.halt(command->name)) {
        answer({*done ? "" : done->error().message});
    } else {
        return ControlledAction::kAbort;
    }
    return ControlledAction::kContinue;
}

}  // namespace fulmar::sequencer
