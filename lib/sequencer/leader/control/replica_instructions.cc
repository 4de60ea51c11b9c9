#include "sequencer/leader/control/replica_instructions.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/printable.h"
#include "sequencer/leader/control/switch_handler.h"
#include "sequencer/retention/retention.h"
#include "sequencer/retention/starts.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

/// A promotion is repeated, because a standby ignores instructions that it reads while it catches up.
constexpr Duration kRepeatInterval = seconds(1);
/// An answer stops listing replicas after this many bytes.
constexpr std::size_t kWaitingNamesMax = 400;
/// A replica that has been silent for so long is not asked for a snapshot.
constexpr Duration kReplicaSilenceMax = seconds(3);
/// An answer is cut to this length, which fits into a message to a client.
constexpr std::size_t kRefusalMax = 3000;
/// A longer timeout is cut to this.
constexpr Duration kTimeoutMax = seconds(24 * 3600);

const ReplicaSnapshot* newest_snapshot(const SourceState& source, std::string_view replica) {
    const auto found = std::ranges::find(source.snapshots, replica, &ReplicaSnapshot::replica);
    return found == source.snapshots.end() ? nullptr : &*found;
}

const Writer* writer_named(const SourceState* source, std::string_view replica) {
    if (source == nullptr) {
        return nullptr;
    }
    const auto found = std::ranges::find(source->writers, replica, &Writer::replica);
    return found == source->writers.end() ? nullptr : &*found;
}

bool is_writing(const SourceState* source, std::string_view replica) {
    return writer_named(source, replica) != nullptr;
}

