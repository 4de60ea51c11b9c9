#include "sequencer/leader/replica_instructions.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "sequencer/leader/control_requests.h"

namespace fulmar::sequencer {
namespace {

/// A promotion is repeated, because a standby ignores instructions that it reads while it catches up.
constexpr Duration kRepeatInterval = seconds(1);
/// An answer stops listing replicas after this many bytes.
constexpr std::size_t kWaitingNamesMax = 400;
/// A longer timeout is cut to this.
constexpr Duration kTimeoutMax = seconds(24 * 3600);

const ReplicaSnapshot* newest_snapshot(const SourceState& source, std::string_view replica) {
    const auto found = std::ranges::find(source.snapshots, replica, &ReplicaSnapshot::replica);
    return found == source.snapshots.end() ? nullptr : &*found;
}

bool is_writing(const SourceState* source, std::string_view replica) {
    return source != nullptr &&
           std::ranges::find(source->writers, replica, &Writer::replica) != source->writers.end();
}

Unexpected<Error> refuse(const std::string& why) {
    return fail(ErrorCode::kGeneric, why);
}

/// Lists the replicas that have not been asked yet. The last element of `steps` is the current step.
std::string name_waiting(const std::vector<ReplicaInstructions::Step>& steps) {
    FULMAR_ASSERT(!steps.empty(), "a command that has timed out has a current step");
    std::string names;
    for (std::size_t i = steps.size() - 1; i > 0; --i) {
        if (names.size() > kWaitingNamesMax) {
            return names + " and " + std::to_string(i) + " more";
        }
        names += names.empty() ? "; not asked yet, so run the command for each one: '" : ", '";
        names += steps[i - 1].replica + "' of '" + steps[i - 1].application + "'";
    }
    return names;
}

}  // namespace

void ReplicaInstructions::take(const sbe::Decoder<ControlRequest>& request, Instant now) {
    const cluster::SessionId session = request.get<"clusterSessionId">();
    const Step wanted{
        request.get<"verb">(), std::string(request.data<"name">()), std::string(request.data<"replica">())};
    const auto answer = [this, session, id = request.get<"correlationId">()](
                            std::string_view refusal) { answer_operator(sessions_, session, id, refusal); };
    begin(wanted, {answer, session}, nanoseconds(request.get<"timeout">()), now);
}

void ReplicaInstructions::begin(const Step& wanted, Requester requester, Duration timeout, Instant now) {
    auto steps = pending_.size() < kPendingMax
                     ? plan(wanted)
                     : Result<std::vector<Step>>(refuse(
                           "too many commands are waiting for replicas: try again when they are done"));
    if (!steps) {
        return requester.answer(steps.error().message);
    }
    Command command{.requester = std::move(requester),
        .deadline = now + std::clamp(timeout, Duration{}, kTimeoutMax),
        .steps = *std::move(steps)};
    if (const SourceState* source = applied_.find(wanted.application)) {
        for (const Writer& writer : source->writers) {
            command.writers.push_back(writer.open_id);
        }
    }
    pending_.push_back(std::move(command));
}

Result<std::vector<ReplicaInstructions::Step>> ReplicaInstructions::plan(const Step& wanted) const {
    const SourceState* const named = applied_.find(wanted.application);
    if (named != nullptr && named->kind == SourceKind::kGateway) {
        return refuse("'" + wanted.application + "' is a gateway, and only applications have replicas");
    }
    if (wanted.verb == ControlVerb::kPromote) {
        const bool is_done = !wanted.replica.empty() && is_writing(named, wanted.replica);
        return is_done ? std::vector<Step>() : std::vector{wanted};
    }
    if (named == nullptr && !wanted.application.empty()) {
        return refuse(
            "nobody has written as '" + wanted.application + "': `fulmar sequencer status` lists the names");
    }
    if (wanted.verb == ControlVerb::kContinue) {
        return named != nullptr && admission_.holds(*named)
                   ? Result<std::vector<Step>>(std::vector{wanted})
                   : refuse("'" + wanted.application +
                            "' is not held: `fulmar sequencer status` shows its state");
    }
    if (!wanted.replica.empty() && !is_writing(named, wanted.replica)) {
        return refuse("'" + wanted.application + "' has no replica '" + wanted.replica +
                      "' that writes: `fulmar sequencer status` lists their names");
    }
    std::vector<Step> steps;
    for (const SourceState& source : applied_.sources()) {
        for (const Writer& writer : source.writers) {
            const bool is_selected = (named == nullptr || named == &source) &&
                                     (wanted.replica.empty() || wanted.replica == writer.replica);
            // A replica that has a folder for snapshots has logged a Snapshot event when it opened.
            if (is_selected && newest_snapshot(source, writer.replica) != nullptr) {
                steps.push_back({wanted.verb, source.name, writer.replica});
            }
        }
    }
    if (steps.empty()) {
        return refuse("no selected replica keeps snapshots: start it with --snapshots FOLDER");
    }
    std::ranges::reverse(steps);
    return steps;
}

void ReplicaInstructions::poll(Instant now, const Append& append) {
    std::erase_if(pending_, [&](Command& command) {
        if (command.requester.session && sessions_.find(*command.requester.session) == nullptr) {
            return true;  // The operator has left.
        }
        const bool is_done = advance(command, now, append);
        if (!is_done && now < command.deadline) {
            return false;
        }
        command.requester.answer(
            is_done ? std::string() : explain_delay(command.steps.back()) + name_waiting(command.steps));
        return true;
    });
}

bool ReplicaInstructions::advance(Command& command, Instant now, const Append& append) const {
    while (!command.steps.empty()) {
        if (command.logged && is_done(command)) {
            command.steps.pop_back();
            command.logged.reset();
            continue;
        }
        const Step& next = command.steps.back();
        const bool is_due = !command.logged || (next.verb == ControlVerb::kPromote &&
                                                   now >= command.logged_at + kRepeatInterval);
        if (!is_due || !log_.is_open()) {
            return false;
        }
        const std::int64_t end = log_.position();
        if (!append(next)) {
            return false;
        }
        command.logged = end;
        command.logged_at = now;
    }
    return true;
}

bool ReplicaInstructions::is_done(const Command& command) const {
    FULMAR_ASSERT(!command.steps.empty() && command.logged, "the current step is in the log");
    const Step& wanted = command.steps.back();
    const SourceState* source = applied_.find(wanted.application);
    if (source == nullptr) {
        return false;
    }
    if (wanted.verb == ControlVerb::kContinue) {
        return !admission_.holds(*source);
    }
    if (wanted.verb == ControlVerb::kSnapshot) {
        const ReplicaSnapshot* snapshot = newest_snapshot(*source, wanted.replica);
        return snapshot != nullptr && snapshot->position > *command.logged;
    }
    return std::ranges::any_of(source->writers, [&](const Writer& writer) {
        return wanted.replica.empty()
                   ? std::ranges::find(command.writers, writer.open_id) == command.writers.end()
                   : writer.replica == wanted.replica;
    });
}

std::string ReplicaInstructions::explain_delay(const Step& wanted) const {
    const std::string of = " of '" + wanted.application + "'";
    if (wanted.verb == ControlVerb::kContinue) {
        return "'" + wanted.application +
               "' is still held: the command did not reach the log in time, so run it again";
    }
    if (wanted.verb == ControlVerb::kSnapshot) {
        return "replica '" + wanted.replica + "'" + of +
               " has not stored its snapshot in time: if that has failed, the replica's output says why; a large one "
               "needs a longer --timeout, and a replica that has diverged takes none";
    }
    return (wanted.replica.empty() ? "no standby" + of : "no standby '" + wanted.replica + "'" + of) +
           " has begun to write: check that one is running and has read the whole log";
}

}  // namespace fulmar::sequencer
