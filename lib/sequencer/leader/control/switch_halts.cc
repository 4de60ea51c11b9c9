// How a SwitchHandler keeps a halted build from writing again (lib/decisions/0172).
#include <algorithm>

#include "base/plant.h"
#include "cluster/state_machine.h"
#include "sequencer/leader/control/switch_handler.h"
#include "sequencer/leader/leader.h"
#include "sequencer/retention/retention.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {

const Caution& SwitchHandler::caution_of(const ClaimedApplication& application) const {
    const auto own = cautions_.find(application.id);
    return own != cautions_.end() ? own->second : application.caution;
}

bool SwitchHandler::log_caution(const ClaimedApplication& application) {
    if (!member_.state.history().has_cautions()) {
        return true;
    }
    if (!is_settled()) {
        return false;
    }
    if (caution_of(application) == application.caution) {
        cautions_.erase(application.id);
        return true;
    }
    const bool is_appended = retention_.log_caution(application, caution_of(application));
    appended_until_ = member_.appender.position();
    return is_appended;
}

std::optional<Status> SwitchHandler::halt(const std::string& name) {
    const ClaimedApplication* application = retention_.claims().find(name);
    const SourceState* source = leader_.applied().find(name);
    if (application == nullptr || source == nullptr || source->is_halted || !follow_leadership()) {
        return leader_.halt(name);
    }
    const SwitchFacts facts = facts_of(*application);
    if (!facts.unheard.empty() && !retention_.knows_replicas()) {
        return std::nullopt;
    }
    std::vector<std::uint64_t> builds{memories_[application->id].last_build};
    for (const Writer& writer : source->writers) {
        const RegisteredReplica* replica = replicas_.find(application->id, writer.replica);
        builds.push_back(replica != nullptr ? replica->said.program.digest : 0);
    }
    for (const ReplicaHeartbeat* each : facts.running) {
        builds.push_back(each->program.digest);
    }
    std::ranges::sort(builds);
    builds.erase(std::ranges::unique(builds).begin(), builds.end());
    Caution& caution = cautions_.try_emplace(application->id, application->caution).first->second;
    caution.halted_builds = builds.front() == 0 ? std::vector<std::uint64_t>() : std::move(builds);
    // The builds come first in the log, so no leader takes those of an earlier halt for this one's.
    return log_caution(*application) ? leader_.halt(name) : std::nullopt;
}

bool SwitchHandler::end(Hindrance hindrance, const std::string& name) {
    const bool has_rules = follow_leadership();
    const ClaimedApplication* application = retention_.claims().find(name);
    const SourceState* source = leader_.applied().find(name);
    if (!is_settled()) {
        return false;
    }
    const bool ends_halt = hindrance == Hindrance::kHalt;
    const bool has_halt = ends_halt && source != nullptr && source->is_halted;
    if (has_rules && application != nullptr) {
        const Caution now = caution_of(*application);
        cautions_[application->id] =
            ends_halt ? Caution{{}, now.doubted_by, now.doubted_at} : Caution{now.halted_builds};
        if (!log_caution(*application)) {
            return false;
        }
    }
    if (has_halt && leader_.end_halt(*source)) {
        appended_until_ = member_.appender.position();
    }
    return !has_halt && is_settled();
}

bool SwitchHandler::is_halted(const SourceState& source) const {
    return leader_.is_halted_for(source, source.principal);
}

bool SwitchHandler::is_halted(const ClaimedApplication& application, const ReplicaHeartbeat& replica) const {
    const SourceState* source = leader_.applied().find(application.name);
    if (source == nullptr || FULMAR_PLANTED(kRestartEndsHalt)) {
        return false;
    }
    const std::vector<std::uint64_t>& builds = caution_of(application).halted_builds;
    const bool is_unknown = builds.empty() || replica.program.digest == 0;
    return is_unknown ? is_halted(*source) : std::ranges::contains(builds, replica.program.digest);
}

std::optional<bool> SwitchHandler::is_halted(const SourceState& source, std::string_view replica) const {
    const ClaimedApplication* application = retention_.claims().find(source.name);
    if (application == nullptr || caution_of(*application).halted_builds.empty()) {
        return is_halted(source) && !FULMAR_PLANTED(kRestartEndsHalt);
    }
    const RegisteredReplica* heard = replicas_.find(application->id, replica);
    return heard == nullptr ? std::nullopt : std::optional(is_halted(*application, heard->said));
}

bool SwitchHandler::is_freed_for(
    const ClaimedApplication& application, std::span<const std::byte> principal) const {
    const SourceState* source = leader_.applied().find(application.name);
    return source != nullptr && source->is_halted && !leader_.is_halted_for(*source, principal);
}

Result<HeartbeatAnswer> SwitchHandler::keep_waiting(
    const ClaimedApplication& application, const ReplicaHeartbeat& replica) {
    if (halted_.size() > RegisteredReplicas::kMax) {
        halted_.clear();  // Those that still wait ask again.
    }
    halted_[replica.instance] = application.id;
    const bool is_known = !caution_of(application).halted_builds.empty() && replica.program.digest != 0;
    const std::string why = is_known ? why_halted(application.name)
                                     : "an operator has halted " + quote(application.name) +
                                           ": stop its faulty replicas, and run " +
                                           config::advised({"sequencer continue", {application.name}});
    return fail(ErrorCode::kResourceTemporarilyUnavailable, why + "; see \"Halts last\" in CHANGELOG.md");
}

const ReplicaHeartbeat* SwitchHandler::halted_writer(const ClaimedApplication& application) const {
    for (const RegisteredReplica& each : replicas_.of(application.id)) {
        const ReplicaHeartbeat& said = each.said;
        if (each.is_present(now_) && said.role == ReplicaRole::kWriter && is_halted(application, said) &&
            !waits_for_switch(application, said.build) &&
            replicas_.find(application.id, said.replica) == &each) {
            return &said;
        }
    }
    return nullptr;
}

Hindrance SwitchHandler::hindrance_of(const std::string& name) const {
    const ClaimedApplication* application = retention_.claims().find(name);
    if (const SourceState* source = leader_.applied().find(name); source != nullptr && is_halted(*source)) {
        return Hindrance::kHalt;
    }
    if (application != nullptr && dissent_in(*application)) {
        return Hindrance::kDoubtedHandOver;
    }
    return application != nullptr && halted_writer(*application) != nullptr ? Hindrance::kHalt
                                                                            : Hindrance::kNone;
}

}  // namespace fulmar::sequencer
