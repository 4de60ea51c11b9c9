#include "apps/fulmar/site/machine/deploy_output.h"

#include <algorithm>
#include <cstdio>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "apps/fulmar/command.h"
#include "base/printable.h"

namespace fulmar::cli {
namespace {

using DeployChanges = std::vector<DeployOutput::Change>;

/// A deploy goes on if nobody reads its output any more.
void print_deploy_line(const std::string& line) {
    (void)std::puts(base::printable(line).c_str());
    (void)std::fflush(stdout);
}

bool is_step_of_kind(const site::Planned& planned, site::Step::Kind kind) {
    return planned.action == site::Planned::Action::kStep && planned.step.kind == kind;
}

/// Checks and waits change nothing.
DeployChanges changes_in(const site::Plan& plan, const auto& is_wanted) {
    DeployChanges changes;
    for (const site::Planned& each : plan.steps) {
        if (each.action != site::Planned::Action::kWait && !is_step_of_kind(each, site::Step::Kind::kCheck) &&
            is_wanted(each)) {
            changes.push_back({each.machine, each.text, each.step.service.unit});
        }
    }
    return changes;
}

nlohmann::ordered_json changes_as_json(const DeployChanges& changes) {
    auto list = nlohmann::ordered_json::array();
    for (const DeployOutput::Change& each : changes) {
        list.push_back({{"machine", each.machine}, {"text", each.text}, {"unit", each.unit}});
    }
    return list;
}

void print_by_machine(DeployChanges changes) {
    while (!changes.empty()) {
        const std::string machine = changes.front().machine;
        std::string texts;
        for (const DeployOutput::Change& each : changes) {
            texts += each.machine != machine ? "" : (texts.empty() ? "" : "; ") + each.text;
        }
        print_deploy_line(fmt::format("  {}: {}", machine.empty() ? "the folder" : machine, texts));
        std::erase_if(changes, [&](const DeployOutput::Change& each) { return each.machine == machine; });
    }
}

void add_new_notes(site::Words& notes, const site::Words& more) {
    for (const std::string& note : more) {
        if (std::ranges::find(notes, note) == notes.end()) {
            notes.push_back(note);
        }
    }
}

}  // namespace

void DeployOutput::show(const site::Plan& plan) {
    first_notes_ = plan.notes;
    const DeployChanges all = changes_in(plan, [](const site::Planned&) { return true; });
    if (is_dry_run_) {
        changes_ = changes_in(plan, [&](const site::Planned& each) {
            return plan.refusals.empty() || is_step_of_kind(each, site::Step::Kind::kDeny);
        });
    }
    if (is_json_) {
        print_json({{"plan", changes_as_json(all)}});
    } else if (!all.empty()) {
        const DeployChanges notable = changes_in(plan, [](const site::Planned& each) {
            return !is_step_of_kind(each, site::Step::Kind::kClaim) || !each.step.denials.empty();
        });
        print_deploy_line(plan.refusals.empty()
                              ? "The plan:"
                              : "This plan is refused. It would replace what the machines have now:");
        print_by_machine(notable.empty() ? all : notable);
    } else if (plan.steps.empty() && plan.refusals.empty() && plan.failures.empty() && changes_.empty()) {
        print_deploy_line("Nothing is to do.");
    }
}

void DeployOutput::tell(const std::string& machine, const std::string& text) {
    if (!machine.empty()) {
        told_ = text;
    }
    if (is_json_) {
        print_json({{"machine", machine}, {"text", text}});
    } else {
        print_deploy_line(machine.empty() ? text : machine + ": " + text);
    }
}

void DeployOutput::note_done(const std::string& machine, const site::Step& step) {
    using enum site::Step::Kind;
    // A command may be given several times, and is told once.
    if (step.kind == kCheck || step.kind == kBeginLog || step.kind == kFillLog || told_.empty()) {
        return;
    }
    changes_.push_back({machine, std::exchange(told_, ""), step.service.unit});
    has_only_denied_ = has_only_denied_ && step.kind == kDeny;
    if (step.kind == kPut && step.service.kind == site::Service::Kind::kGateway) {
        add_new_notes(gateway_notes_,
            {fmt::format(
                "start or restart the gateway with --cluster {}/{}.toml, as root or as a user in the group {}",
                site::Places{step.cluster}.etc(), site::name_in_unit(step.service.unit), step.service.user)});
    }
}

std::string DeployOutput::conclusion(const site::DeployReport& outcome) const {
    if (is_dry_run_) {
        return "This was a dry run, so nothing has changed.";
    }
    if (!outcome.rest.refusals.empty()) {
        return changes_.empty()   ? "It is refused, so nothing has changed."
               : has_only_denied_ ? "It is refused, so nothing but denials was sent."
                                  : "The rest is refused. The steps above were taken.";
    }
    if (!outcome.passes()) {
        return "It is not complete.";
    }
    return outcome.rest.restarts_due.empty() ? "Done." : "Done, except for the restarts above.";
}

int DeployOutput::finish(const Result<site::DeployReport>& result) {
    site::DeployReport outcome = result ? *result : site::DeployReport{};
    site::Plan& rest = outcome.rest;
    if (!result) {
        rest.failures.push_back(result.error().message);
    }
    add_new_notes(rest.notes, first_notes_);
    add_new_notes(rest.notes, gateway_notes_);
    for (const site::Words* lines : {&rest.restarts_due, &rest.notes}) {
        std::ranges::for_each(is_json_ ? site::Words() : *lines, print_deploy_line);
    }
    for (const site::Words* lines : {&rest.refusals, &rest.failures}) {
        for (const std::string& line : *lines) {
            report(verb_, {ErrorCode::kGeneric, line});
        }
    }
    if (is_json_) {
        print_json({{"pass", outcome.passes()},
            {"changed",
                (!changes_.empty() && (!is_dry_run_ || rest.refusals.empty())) || outcome.steps_taken > 0},
            {"steps", changes_as_json(changes_)}, {"refusals", rest.refusals}, {"failures", rest.failures},
            {"restarts_due", rest.restarts_due}, {"notes", rest.notes}});
    } else if (result) {
        print_deploy_line(conclusion(outcome));
    }
    return outcome.passes() ? kExitPass : kExitFailed;
}

}  // namespace fulmar::cli
