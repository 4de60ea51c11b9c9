#include "apps/fulmar/site/deploy/deployment.h"

#include <algorithm>
#include <fmt/format.h>

#include "apps/fulmar/site/deploy/frame_length.h"
#include "apps/fulmar/site/deploy/wishes.h"

namespace fulmar::site {
namespace {

constexpr Duration kLongestWait = seconds(120);
/// A cluster refuses a command for a moment after an election, or while it carries out another one.
constexpr Duration kCommandsRetry = seconds(30);
/// A machine that still differs after so many equal steps is changed by something else.
constexpr int kRepeatsMax = 3;

class Deployment {
  public:
    Deployment(Wishes wishes, Fleet& fleet, const DeployOptions& options) : wishes_(wishes), fleet_(fleet) {
        now_.options = options;
    }

    Result<DeployReport> run() && {
        FULMAR_TRY_VOID(wishes_.begin(now_));
        survey([](const Target&) { return true; });
        join_aliases();
        FULMAR_TRY(proposal, check_frame_length(now_, fleet_));
        for (bool goes_on = true; goes_on;) {
            FULMAR_TRY_VOID(wishes_.learn(now_));
            fit_services();
            report_.rest = make_plan(now_);
            FULMAR_TRY(has_advanced, advance(report_.rest));
            goes_on = has_advanced;
        }
        if (!report_.rest.refusals.empty()) {
            report_.rest.restarts_due.clear();
        }
        if (!proposal.empty()) {
            report_.rest.notes.push_back(proposal);
        }
        if (!ending_.empty()) {
            report_.rest.failures.push_back(ending_);
        }
        if (!now_.options.is_dry_run && report_.rest.refusals.empty() &&
            (report_.steps_taken > 0 || is_anyone_there())) {
            FULMAR_TRY_VOID(wishes_.finish(now_, report_.rest));
        }
        return std::move(report_);
    }

  private:
    /// How much of the situation was seen after the last step.
    enum class Look : std::uint8_t { kNone, kMembers, kLast };

    [[nodiscard]] bool is_anyone_there() const {
        return std::ranges::any_of(now_.targets, [&](const Target& each) {
            return each.answers() &&
                   (now_.options.machine.empty() || contains(each.names, now_.options.machine));
        });
    }

    [[nodiscard]] SurveyRequest request_for(const Target& target) const {
        SurveyRequest request{now_.wanted.cluster};
        std::set<std::string> names;
        for (const std::string& name : target.parts) {
            const Part& part = *now_.wanted.part(name);
            for (const Service& service : part.services) {
                request.services.push_back(service.with_only({}));
            }
            for (const std::string& address : part.addresses) {
                names.insert(host_in(address));
            }
        }
        std::ranges::copy_if(names, std::back_inserter(request.names),
            [](const std::string& name) { return !is_ip_address(name); });
        request.asks_for_log = now_.wanted.copies || now_.wanted.restore || now_.needs_log_of(target);
        request.asks_for_rejections = look_ == Look::kLast;
        return request;
    }

    void take_answer(Target& target, const SurveyRequest& request, Result<Survey> answer) {
        const auto is_answered = [&](const Service& service) {
            return answer->services.contains(service.unit);
        };
        if (!answer || !std::ranges::all_of(request.services, is_answered)) {
            target.failure = answer
                                 ? "its survey leaves a service out: install the same release of Fulmar there"
                                 : answer.error().message;
            return;
        }
        target.survey = *std::move(answer);
    }

    void survey(const auto& is_wanted, bool asks_for_cluster = false) {
        std::vector<Target*> asked;
        std::vector<std::pair<std::string, SurveyRequest>> requests;
        for (Target& target : now_.targets) {
            if (target.failure.empty() && is_wanted(target)) {
                asked.push_back(&target);
                requests.emplace_back(target.machine, request_for(target)).second.asks_for_cluster =
                    asks_for_cluster;
            }
        }
        std::vector<Result<Survey>> answers = fleet_.survey(requests);
        for (std::size_t at = 0; at < asked.size(); ++at) {
            take_answer(*asked[at], requests[at].second, std::move(answers[at]));
        }
    }

    /// Under its second name, a machine would lose what it runs under its first.
    void join_aliases() {
        Words joined;
        for (auto alias = now_.targets.begin(); alias != now_.targets.end();) {
            const auto first = std::find_if(now_.targets.begin(), alias, [&](const Target& each) {
                return each.answers() && alias->answers() && each.found().identity == alias->found().identity;
            });
            if (first == alias) {
                ++alias;
                continue;
            }
            first->names.push_back(alias->machine);
            std::ranges::copy_if(alias->parts, std::back_inserter(first->parts),
                [&](const std::string& part) { return !contains(first->parts, part); });
            joined.push_back(first->machine);
            alias = now_.targets.erase(alias);
        }
        survey([&](const Target& each) { return contains(joined, each.machine); });
    }

