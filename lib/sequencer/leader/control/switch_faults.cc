// A SwitchHandler judges the faults that replicas report (lib/decisions/0086).
#include <algorithm>

#include "sequencer/leader/control/switch_handler.h"
#include "sequencer/leader/leader.h"
#include "sequencer/order/abandoned.h"
#include "sequencer/retention/retention.h"

namespace fulmar::sequencer {
namespace {

/// So many replicas that end without a word before one is live count as a loop of restarts.
constexpr std::ptrdiff_t kSilentEndsMax = 5;
/// A replica that has ended is shown for so long, although another one is live.
constexpr Duration kEndShownFor = seconds(5);

/// A released replica says only where it has thrown.
Fault fault_of(const BuildReport& build) {
    return build.fault ? build.fault
                       : Fault{.callback = build.outputs_before == kUnskippable ? Callback::kNone
                                                                                : Callback::kMessage,
                             .index = build.threw_at,
                             .outputs_before = build.outputs_before};
}

}  // namespace

Result<HeartbeatAnswer> SwitchHandler::on_heartbeat(
    ReplicaHeartbeat heartbeat, std::span<const std::byte> principal) {
    if (heartbeat.build.fault.failure == Failure::kHangs) {
        FULMAR_TRY(known, retention_.inform(heartbeat, principal));
        heartbeat.application = known.application;
        hangs_.take(heartbeat, now_);
        memories_[known.application].hung = heartbeat.build.fault;
        return known;
    }
    FULMAR_TRY(told, answer(heartbeat, principal));
    if (told.active) {
        const SourceState* source = leader_.applied().find(heartbeat.name);
        told.parking = {is_retrying(told.application, heartbeat), source != nullptr && source->is_halted,
            !leader_.admission().stop_of(heartbeat.name).empty()};
        told.level = static_cast<std::uint32_t>(member_.state.history().level);
        if (const auto memory = memories_.find(told.application);
            memory != memories_.end() && memory->second.vote) {
            told.majority = memory->second.vote->majority();
            told.tied_in = memory->second.vote->is_tied() ? memory->second.vote->hand_over() : 0;
        }
    }
    return told;
}

bool SwitchHandler::is_retrying(ApplicationId application, const ReplicaHeartbeat& replica) const {
    const auto memory = memories_.find(application);
    return memory != memories_.end() &&
           std::ranges::count(memory->second.retries, std::pair(replica.instance, replica.build.fault)) > 0 &&
           replica.build.can_retry;
}

bool SwitchHandler::retry(const std::string& name) {
    const ClaimedApplication* application = retention_.claims().find(name);
    return application != nullptr && follow_leadership() && retry(*application);
}

bool SwitchHandler::retry(const ClaimedApplication& application) {
    Memory& memory = memories_[application.id];
    memory.retries.clear();
    for (const RegisteredReplica& replica : replicas_.of(application.id)) {
        if (replica.is_present(now_) && replica.said.build.can_retry) {
            memory.retries.emplace_back(replica.said.instance, replica.said.build.fault);
        }
    }
    if (memory.retries.empty()) {
        return false;
    }
    memory.thrown = {.passed = memory.thrown.passed};
    memory.ended.reset();
    return true;
}

void SwitchHandler::remember_fault(const ClaimedApplication& application, const ReplicaHeartbeat& heartbeat) {
    Memory& memory = memories_[application.id];
    const BuildReport& build = heartbeat.build;
    Fault fault = fault_of(build);
    ThrowFacts& thrown = memory.thrown;
    if (heartbeat.is_live || build.fault || build.threw_at != 0) {
        memory.explained_at = now_;
    }
    const bool lacks_memory = build.threw_at == 0 && is_fault_for_memory(fault.text);
    if (build.fault && (!fault.is_in_entry() || lacks_memory) && !build.can_retry) {
        memory.ended = RegisteredReplica{.said = heartbeat, .heard = now_};
    } else if (build.threw_at == 0) {
        thrown.passed = std::max(thrown.passed, heartbeat.applied);
        if (memory.ended && heartbeat.is_live &&
            (now_ - memory.ended->heard > kEndShownFor || memory.ended->said.replica == heartbeat.replica)) {
            memory.ended.reset();
        }
    } else if (fault.index >= thrown.index && !fault.is_skipped_by(application.rules) &&
               !is_retrying(application.id, heartbeat)) {
        if (fault.failure == Failure::kDies && fault.is_same_call(memory.hung)) {
            fault.failure = Failure::kHangs;  // The deaths were the remedy for that.
        }
        // The remedy must not change with the replica that has spoken last.
        fault.was_retried =
            fault.was_retried || (fault.is_same_call(thrown.fault) && thrown.fault.was_retried);
        thrown = {fault.index, fault.is_skippable() ? fault.outputs_before : kUnskippable,
            std::max(thrown.passed, build.threw_at - 1), fault};
    }
}

FaultVerdict SwitchHandler::faults_of(const ClaimedApplication& application) const {
    const auto found = memories_.find(application.id);
    if (found == memories_.end() && hangs_.of(application.id).empty()) {
        return {};
    }
    const Memory unheard;
    const Memory& memory = found == memories_.end() ? unheard : found->second;
    std::vector<const ReplicaHeartbeat*> faulty;
    std::vector<const ReplicaHeartbeat*> hanging;
    std::ptrdiff_t silent_ends = 0;
    for (const RegisteredReplica& replica : replicas_.of(application.id)) {
        const ReplicaHeartbeat& said = replica.said;
        if (!replica.is_present(now_)) {
            silent_ends +=
                replica.heard > memory.explained_at && !waits_for_switch(application, said.build) ? 1 : 0;
        } else if ((said.build.can_retry || said.build.parked) && !is_retrying(application.id, said) &&
                   !said.build.fault.is_skipped_by(application.rules) &&
                   replicas_.find(application.id, said.replica) == &replica) {
            faulty.push_back(&said);
        }
    }
    if (memory.ended && memory.ended->said.version == application.active_version() &&
        !memory.ended->said.build.fault.is_skipped_by(application.rules)) {
        faulty.push_back(&memory.ended->said);
    }
    for (const RegisteredReplica& replica : hangs_.of(application.id)) {
        if (replica.is_present(now_)) {
            hanging.push_back(&replica.said);
        }
    }
    const ThrowFacts thrown =
        stopped_at(application) != 0 ? memory.thrown : ThrowFacts{.passed = memory.thrown.passed};
    const bool keeps_restarting = silent_ends >= kSilentEndsMax;
    if (thrown.index == 0 && faulty.empty() && hanging.empty() && !keeps_restarting) {
        return {};
    }
    const SwitchFacts facts = facts_of(application);
    const std::uint64_t outputs = facts.source == nullptr ? 0 : leader_.last_taken(*facts.source);
    return judge_faults({facts, thrown, outputs, std::move(faulty), std::move(hanging), keeps_restarting,
        [&](std::uint64_t index) { return retention_.may_withdraw(application.name, index); }});
}

void SwitchHandler::watch_faults(const ClaimedApplication& application) {
    Memory& memory = memories_[application.id];
    // A start that has failed may succeed from another snapshot.
    if (std::exchange(memory.withdrawn_at, application.withdrawn_at) != application.withdrawn_at &&
        faults_of(application).summary.unloadable != 0) {
        memory.ended.reset();
        retry(application);
    }
    leader_.set_stop(application.name, faults_of(application).stop);
}

}  // namespace fulmar::sequencer
