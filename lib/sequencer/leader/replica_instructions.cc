#include "sequencer/leader/replica_instructions.h"

#include <algorithm>
#include <utility>

#include "sequencer/leader/control_requests.h"

namespace fulmar::sequencer {
namespace {

/// A standby that is still reading what was there before it came heeds only a later instruction.
constexpr Duration kRepeatInterval = seconds(1);
/// An answer names no further replicas after so many bytes.
constexpr std::size_t kWaitingNamesMax = 400;
/// Nobody waits longer.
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

/// Names the replicas that wait behind the one whose turn it is, which is the last of `left`.
std::string name_waiting(const std::vector<ReplicaInstructions::Instructed>& left) {
    std::string names;
    for (std::size_t i = left.size() - 1; i > 0; --i) {
        if (names.size() > kWaitingNamesMax) {
            return names + " and " + std::to_string(i) + " more";
        }
        names += names.empty() ? "; not asked yet, so give each its own command: '" : ", '";
        names += left[i - 1].replica + "' of '" + left[i - 1].application + "'";
    }
    return names;
}

}  // namespace

void ReplicaInstructions::take(const sbe::Decoder<ControlRequest>& request, Instant now) {
    const cluster::SessionId session = request.get<"clusterSessionId">();
    const Instructed wanted{
        request.get<"verb">(), std::string(request.data<"name">()), std::string(request.data<"replica">())};
    const auto answer = [this, session, id = request.get<"correlationId">()](
                            std::string_view refusal) { answer_operator(sessions_, session, id, refusal); };
    begin(wanted, {answer, session}, nanoseconds(request.get<"timeout">()), now);
}

void ReplicaInstructions::begin(const Instructed& wanted, Asker asker, Duration timeout, Instant now) {
    auto steps = open_.size() < kOpenMax
                     ? plan(wanted)
                     : Result<std::vector<Instructed>>(
                           refuse("too many operators wait for replicas: try again when they are done"));
    if (!steps) {
        return asker.answer(steps.error().message);
    }
    Open open{.asker = std::move(asker),
        .deadline = now + std::clamp(timeout, Duration{}, kTimeoutMax),
        .left = *std::move(steps)};
    if (const SourceState* source = applied_.find(wanted.application)) {
        for (const Writer& writer : source->writers) {
            open.writers.push_back(writer.open_id);
        }
    }
    open_.push_back(std::move(open));
}

Result<std::vector<ReplicaInstructions::Instructed>> ReplicaInstructions::plan(
    const Instructed& wanted) const {
    const SourceState* const named = applied_.find(wanted.application);
    if (named != nullptr && named->kind == SourceKind::kGateway) {
        return refuse("'" + wanted.application + "' is a gateway, and only applications have replicas");
    }
    if (wanted.verb == ControlVerb::kPromote) {
        const bool is_done = !wanted.replica.empty() && is_writing(named, wanted.replica);
        return is_done ? std::vector<Instructed>() : std::vector{wanted};
    }
    if (named == nullptr && !wanted.application.empty()) {
        return refuse(
            "nobody has written as '" + wanted.application + "': `fulmar sequencer status` has the names");
    }
    if (wanted.verb == ControlVerb::kContinue) {
        return named != nullptr && guard_.holds(*named)
                   ? Result<std::vector<Instructed>>(std::vector{wanted})
                   : refuse(
                         "'" + wanted.application + "' is not held: `fulmar sequencer status` says what is");
    }
    if (!wanted.replica.empty() && !is_writing(named, wanted.replica)) {
        return refuse("'" + wanted.application + "' has no replica '" + wanted.replica +
                      "' that writes: `fulmar sequencer status` has their names");
    }
    std::vector<Instructed> steps;
    for (const SourceState& source : applied_.sources()) {
        for (const Writer& writer : source.writers) {
            const bool is_meant = (named == nullptr || named == &source) &&
                                  (wanted.replica.empty() || wanted.replica == writer.replica);
            // Who has a folder for them has told of one when it came.
            if (is_meant && newest_snapshot(source, writer.replica) != nullptr) {
                steps.push_back({wanted.verb, source.name, writer.replica});
            }
        }
    }
    if (steps.empty()) {
        return refuse("no replica that is meant keeps snapshots: start it with --snapshots FOLDER");
    }
    std::ranges::reverse(steps);
    return steps;
}

void ReplicaInstructions::poll(Instant now, const Append& append) {
    std::erase_if(open_, [&](Open& open) {
        if (open.asker.session && sessions_.find(*open.asker.session) == nullptr) {
            return true;  // nobody waits for the answer
        }
        const bool is_done = advance(open, now, append);
        if (!is_done && now < open.deadline) {
            return false;
        }
        open.asker.answer(
            is_done ? std::string() : explain_delay(open.left.back()) + name_waiting(open.left));
        return true;
    });
}

bool ReplicaInstructions::advance(Open& open, Instant now, const Append& append) const {
    while (!open.left.empty()) {
        if (open.logged && is_done(open)) {
            open.left.pop_back();
            open.logged.reset();
            continue;
        }
        const Instructed& next = open.left.back();
        const bool is_due =
            !open.logged || (next.verb == ControlVerb::kPromote && now >= open.logged_at + kRepeatInterval);
        if (!is_due || !log_.is_open()) {
            return false;
        }
        const std::int64_t end = log_.position();
        if (!append(next)) {
            return false;
        }
        open.logged = end;
        open.logged_at = now;
    }
    return true;
}

bool ReplicaInstructions::is_done(const Open& open) const {
    const Instructed& wanted = open.left.back();
    const SourceState* source = applied_.find(wanted.application);
    if (source == nullptr) {
        return false;
    }
    if (wanted.verb == ControlVerb::kContinue) {
        return !guard_.holds(*source);
    }
    if (wanted.verb == ControlVerb::kSnapshot) {
        const ReplicaSnapshot* snapshot = newest_snapshot(*source, wanted.replica);
        return snapshot != nullptr && snapshot->position > *open.logged;
    }
    return std::ranges::any_of(source->writers, [&](const Writer& writer) {
        return wanted.replica.empty() ? std::ranges::find(open.writers, writer.open_id) == open.writers.end()
                                      : writer.replica == wanted.replica;
    });
}

std::string ReplicaInstructions::explain_delay(const Instructed& wanted) const {
    const std::string of = " of '" + wanted.application + "'";
    if (wanted.verb == ControlVerb::kContinue) {
        return "'" + wanted.application +
               "' is still held: the log has not taken the command in time, so give it again";
    }
    if (wanted.verb == ControlVerb::kSnapshot) {
        return "replica '" + wanted.replica + "'" + of +
               " has not stored its snapshot in time: if that has failed, the replica's output says why; a large one "
               "needs a longer --timeout, and a replica that has diverged takes none";
    }
    return (wanted.replica.empty() ? "no standby" + of : "no standby '" + wanted.replica + "'" + of) +
           " has begun to write: does one run, and has it read all of the log?";
}

}  // namespace fulmar::sequencer