/// Adds a clause to an answer, which stays short enough for one message.
void add_clause(std::string& text, std::string_view clause) {
    constexpr std::string_view kMore = "; and more";
    if (text.size() <= kWaitingNamesMax) {
        text += text.empty() || clause.empty() ? "" : "; ";
        text += clause.substr(0, 2 * kWaitingNamesMax);
    } else if (!text.ends_with(kMore)) {
        text += kMore;
    }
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

void ReplicaInstructions::Command::end_step(std::string_view failure) {
    if (const Step& step = steps.back(); step.verb == ControlVerb::kSnapshot) {
        const std::string application = "'" + step.application + "'";
        const std::string who =
            step.replica.empty() ? application : "replica '" + step.replica + "' of " + application;
        if (failure.empty()) {
            add_clause(successes, who + " has stored a snapshot");
        } else {
            add_clause(failures, who + " has taken no snapshot: " + std::string(failure));
        }
    }
    steps.pop_back();
    logged.reset();
    last_ask.reset();
}

void ReplicaInstructions::on_failed_snapshot(const sbe::Decoder<SnapshotFailed>& failed) {
    for (Command& command : pending_) {
        // An earlier snapshot's failure says nothing about this one.
        if (!command.logged || failed.get<"position">() <= *command.logged) {
            continue;
        }
        const Step& step = command.steps.back();
        const Writer* writer = writer_named(applied_.find(step.application), step.replica);
        if (step.verb == ControlVerb::kSnapshot && writer != nullptr &&
            writer->session == failed.get<"clusterSessionId">()) {
            const std::string reason = base::printable(failed.data<"reason">().substr(0, kSnapshotReasonMax));
            command.end_step(reason.empty() ? "its output says why" : reason);
        }
    }
}

bool ReplicaInstructions::continues_parked(const GivenCommand& given) {
    const SourceState* named = applied_.find(given.command.name);
    if (given.command.verb != ControlVerb::kContinue || switches_ == nullptr ||
        (named != nullptr && named->is_halted) || !switches_->retry(given.command.name) ||
        (named != nullptr && is_undecided(*named))) {
        return false;
    }
    cluster::CommandRecord record = given.record();
    log_.begin(record);
    log_.finish(record, true);
    return true;
}

void ReplicaInstructions::take(
    const GivenCommand& given, std::optional<cluster::SessionId> session, Instant now) {
    if (pending_.size() >= kPendingMax) {
        return given.answer({"too many commands are waiting for replicas: try again when they are done"});
    }
    const Step wanted{given.command.verb, given.command.name, given.command.replica};
    // A new leader must first hear which replicas are running.
    const bool is_early =
        wanted.verb != ControlVerb::kPromote && retention_ != nullptr && !retention_->knows_replicas();
    if (!is_early && continues_parked(given)) {
        return given.answer({});
    }
    auto steps = is_early ? std::vector{wanted} : plan(wanted);
    if (!steps) {
        return given.answer({steps.error().message});
    }
    Command command{.request = given,
        .session = session,
        .record = given.record(),
        .given = now,
        .deadline = now + std::clamp(given.timeout, Duration{}, kTimeoutMax),
        .steps = *std::move(steps),
        .is_planned = !is_early,
        .wait_until = now + std::clamp(nanoseconds(given.timeout.ns / 2), Duration{}, kReplicaSilenceMax)};
    if (const SourceState* source = applied_.find(wanted.application)) {
        for (const Writer& writer : source->writers) {
            command.writers.push_back(writer.open_id);
        }
    }
    pending_.push_back(std::move(command));
}

Result<std::vector<ReplicaInstructions::Step>> ReplicaInstructions::plan(const Step& wanted) const {
    const SourceState* const named = applied_.find(wanted.application);
    const Hindrance hindrance =
        switches_ != nullptr ? switches_->hindrance_of(wanted.application) : Hindrance::kNone;
    // One command ends one thing, so an operator who settles a dispute does not wake a halted build.
    if (wanted.verb == ControlVerb::kContinue && hindrance != Hindrance::kNone &&
        (named == nullptr || !is_undecided(*named))) {
        return std::vector{Step{.verb = wanted.verb, .application = wanted.application, .ends = hindrance}};
    }
    if (named != nullptr && named->kind == SourceKind::kGateway) {
        return refuse("'" + wanted.application + "' is a gateway, and only applications have replicas");
    }
    if (wanted.verb == ControlVerb::kPromote && hindrance == Hindrance::kHalt && named->is_halted) {
        return refuse(why_halted(wanted.application));
    }
    if (wanted.verb == ControlVerb::kPromote) {
        const bool is_done = !wanted.replica.empty() && is_writing(named, wanted.replica);
        return is_done ? std::vector<Step>() : std::vector{wanted};
    }
    const bool is_registered =
        retention_ != nullptr && retention_->claims().find(wanted.application) != nullptr;
    if (named == nullptr && !is_registered && !wanted.application.empty()) {
        return refuse(
            "nobody has written as '" + wanted.application + "': `fulmar sequencer status` lists the names");
    }
    if (wanted.verb == ControlVerb::kContinue) {
        return named != nullptr && is_undecided(*named)
                   ? Result<std::vector<Step>>(std::vector{wanted})
                   : refuse("'" + wanted.application +
                            "' is not held: `fulmar sequencer status` shows its state");
    }
    return plan_snapshots(wanted);
}

const RegisteredReplica* ReplicaInstructions::find_registered(
    std::string_view application, std::string_view replica) const {
    const ClaimedApplication* registered =
        retention_ == nullptr ? nullptr : retention_->claims().find(application);
    const RegisteredReplica* found =
        registered == nullptr ? nullptr : retention_->replicas().find(registered->id, replica);
    return found != nullptr && !found->said.from_start ? found : nullptr;
}

/// An even dispute does not hold the application, but it stops the snapshots that the members keep.
bool ReplicaInstructions::is_undecided(const SourceState& application) const {
    return admission_.holds(application) ||
           (acceptances_ != nullptr && acceptances_->is_stranded(application)) ||
           (retention_ != nullptr && application.dispute.verdict() != Dispute::Verdict::kNone);
}

Result<std::vector<ReplicaInstructions::Step>> ReplicaInstructions::plan_snapshots(const Step& wanted) const {
    if (!wanted.replica.empty() && !is_writing(applied_.find(wanted.application), wanted.replica) &&
        find_registered(wanted.application, wanted.replica) == nullptr) {
        return refuse("'" + wanted.application + "' has no replica '" + wanted.replica +
                      "' that writes: `fulmar sequencer status` lists their names");
    }
    const auto is_selected = [&wanted](const std::string& name) {
        return wanted.application.empty() || wanted.application == name;
    };
    std::vector<Step> steps;
    for (const SourceState& source : applied_.sources()) {
        if (is_selected(source.name)) {
            plan_folders(wanted, source, steps);
        }
    }
    for (const ClaimedApplication& application :
        retention_ == nullptr ? std::span<const ClaimedApplication>() : retention_->claims().applications()) {
        if (is_selected(application.name)) {
            plan_registered(wanted, application, steps);
        }
    }
    if (steps.empty()) {
        return refuse(
            "no selected replica keeps snapshots: start one without --from-start, or with --snapshots FOLDER");
    }
    std::ranges::reverse(steps);
    return steps;
}

void ReplicaInstructions::plan_folders(
    const Step& wanted, const SourceState& source, std::vector<Step>& steps) const {
    for (const Writer& writer : source.writers) {
        const bool is_selected = wanted.replica.empty() || wanted.replica == writer.replica;
        // A replica that has a folder for snapshots has logged a Snapshot event when it opened.
        if (is_selected && newest_snapshot(source, writer.replica) != nullptr &&
            find_registered(source.name, writer.replica) == nullptr) {
            steps.push_back({wanted.verb, source.name, writer.replica});
        }
    }
    // The operator hears of an application whose replicas have all left, where `retire` can end that.
    if (retention_ == nullptr || retention_->claims().find(source.name) != nullptr ||
        !source.writers.empty() || !wanted.replica.empty() ||
        (wanted.application.empty() && source.is_halted)) {
        return;
    }
    for (const ReplicaSnapshot& snapshot : source.snapshots) {
        if (is_unretired(retention_->claims(), source, snapshot)) {
            steps.push_back({wanted.verb, source.name, snapshot.replica});
        }
    }
}

/// Without a replica's name it asks each writer. If there is none, one standby or observer is enough.
void ReplicaInstructions::plan_registered(
    const Step& wanted, const ClaimedApplication& application, std::vector<Step>& steps) const {
    const SourceState* source = applied_.find(application.name);
    const auto add = [&](const RegisteredReplica& replica) {
        steps.push_back(
            {wanted.verb, application.name, replica.said.replica, application.id, replica.said.instance});
    };
    if (!wanted.replica.empty()) {
        if (const RegisteredReplica* named = find_registered(application.name, wanted.replica)) {
            add(*named);
        }
        return;
    }
    const RegisteredReplica* other = nullptr;
    bool is_asked = std::ranges::count(steps, application.name, &Step::application) > 0;
    for (const RegisteredReplica& replica : retention_->replicas().of(application.id)) {
        if (find_registered(application.name, replica.said.replica) != &replica) {
            continue;
        }
        if (replica.said.role == ReplicaRole::kWriter && is_writing(source, replica.said.replica)) {
            add(replica);
            is_asked = true;
        } else if (other == nullptr || std::pair(replica.said.diverged_at == 0, replica.heard) >
                                           std::pair(other->said.diverged_at == 0, other->heard)) {
            other = &replica;
        }
    }
    const bool is_running = source != nullptr && !source->writers.empty();
    const bool is_expected = !wanted.application.empty() || (source != nullptr && !source->is_halted);
    if (!is_asked && other != nullptr && (is_expected || source == nullptr)) {
        add(*other);
    } else if (!is_asked && !is_running && is_expected) {
        steps.push_back({wanted.verb, application.name, "", application.id});
    }
}

void ReplicaInstructions::poll(Instant now, const Append& append) {
    std::erase_if(pending_, [&](Command& command) {
        if (command.session && sessions_.find(*command.session) == nullptr) {
            return true;  // The operator has left.
        }
        if (!command.is_planned && retention_->knows_replicas()) {
            if (continues_parked(command.request)) {
                command.request.answer({});
                return true;
            }
            auto steps = plan(command.steps.back());
            if (!steps) {
                command.request.answer({steps.error().message});
                return true;
            }
            command.steps = *std::move(steps);
            command.is_planned = true;
        }
        if (command.is_planned && !command.steps.empty() && command.steps.back().instance != 0) {
            log_.begin(command.record);  // The retention logs the snapshot.
        }
        const bool is_done =
            command.is_planned && log_.act(command.record, [&] { return advance(command, now, append); });
        if (!is_done && now < command.deadline) {
            return false;
        }
        std::string refusal = command.failures;
        if (!is_done) {
            refusal += refusal.empty() ? "" : "; ";
            refusal +=
                command.is_planned
                    ? explain_delay(command.steps.back()) + name_waiting(command.steps)
                    : "the leader is new, and has not heard from all replicas yet: run the command again";
        }
        log_.finish(command.record, refusal.empty());
        if (!refusal.empty() && !command.successes.empty()) {
            refusal += "; " + command.successes;
        }
        command.request.answer({.refusal = refusal.substr(0, kRefusalMax),
            .explanation = refusal.empty() ? command.explanation.substr(0, kRefusalMax) : ""});
        return true;
    });
}

bool ReplicaInstructions::accept(Command& command, Instant now) const {
    Step& step = command.steps.back();
    const SourceState& source = *applied_.find(step.application);
    const std::optional<Acceptances::Outcome> outcome =
        acceptances_ == nullptr ? Acceptances::Outcome{}
                                : acceptances_->accept(source, command.given, now < command.wait_until);
    if (!outcome) {
        return false;
    }
    command.accepted_after = applied_.index();
    command.explanation = command.request.command.wants_explanation ? outcome->text(source.name) : "";
    step.replica = outcome->revives ? kRevivedReplicas : "";
    if (!outcome->obstacle.empty() && source.dispute.verdict() == Dispute::Verdict::kNone) {
        command.failures =
            "the diverged replicas of '" + source.name + "' cannot write again, since " + outcome->obstacle;
        command.end_step({});
    }
    return true;
}

bool ReplicaInstructions::advance(Command& command, Instant now, const Append& append) const {
    while (!command.steps.empty()) {
        if (const Step& step = command.steps.back(); step.registered != 0) {
            command.last_ask = command.last_ask.value_or(retention_->last_ask());
            const std::optional<std::string> failure =
                retention_->demand_snapshot(step.registered, step.instance, *command.last_ask);
            if (!failure) {
                return false;
            }
            command.end_step(*failure);
            continue;
        }
        if (const Step& step = command.steps.back(); step.ends != Hindrance::kNone) {
            if (!switches_->end(step.ends, step.application)) {
                return false;
            }
            if (command.request.command.wants_explanation) {
                command.explanation =
                    quote(step.application) +
                    (step.ends == Hindrance::kHalt
                            ? " may write again: replicas that wait go on, and programs that have ended can start"
                            : " goes on with the state that was handed over");
            }
            command.end_step({});
            continue;
        }
        if (command.logged && is_done(command)) {
            command.end_step({});
            continue;
        }
        if (const std::string_view why = why_no_snapshot(command, now); !why.empty()) {
            command.end_step(why);
            continue;
        }
        const Step& next = command.steps.back();
        const bool is_due = !command.logged || (next.verb == ControlVerb::kPromote &&
                                                   now >= command.logged_at + kRepeatInterval);
        if (!is_due || !log_.is_open()) {
            return false;
        }
        if (next.verb == ControlVerb::kContinue && !command.accepted_after) {
            return accept(command, now) && advance(command, now, append);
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
        return source->dispute.settled() > command.accepted_after;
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

std::string_view ReplicaInstructions::why_no_snapshot(const Command& command, Instant now) const {
    const Step& wanted = command.steps.back();
    if (wanted.verb != ControlVerb::kSnapshot) {
        return {};
    }
    const SourceState* source = applied_.find(wanted.application);
    const Writer* writer = writer_named(source, wanted.replica);
    const cluster::ClientSessions::Session* session =
        writer == nullptr ? nullptr : sessions_.find(writer->session);
    if (session == nullptr) {
        return "it is not connected, so start it, or name the other replicas one by one";
    }
    if (source->dispute.find(writer->session) != nullptr) {
        return "it has diverged, so start it again";
    }
    // A replica may be silent while it takes a snapshot, but its driver still listens.
    const bool is_silent =
        now - std::max(session->heard, session->held.value_or(Instant{})) > kReplicaSilenceMax;
    return is_silent && (!command.logged || !session->egress->is_connected())
               ? "it has been silent for seconds, so see whether it hangs or is cut off"
               : "";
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
               "needs a longer --timeout";
    }
    return (wanted.replica.empty() ? "no standby" + of : "no standby '" + wanted.replica + "'" + of) +
           " has begun to write: check that one is running and has read the whole log";
}

}  // namespace fulmar::sequencer
