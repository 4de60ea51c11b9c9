#include "tests/sim/site/session.h"

#include <fmt/format.h>

#include "apps/fulmar/site/deploy/installer.h"
#include "tests/sim/site/oracle.h"

namespace fulmar::site::model {

std::string Session::state() {
    std::string all;
    for (const Computer& computer : cluster_.computers) {
        all += computer.changes > 0 ? fmt::format("{} {}\n", computer.name, computer.changes) : "";
    }
    for (const std::string& name : desk_.folder.names_in("")) {
        const auto tree = desk_.folder.tree(name);
        for (const auto& [path, content] : *tree) {
            all += name + path + content.hash;
        }
    }
    return all;
}

DeployReport Session::note_outcome(Result<DeployReport> outcome) {
    DeployReport report = outcome ? *outcome : DeployReport{{.refusals = {outcome.error().message}}};
    for (const auto& [kind, lines] : std::map<std::string, Words>{{"  refusal:", report.rest.refusals},
             {"  failure:", report.rest.failures}, {"  due:", report.rest.restarts_due}}) {
        for (const std::string& line : lines) {
            run_.note(kind, line);
        }
    }
    run_.count(report.passes()                ? "deploy_passed"
               : report.rest.refusals.empty() ? "deploy_failed"
                                              : "deploy_refused");
    if (!report.rest.restarts_due.empty()) {
        run_.count("restart_listed");
    }
    return report;
}

DeployReport Session::deploy() {
    run_.note(fmt::format("> deploy {} {}{}{}{}{}", options_.part, options_.machine,
        options_.is_dry_run ? " --dry-run" : "", options_.restarts ? " --restart" : "",
        options_.waits ? "" : " --no-wait", options_.superseded.empty() ? "" : " --supersede"));
    const std::string before = options_.is_dry_run ? state() : "";
    auto site = Site::open(desk_.folder);
    if (!site) {
        run_.require(false, "the folder does not open: " + site.error().message);
        return {};
    }
    const Denials denials = site->denials();
    auto outcome = site::deploy(*site, *this, options_);
    const bool has_run = outcome && !folder_at_kill_ && !options_.is_dry_run;
    DeployReport report = note_outcome(std::move(outcome));
    const DeployOracle oracle(run_, cluster_, *site, options_);
    if (has_run && report.passes()) {
        desk_.check_rendering(site->description());
        oracle.check_arrival(report.rest);
    } else if (has_run && !was_disturbed_) {
        oracle.check_denials_arrived(denials);
    }
    if (folder_at_kill_) {
        desk_.folder = *folder_at_kill_;
    }
    desk_.folder.discard();
    run_.require(!options_.is_dry_run || state() == before, "a dry run has changed something");
    return report;
}

void Session::install(const std::string& part, const std::string& machine) {
    run_.note(fmt::format("> install {} on {}", part, machine));
    own_machine_ = machine;
    options_.command = "install";
    Folder copy;
    const auto tree = desk_.folder.tree(part);
    for (const auto& [path, content] : *tree) {
        copy.write(path, content);
    }
    must(copy.commit());
    if (const DeployReport report = note_outcome(site::install(copy, *this, options_)); report.passes()) {
        Site site = Site::open(desk_.folder).value();
        DeployOracle(run_, cluster_, site, options_)
            .check_part(part, cluster_.computer(machine), report.rest);
        desk_.folder.discard();
    }
}

Result<Computer*> Session::reach(const std::string& machine) {
    Computer& computer = cluster_.computer(machine == kThisMachine ? own_machine_ : machine);
    if (folder_at_kill_ || run_.has_failed() || !computer.answers()) {
        return fail(computer.has_other_release ? ErrorCode::kNotSupported : ErrorCode::kGeneric,
            "it does not answer");
    }
    return &computer;
}

void Session::let_others_act() {
    if (rival && calls_before_rival-- == 0) {
        run_.count("rival_deploy");
        run_.note("  meanwhile, from the other folder:");
        rival();
        run_.note("  the first deploy goes on");
        was_disturbed_ = has_missed_rival_ = true;
    }
}

/// The question for the leader's view completes the look before it, so nothing happens between the two.
std::vector<Result<Survey>> Session::survey(
    const std::vector<std::pair<std::string, SurveyRequest>>& requests) {
    if (!requests.empty() && requests.front().second.asks_for_cluster) {
        has_missed_rival_ = false;
    } else if (!requests.empty()) {
        let_others_act();
        if (run_.chance(0.3)) {
            cluster_.pass_moment();
        }
    }
    std::vector<Result<Survey>> answers;
    for (const auto& [machine, request] : requests) {
        const auto computer = reach(machine);
        answers.push_back(computer ? site::survey(**computer, request) : Unexpected{computer.error()});
    }
    return answers;
}

void Session::interrupt(const Interruption& how, Computer& computer) {
    const char* const name = how.kind == Interruption::Kind::kLine    ? "line_broken"
                             : how.kind == Interruption::Kind::kPower ? "power_cut"
                                                                      : "deploy_killed";
    run_.count(name);
    run_.note(fmt::format("    ! {} after {} changes{}", name, how.changes, how.lasts ? ", for long" : ""));
    was_disturbed_ = true;
    switch (how.kind) {
        case Interruption::Kind::kLine: computer.has_ssh = !how.lasts; break;
        case Interruption::Kind::kKill: folder_at_kill_ = desk_.folder; break;
        case Interruption::Kind::kPower:
            computer.cut_power();
            if (!how.lasts) {
                computer.switch_on();
            }
    }
}

Status Session::apply(const std::string& machine, const Step& step) {
    let_others_act();
    FULMAR_TRY(computer, reach(machine));
    const StepOracle oracle(run_, cluster_, *computer);
    const std::optional<Interruption> due =
        interruption && interruption->steps-- == 0 ? interruption : std::nullopt;
    computer->is_interrupted = [&, changes = 0]() mutable { return due && changes++ >= due->changes; };
    Status done = site::apply(*computer, step);
    computer->is_interrupted = nullptr;
    run_.note(fmt::format("      step {}", static_cast<int>(step.kind)), done ? "" : done.error().message);
    if (step.kind == Step::Kind::kRestart && step.service.kind == Service::Kind::kMember) {
        run_.count("member_restarted");
    }
    // --no-wait gives this promise up. No lock spans the machines, so a rival between a look and its step
    // may have restarted another member.
    if (options_.waits && !has_missed_rival_) {
        oracle.check_service_goes_on();
    }
    if (due) {
        interrupt(*due, *computer);
        done = fail(ErrorCode::kGeneric, "the connection has ended");
    }
    oracle.check_nothing_went_back(desk_.ended);
    oracle.check_secrets();
    return done;
}

Result<LogFacts> Session::read_copy(const Folder& folder, const std::string& path) {
    return cluster_.copy_named(folder.text_of(path + kLogFile)).facts;
}

Status Session::each_piece(
    const Folder& folder, const std::string& path, const std::function<Status(Piece)>& take) {
    FULMAR_TRY(files, folder.tree(path));
    for (const auto& [name, content] : files) {
        FULMAR_TRY_VOID(take({name, content.bytes->size(), 0, *content.bytes}));
    }
    return Done{};
}

/// Two minutes are twelve moments, which is more than any sound service needs.
bool Session::pause() {
    now_ = now_ + seconds(10);
    cluster_.pass_moment();
    return !folder_at_kill_ && !run_.has_failed();
}

}  // namespace fulmar::site::model