    void fit_services() {
        for (Target& target : now_.targets) {
            target.services.clear();
            for (const std::string& name : target.answers() ? target.parts : Words()) {
                const Part& part = *now_.wanted.part(name);
                for (const Service& service : now_.is_in_scope(name) && part.state == Part::State::kSound
                                                  ? std::span(part.services)
                                                  : std::span<const Service>()) {
                    target.services.push_back(fitted_to(target.found(), service));
                }
            }
        }
    }

    /// After a takeover, the old zone may have a leader too.
    void ask_leaders() {
        const Target* const contact = now_.contact();
        const auto is_asked = [&](const Target& each) {
            const Part* const host = now_.host_on(each);
            return &each == contact || (each.answers() && host != nullptr && !host->zone.empty() &&
                                           host->state != Part::State::kDenied && each.found().member.leads);
        };
        survey(is_asked, true);
        now_.cluster.reset();
        now_.rivals.clear();
        bool has_two_histories = false;
        for (const Target& each : now_.targets) {
            if (const std::optional<ClusterView> view =
                    each.answers() && is_asked(each) ? each.found().cluster : std::nullopt) {
                has_two_histories =
                    has_two_histories || (now_.cluster && now_.cluster->history != view->history);
                now_.cluster = view;
                now_.rivals.push_back(each.machine);
            }
        }
        if (has_two_histories) {
            now_.cluster.reset();
        } else {
            now_.rivals.clear();
        }
    }

    void look(Look depth) {
        look_ = depth;
        const auto is_awaited = [&](const Target& each) {
            return std::ranges::count(now_.progress.awaited, each.machine, &Awaited::machine) > 0;
        };
        survey([&](const Target& each) {
            return depth == Look::kLast || now_.host_on(each) != nullptr || is_awaited(each);
        });
        ask_leaders();
        survey([&](const Target& each) { return now_.needs_log_of(each) && !each.found().log.has_files; });
        std::erase_if(
            now_.progress.awaited, [&](const Awaited& each) { return now_.why_not_yet(each).empty(); });
    }

    /// Returns false when the deploy is over.
    Result<bool> advance(const Plan& plan) {
        const Planned* const next = plan.steps.empty() ? nullptr : &plan.steps.front();
        if (next != nullptr && next->action == Planned::Action::kStep &&
            next->step.kind == Step::Kind::kDeny && !now_.options.is_dry_run) {
            return take(*next, plan.refusals.empty());
        }
        const Look needed = next == nullptr ? Look::kLast
                            : !is_shown_ || next->needs_look || !now_.progress.awaited.empty()
                                ? Look::kMembers
                                : Look::kNone;
        if (look_ < needed) {
            look(needed);
            return true;
        }
        if (!std::exchange(is_shown_, true)) {
            fleet_.show(plan);
        }
        const auto check = std::ranges::find(
            plan.steps, Step::Kind::kCheck, [](const Planned& each) { return each.step.kind; });
        if (now_.options.is_dry_run && plan.refusals.empty() && check != plan.steps.end()) {
            return take(*check, false);
        }
        if (next == nullptr || !plan.refusals.empty() || now_.options.is_dry_run || !is_anyone_there()) {
            return false;
        }
        if (!next->waits_for.empty()) {
            return wait(*next);
        }
        return take(*next, true);
    }

    /// Returns false if it has waited long enough.
    bool pause(Duration longest) {
        waiting_since_ = earlier(waiting_since_, fleet_.now());
        look_ = Look::kNone;
        if (fleet_.now() - waiting_since_ < longest && !fleet_.pause()) {
            ending_ = "it was interrupted: deploy again to go on";
        }
        return ending_.empty() && fleet_.now() - waiting_since_ < longest;
    }

    bool wait(const Planned& planned) {
        if (std::exchange(told_, planned.waits_for) != planned.waits_for) {
            fleet_.tell("", "waiting, because " + planned.waits_for);
        }
        ending_ = planned.dead_end;
        if (ending_.empty() && !pause(kLongestWait) && ending_.empty()) {
            const std::string& unit = planned.step.service.unit;
            ending_ = fmt::format(
                "{} after two minutes: see {}, and deploy again to wait longer, or go on with --no-wait",
                planned.waits_for,
                planned.action == Planned::Action::kWait && !unit.empty()
                    ? fmt::format("`journalctl -u {}` on {}", unit, planned.machine)
                    : "`fulmar status`");
        }
        return ending_.empty();
    }

    Status send_log(const Planned& planned) {
        Step step = planned.step;
        FULMAR_TRY(name, draw(4));
        step.name = name;
        FULMAR_TRY_VOID(fleet_.apply(planned.machine, step));
        step.kind = Step::Kind::kFillLog;
        FULMAR_TRY_VOID(fleet_.each_piece(wishes_.folder(), wishes_.copy_of(planned.part), [&](Piece piece) {
            step.piece = std::move(piece);
            return fleet_.apply(planned.machine, step);
        }));
        step.kind = Step::Kind::kPlaceLog;
        step.piece = {};
        return fleet_.apply(planned.machine, step);
    }

