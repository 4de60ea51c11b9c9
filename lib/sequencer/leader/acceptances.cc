#include "sequencer/leader/acceptances.h"

#include <algorithm>

#include "sequencer/leader/leader.h"
#include "sequencer/leader/switch_desk.h"
#include "sequencer/retention/accepted_starts.h"
#include "sequencer/retention/retention.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

std::string why_unacceptable(const SwitchFacts& facts) {
    const Rules& rules = facts.application.rules;
    if (const Status known = check_repairable(facts); !known) {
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

}  // namespace

std::string Acceptances::Outcome::text(const std::string& application) const {
    const std::string start = quote(application) + " goes on with the replicas that " +
                              (revives ? "had diverged" : "agree with the order");
    return obstacle.empty()
               ? start +
                     "; its answers so far stand, also for a corrected build, whose state may not match them"
               : start + "; a corrected build will diverge at the same index, since " + obstacle;
}

bool Acceptances::is_stranded(const SourceState& source) const {
    const auto differs = [&](const Writer& writer) { return source.dispute.find(writer.session) != nullptr; };
    const ClaimedApplication* application = retention_.claims().find(source.name);
    if (application == nullptr || std::ranges::none_of(source.writers, differs)) {
        return false;
    }
    // A held replica's reports wait behind its outputs, so only its attendance shows that it is live.
    const SwitchFacts facts = switches_.facts_of(*application);
    return facts.unheard.empty() && std::ranges::none_of(facts.running, [&](const Attendance* each) {
        const auto writer = std::ranges::find(source.writers, each->replica, &Writer::replica);
        return writer != source.writers.end() && !differs(*writer) && each->is_live &&
               each->diverged_at == 0 && each->version == application->active_version();
    });
}

std::optional<Acceptances::Outcome> Acceptances::accept(const SourceState& source, bool may_wait) {
    const ClaimedApplication* application = retention_.claims().find(source.name);
    if (application == nullptr) {
        return Outcome{
            .obstacle = "it is not registered: run `fulmar cluster upgrade`, and link older programs again"};
    }
    const SwitchFacts facts = switches_.facts_of(*application);
    const bool revives = is_stranded(source);
    const bool may_agree_soon = revives && std::ranges::any_of(source.writers, [&](const Writer& each) {
        return source.dispute.find(each.session) == nullptr;
    });
    if (may_wait && facts.level >= cluster::Level::kRepair && (may_agree_soon || !facts.unheard.empty())) {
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
    return Outcome{.revives = change.revives()};
}

}  // namespace fulmar::sequencer
