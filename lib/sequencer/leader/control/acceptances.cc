#include "sequencer/leader/control/acceptances.h"

#include <algorithm>
#include <vector>

#include "sequencer/leader/control/switch_handler.h"
#include "sequencer/leader/leader.h"
#include "sequencer/retention/accepted_starts.h"
#include "sequencer/retention/retention.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

std::string why_unacceptable(const SwitchFacts& facts) {
    const Rules& rules = facts.application.rules;
    if (const Status known = check_heard(facts); !known) {
        return known.error().message;
    }
    if (rules.hand_over() != nullptr) {
        return "a hand-over is open: wait for its end";
    }
    const RuleChange* oldest = rules.next_forgotten();
    return oldest != nullptr && oldest->logged_at >= facts.log_begin
               ? "the kept log has 256 changes of its rules: take snapshots, and wait for `sequencer.retention`"
               : "";
}

bool has_diverged_writer(const SourceState& source) {
    return std::ranges::any_of(
        source.writers, [&](const Writer& each) { return source.dispute.find(each.session) != nullptr; });
}

/// Returns the writers and standbys that seem to be live, and agree with the order.
std::vector<const ReplicaHeartbeat*> agreeing_replicas(const SwitchFacts& facts) {
    const SourceState& source = *facts.source;
    std::vector<const ReplicaHeartbeat*> agreeing = facts.running;
    // A held replica's reports wait behind its outputs, so only its heartbeat shows that it is live.
    std::erase_if(agreeing, [&](const ReplicaHeartbeat* each) {
        const auto writer = std::ranges::find(source.writers, each->replica, &Writer::replica);
        const bool may_write = writer != source.writers.end()
                                   ? source.dispute.find(writer->session) == nullptr
                                   : each->role == ReplicaRole::kStandby && !each->build.is_overruled;
        return !may_write || !each->is_live || each->diverged_at != 0 ||
               each->version != facts.application.active_version();
    });
    return agreeing;
}

}  // namespace

std::string Acceptances::Outcome::text(const std::string& application) const {
    const std::string start =
        quote(application) +
        (needs_promotion ? " goes on after " + config::advised({"sequencer promote", {application}}) +
                               ", since only a standby agrees with the order"
            : revives ? " goes on with the replicas that had diverged"
                      : " goes on with the replicas that agree with the order");
    return obstacle.empty()
               ? start +
                     "; its answers so far stand, also for a corrected build, whose state may not match them"
               : start + "; a corrected build will diverge at the same index, since " + obstacle;
}

bool Acceptances::is_stranded(const SourceState& source) const {
    const ClaimedApplication* application = retention_.claims().find(source.name);
    if (application == nullptr || !has_diverged_writer(source)) {
        return false;
    }
    const SwitchFacts facts = switches_.facts_of(*application);
    return facts.unheard.empty() && agreeing_replicas(facts).empty();
}

std::optional<Acceptances::Outcome> Acceptances::accept(
    const SourceState& source, Instant given, bool may_wait) {
    const ClaimedApplication* application = retention_.claims().find(source.name);
    if (application == nullptr) {
        return Outcome{.obstacle = "it is not registered: start one of its replicas"};
    }
    const SwitchFacts facts = switches_.facts_of(*application);
    // The outcome must not rest on a replica that has just died. Each one is soon heard, or absent.
    const std::vector<const ReplicaHeartbeat*> agreeing = agreeing_replicas(facts);
    const auto is_heard = [&](const ReplicaHeartbeat* each) {
        return switches_.is_heard_since(*each, given);
    };
    const bool has_writer = std::ranges::any_of(agreeing,
        [&](const ReplicaHeartbeat* each) { return each->role == ReplicaRole::kWriter && is_heard(each); });
    if (!has_writer && !std::ranges::all_of(agreeing, is_heard)) {
        return std::nullopt;
    }
    const bool revives = is_stranded(source);
    const bool may_agree_soon = revives && std::ranges::any_of(source.writers, [&](const Writer& each) {
        return source.dispute.find(each.session) == nullptr;
    });
    if (may_wait && (may_agree_soon || !facts.unheard.empty())) {
        return std::nullopt;
    }
    if (std::string obstacle = why_unacceptable(facts); !obstacle.empty()) {
        return Outcome{.obstacle = std::move(obstacle)};
    }
    std::uint64_t diverged_at = leader_.last_index();
    for (const Witness& witness : source.dispute.witnesses()) {
        diverged_at = std::min(diverged_at, witness.at_index);
    }
    RuleChange change{.kind = ChangeKind::kAccepted,
        .index = leader_.last_index(),
        .position = start_before(*application, facts.log_begin, diverged_at),
        .logged_at = member_.appender.position()};
    change.set_number(revives ? 1 : 0);
    if (!retention_.log_change(*application, change, "")) {
        return std::nullopt;
    }
    leader_.versions().on_appended(source.name, change);
    return Outcome{.revives = change.revives(), .needs_promotion = !has_writer && !agreeing.empty()};
}

}  // namespace fulmar::sequencer