    /// The folder has a generation before any machine does.
    Result<bool> take(const Planned& planned, bool commits) {
        if (planned.step.kind == Step::Kind::kFound) {
            wishes_.end_unfounded(now_);
            now_.progress.is_founding = true;
        }
        FULMAR_TRY_VOID(commits && planned.step.kind != Step::Kind::kCheck && is_anyone_there()
                            ? wishes_.commit(now_)
                            : Done{});
        const int repeats =
            ++repeats_[{planned.machine, planned.step.service.unit + planned.text + planned.step.generation}];
        if (repeats == 1 || !planned.step.is_command()) {
            fleet_.tell(planned.machine, planned.text);
            waiting_since_ = Instant::never();
        }
        if (repeats == 2 && planned.step.kind == Step::Kind::kFound) {
            fleet_.tell(
                "", "waiting, because a new cluster needs all voters: check that they reach each other");
        } else if (repeats == 2 && planned.step.is_command()) {
            fleet_.tell(
                "", fmt::format(
                        "waiting, because the leader has not done that yet: check that it reaches member {}",
                        planned.step.member));
        }
        look_ = Look::kNone;
        if (planned.action == Planned::Action::kNoteRestore) {
            now_.progress.awaited = planned.awaits;
            now_.progress.started.clear();
            FULMAR_TRY_VOID(wishes_.note_restore(now_, planned.restore));
            return true;
        }
        Target& target = *std::ranges::find(now_.targets, planned.machine, &Target::machine);
        const Status done =
            repeats > kRepeatsMax && !planned.step.is_command()
                ? fail(ErrorCode::kGeneric,
                      "it has no lasting effect: look for something else that changes the machine")
            : planned.action == Planned::Action::kSendLog ? send_log(planned)
                                                          : fleet_.apply(planned.machine, planned.step);
        if (planned.step.kind != Step::Kind::kCheck || !done) {
            survey([&](const Target& each) { return &each == &target; });
        }
        return done ? note_success(planned, repeats) : note_failure(planned, target, done.error());
    }

    bool note_success(const Planned& planned, int repeats) {
        using enum Step::Kind;
        const std::pair key(planned.machine, planned.step.service.unit);
        const Step::Kind kind = planned.step.kind;
        report_.steps_taken += kind == kCheck || (planned.step.is_command() && repeats > 1) ? 0 : 1;
        std::ranges::copy(planned.awaits, std::back_inserter(now_.progress.awaited));
        if (kind == kCheck) {
            now_.progress.checked.insert(key);
        } else if (kind == kStart) {
            now_.progress.started.insert(key);
        } else if (kind == kStop || kind == kRemove) {
            std::erase_if(now_.progress.started, [&](const auto& each) { return each.first == key.first; });
        } else if (planned.step.is_command() && repeats > 1 && !pause(kLongestWait) && ending_.empty()) {
            ending_ = fmt::format(
                "the cluster has not managed to {} in two minutes: see `fulmar status`, and deploy again",
                planned.text);
        }
        return ending_.empty();
    }

    /// A failed check or restart ends the deploy, since it would fail on the next host too.
    bool note_failure(const Planned& planned, Target& target, const Error& error) {
        const std::string text = fmt::format("cannot {}: {}", planned.text, error.message);
        const bool is_overtaken =
            target.answers() && !now_.wanted.generations.follows(target.found().generations);
        if (!target.answers() || (is_overtaken && repeats_[{target.machine, ""}]++ == 0)) {
            return true;
        }
        const bool is_of_cluster = planned.step.service.kind == Service::Kind::kMember ||
                                   planned.step.service.kind == Service::Kind::kReplica;
        if (planned.step.is_command()) {
            const Duration longest = planned.step.kind == Step::Kind::kFound ? kLongestWait : kCommandsRetry;
            ending_ = pause(longest) || !ending_.empty() ? ending_ : text;
        } else if (is_of_cluster && planned.step.kind == Step::Kind::kCheck &&
                   error.code != ErrorCode::kStorageSpace) {
            report_.rest.refusals.push_back(fmt::format("{}: {}", planned.machine, error.message));
            return false;
        } else if (is_of_cluster && planned.step.kind == Step::Kind::kRestart) {
            ending_ = fmt::format("{}: {}", planned.machine, text);
        } else {
            target.failure = text;
        }
        return ending_.empty();
    }

    Wishes wishes_;
    Fleet& fleet_;
    Situation now_;
    DeployReport report_;
    Look look_ = Look::kNone;
    bool is_shown_ = false;
    std::map<std::pair<std::string, std::string>, int> repeats_;
    Instant waiting_since_ = Instant::never();
    std::string told_;
    std::string ending_;  // why it stops early
};

}  // namespace

Result<DeployReport> deploy(Site& site, Fleet& fleet, const DeployOptions& options) {
    return Deployment({site, fleet}, fleet, options).run();
}

Result<DeployReport> install(Folder& subfolder, Fleet& fleet, const DeployOptions& options) {
    return Deployment({subfolder, fleet}, fleet, options).run();
}

}  // namespace fulmar::site
