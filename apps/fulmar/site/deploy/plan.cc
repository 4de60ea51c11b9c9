#include "apps/fulmar/site/deploy/plan.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <span>

#include "apps/fulmar/site/deploy/restart_gates.h"
#include "apps/fulmar/site/plant.h"

namespace fulmar::site {
namespace {

using Presence = ClusterView::Presence;
using Work = ClusterView::Work;

bool is_of_host(Service::Kind kind) {
    return kind == Service::Kind::kMember || kind == Service::Kind::kReplica;
}

class Planner {
  public:
    explicit Planner(const Situation& now) : now_(now), places_{now.wanted.cluster} {}

    Plan plan() && {
        judge_machines(now_, plan_);
        judge_zones(now_, plan_);
        for (const Target& target : now_.targets) {
            if (target.answers()) {
                deny(target);
            }
        }
        each_service([this](const Target& target, const Service& service) { check(target, service); });
        each_machine([this](const Target& target) { claim(target); });
        if (now_.wanted.copies) {
            each_machine([this](const Target& target) { remove_former_member(target); });
        }
        await_takeover(now_, plan_);
        const bool is_steady = plan_restore(now_, plan_);
        each_service(Service::Kind::kMember,
            [this](const Target& target, const Service& member) { put(target, member); });
        each_service(Service::Kind::kMember,
            [&](const Target& target, const Service& member) { run_member(target, member, is_steady); });
        found_cluster();
        for (const Awaited& awaited : now_.progress.awaited) {
            wait_once_started(awaited);
        }
        // A removed member that is missing would count against each step that needs a quorum.
        remove_members(false);
        plan_rejoining(now_, plan_);
        plan_joining(now_, plan_);
        // A member's restart waits for the other hosts' replicas, and starts its own from their files.
        change_replicas();
        restart_members();
        remove_members(true);
        if (!now_.wanted.copies) {
            each_machine([this](const Target& target) { remove_former_member(target); });
        }
        each_machine([this](const Target& target) { remove_unwanted(target); });
        for (const Service::Kind kind : {Service::Kind::kGateway, Service::Kind::kBackup}) {
            each_service(
                kind, [this](const Target& target, const Service& client) { change_client(target, client); });
        }
        each_service(
            [this](const Target& target, const Service& service) { note_rejection(target, service); });
        note_missing_builds();
        return std::move(plan_);
    }

  private:
    void each_machine(const auto& visit) {
        for (const Target& target : now_.targets) {
            if (!contains(plan_.skipped, target.machine)) {
                visit(target);
            }
        }
    }
    /// A machine gets another member only after the removed one has left it.
    void each_service(const auto& visit) {
        each_machine([&](const Target& target) {
            for (const Service& service : target.services) {
                if (!is_of_host(service.kind) || !now_.has_former_member(target)) {
                    visit(target, service);
                }
            }
        });
    }
    void each_service(Service::Kind kind, const auto& visit) {
        each_service([&](const Target& target, const Service& service) {
            if (service.kind == kind) {
                visit(target, service);
            }
        });
    }

    [[nodiscard]] bool is_cautious() const {
        return now_.options.waits && !FULMAR_SITE_PLANTED(kRestartsAtOnce);
    }
    [[nodiscard]] int id_on(const Target& target) const { return now_.host_on(target)->member.value_or(0); }
    [[nodiscard]] static bool is_stale(const Target& target, const Service& service) {
        const Fingerprint& started = target.facts_of(service).started;
        const Fingerprint wanted = service.fingerprint();
        return target.runs(service.unit) && (started.start != wanted.start || started.links != wanted.links);
    }

    /// An older folder sends only what it has denied since, and a foreign one nothing.
    void deny(const Target& target) {
        const Survey& found = target.found();
        const Generations& own = now_.wanted.generations;
        const Part* const host = now_.host_on(target);
        if (!found.denied_everywhere ||
            (!found.generations.empty() && !own.is_related_to(found.generations)) ||
            (target.parts.empty() && !own.follows(found.generations)) ||
            (FULMAR_SITE_PLANTED(kDeadHostHoldsUp) && !plan_.refusals.empty())) {
            return;
        }
        const Words ended_there = found.generations.denials_since(own, '-');
        const Words made_here = own.denials_since(found.generations, '+');
        Denials missing = now_.wanted.denials;
        std::erase_if(missing, [&](const std::string& peer) {
            return found.denied_everywhere->contains(peer) ||
                   (contains(ended_there, peer) && !contains(made_here, peer));
        });
        if (!missing.empty()) {
            plan_.add(now_, target, Step::Kind::kDeny, fmt::format("deny {}", fmt::join(missing, ", ")))
                .step.denials = missing;
        }
        const Words ended_here = own.denials_since(found.generations, '-');
        for (const std::string& peer :
            host == nullptr && now_.wanted.is_whole_site ? found.denied_anywhere : Denials()) {
            if (!now_.wanted.denials.contains(peer) && !contains(ended_here, peer) && !target.parts.empty()) {
                plan_.notes.push_back(
                    fmt::format("only {} denies {}: make or end that denial by `fulmar secure deny`",
                        target.machine, peer));
            }
        }
    }

    void check(const Target& target, const Service& service) {
        const Fingerprint wanted = service.fingerprint();
        const bool is_skipped = service.kind == Service::Kind::kBackup ||
                                (service.kind == Service::Kind::kReplica && !now_.options.waits);
        if (!is_skipped && target.facts_of(service).installed != wanted &&
            !now_.progress.checked.contains({target.machine, service.unit})) {
            plan_.add(now_, target, Step::Kind::kCheck, "check " + service.unit, service);
        }
    }

    void claim(const Target& target) {
        const Generations& had = target.found().generations;
        const Generations& own = now_.wanted.generations;
        const bool is_there =
            !had.empty() && had.last().id == own.last().id && had.last().digest == own.last().digest;
        if (is_there || (target.services.empty() && target.found().units.empty())) {
            return;
        }
        Step& step = plan_.add(now_, target, Step::Kind::kClaim, "note the change " + own.last().id).step;
        step.generations = own;
        for (const std::string& peer : own.denials_since(had, '-')) {
            if (!now_.wanted.denials.contains(peer) && target.found().denied_anywhere.contains(peer)) {
                step.denials.insert(peer);
                plan_.steps.back().text += ", admit " + peer;
            }
        }
    }

    /// A process may have started while its files were not what its unit said. It then counts as having
    /// those.
    [[nodiscard]] static Pin pin_of(const Target& target, const Service& service) {
        const ServiceFacts& facts = target.facts_of(service);
        const Fingerprint wanted = service.fingerprint();
        Pin pin{service.unit, facts.state.process, facts.started};
        for (const auto part : {&Fingerprint::start, &Fingerprint::links, &Fingerprint::reload}) {
            pin.fingerprint.*part =
                facts.started.*part == wanted.*part ? facts.installed.*part : facts.started.*part;
        }
        return pin;
    }

    /// Returns null if the machine has the files.
    Planned* put(const Target& target, const Service& service) {
        const Words paths = target.differing_items(service);
        if (paths.empty()) {
            return nullptr;
        }
        Words names;
        for (const Item& item : service.items) {
            names.insert(names.end(),
                contains(paths, item.path) && !item.path.ends_with("/site-files.conf") ? 1 : 0,
                std::filesystem::path(item.path).filename());
        }
        const bool is_new = !contains(target.found().units, service.unit);
        Planned& planned = plan_.add(now_, target, Step::Kind::kPut,
            is_new || names.empty() ? "install " + service.unit
                                    : fmt::format("update {}", fmt::join(names, ", ")),
            service.with_only(paths));
        planned.step.paths = paths;
        planned.step.denials = now_.wanted.denials;
        for (const Service& other : target.services) {
            if (target.runs(other.unit) && std::ranges::any_of(other.items, [&](const Item& item) {
                    return contains(paths, item.path);
                })) {
                planned.step.pins.push_back(pin_of(target, other));
            }
        }
        return &planned;
    }

    /// Returns null if it runs, or has been started in vain.
    Planned* start(const Target& target, const Service& service, bool is_about_to_stop = false) {
        const UnitState& state = target.facts_of(service).state;
        if (state.is_running && state.is_enabled && !is_about_to_stop) {
            return nullptr;
        }
        if (!now_.progress.started.contains({target.machine, service.unit})) {
            return &plan_.add(
                now_, target, Step::Kind::kStart, "start " + service.unit, service.with_only({}));
        }
        if (!state.is_running) {
            plan_.failures.push_back(fmt::format(
                "{0} on {1} does not stay up: see `journalctl -u {0}` there", service.unit, target.machine));
        }
        return nullptr;
    }

    Planned& restart(const Target& target, const Service& service) {
        Planned& planned =
            plan_.add(now_, target, Step::Kind::kRestart, "restart " + service.unit, service.with_only({}));
        planned.step.process = target.facts_of(service).state.process;
        return planned;
    }

    [[nodiscard]] bool is_to_stop(const Target& target) const {
        return std::ranges::any_of(plan_.steps, [&](const Planned& each) {
            return each.step.kind == Step::Kind::kStop && each.machine == target.machine;
        });
    }

    void run_member(const Target& target, const Service& member, bool is_steady) {
        const bool will_be_stopped = is_to_stop(target);
        const Pin pin = pin_of(target, member);
        const std::string wanted = member.fingerprint().reload;
        if (is_steady && !will_be_stopped && target.runs(member.unit) && pin.fingerprint.reload != wanted) {
            plan_.add(now_, target, Step::Kind::kReload, "reload " + member.unit, member.with_only({}))
                .step.pins = {
                {pin.unit, pin.process, {pin.fingerprint.start, pin.fingerprint.links, wanted}}};
        }
        // Only a leader can say whether the backup's history goes on.
        const auto has_backup = [](const Target& each) {
            return each.answers() && !each.found().backup_history.empty();
        };
        const auto is_silent_host = [this](const Target& each) {
            return !each.answers() && now_.host_on(each) != nullptr;
        };
        if (Planned* const starting = start(target, member, will_be_stopped);
            starting != nullptr && now_.options.part.empty() &&
            std::ranges::any_of(now_.targets, has_backup) &&
            std::ranges::none_of(now_.targets, is_silent_host)) {
            starting->awaits.emplace_back();
        }
    }

    /// Members whose disks are not mounted are empty too, so only the folder can tell that the cluster is
    /// new.
    void found_cluster() {
        const Target* first = nullptr;
        for (const Part& part : now_.wanted.parts) {
            if (part.member && !part.is_learner) {
                const Target* const host = now_.target_of(*part.member);
                if (host == nullptr || !host->found().member.is_empty.value_or(false)) {
                    return;
                }
                first = first != nullptr ? first : host;
            }
        }
        if (first == nullptr || !now_.wanted.is_whole_site || now_.wanted.copies || now_.wanted.restore) {
            return;
        }
        if (now_.wanted.is_unfounded || now_.progress.is_founding) {
            plan_.add(now_, *first, Step::Kind::kFound, "found the cluster",
                now_.host_on(*first)->services.front().with_only({}));
        } else {
            plan_.notes.emplace_back(
                "no voter has a log: check that their disks are mounted, or restore a backup; only for a new cluster, "
                "run `fulmar cluster found` with this folder as --cluster, and see \"Found a new cluster\" in CHANGELOG.md");
        }
    }

    void wait_for(const Awaited& awaited) {
        if (std::string reason = now_.why_not_yet(awaited); !reason.empty()) {
            plan_.wait(std::move(reason));
            plan_.steps.back().machine = awaited.machine;
            plan_.steps.back().step.service = awaited.service;
            if (awaited.kind == Awaited::Kind::kReplica && now_.work_of(awaited.service) == Work::kDiffers) {
                plan_.steps.back().dead_end = fmt::format(
                    "{} on {} answers differently than the log: raise its version, or if the former build was not deterministic, deploy with --no-wait",
                    awaited.service.unit, awaited.machine);
            }
        }
    }

    void wait_once_started(const Awaited& awaited) {
        each_service([&](const Target& target, const Service& service) {
            if (target.machine == awaited.machine && service.unit == awaited.service.unit &&
                service.kind != Service::Kind::kMember && !target.runs(service.unit) &&
                !now_.progress.started.contains({target.machine, service.unit})) {
                start(target, service);
            }
        });
        wait_for(awaited);
    }

    /// Members that are missing go first, since they cost nothing. The leader goes last.
    void restart_members() {
        std::multimap<int, std::pair<const Target*, const Service*>> in_turn;
        each_service(Service::Kind::kMember, [&](const Target& target, const Service& member) {
            const ServiceFacts& facts = target.facts_of(member);
            if ((!is_stale(target, member) && !facts.state.is_outdated) || is_to_stop(target)) {
                return;
            }
            // A lone founder starts without its learners, and this deploy has then added those.
            const bool is_own_start = now_.progress.started.contains({target.machine, member.unit});
            if (now_.options.restarts || is_own_start || facts.started.links != member.fingerprint().links) {
                const int turn = now_.presence_of(id_on(target)) < Presence::kCatchingUp ? 0
                                 : target.found().member.leads                           ? 2
                                                                                         : 1;
                in_turn.emplace(turn, std::pair(&target, &member));
            } else {
                list_restart(
                    target, member, facts.state.is_outdated ? "an older package" : "former settings");
            }
        });
        for (const auto& [turn, host] : in_turn) {
            const auto& [target, member] = host;
            const int id = id_on(*target);
            Planned& planned = restart(*target, *member);
            planned.needs_look = true;
            planned.waits_for = is_cautious() ? why_member_is_needed(now_, id) : "";
            if (!is_cautious() || now_.presence_of(id) < Presence::kCatchingUp) {
                continue;
            }
            planned.awaits.push_back({Awaited::Kind::kMember, target->machine, member->with_only({}), id});
            for (const Service& replica : target->services) {
                if (replica.kind == Service::Kind::kReplica && now_.work_of(replica) == Work::kLive) {
                    planned.awaits.push_back(
                        {Awaited::Kind::kReplica, target->machine, replica.with_only({})});
                }
            }
        }
    }

    void list_restart(const Target& target, const Service& service, const std::string& what) {
        plan_.restarts_due.push_back(fmt::format("{} on {} runs with {}, until `{} --restart`", service.unit,
            target.machine, what, now_.options.command));
    }

    /// A build must work where it is already, before it replaces another replica that works.
    void wait_for_forerunners(const Service& replica) {
        each_service(Service::Kind::kReplica, [&](const Target& target, const Service& other) {
            if (other.unit == replica.unit && other.replica != replica.replica && !is_stale(target, other) &&
                target.facts_of(other).installed.start == other.fingerprint().start &&
                now_.presence_of(id_on(target)) == Presence::kPresent) {
                wait_for({Awaited::Kind::kReplica, target.machine, other.with_only({})});
            }
        });
    }

    void replace_replica(const Target& target, const Service& replica) {
        const bool works = now_.work_of(replica) >= Work::kWaits;
        if (works && is_cautious()) {
            wait_for_forerunners(replica);
        }
        const std::size_t first = plan_.steps.size();
        put(target, replica);
        Planned& restarting = restart(target, replica);
        if (is_cautious() && now_.presence_of(id_on(target)) >= Presence::kCatchingUp) {
            restarting.awaits.push_back({Awaited::Kind::kReplica, target.machine, replica.with_only({})});
        }
        for (Planned& each : std::span(plan_.steps).subspan(first)) {
            each.needs_look = true;
            each.waits_for = !is_cautious()  ? ""
                             : !now_.cluster ? kNoLeader
                                             : why_replicas_are_needed(now_, id_on(target), replica.replica);
        }
    }

    /// Replicas that do not run come first, then those that do not work, and the others last.
    void change_replicas() {
        each_service(Service::Kind::kReplica, [this](const Target& target, const Service& replica) {
            if (!is_stale(target, replica) || is_to_stop(target)) {
                const bool is_new = target.facts_of(replica).installed.start != replica.fingerprint().start;
                Planned* const putting = put(target, replica);
                if (putting != nullptr && is_new && is_cautious() &&
                    now_.presence_of(id_on(target)) == Presence::kPresent && !now_.wanted.restore) {
                    putting->awaits.push_back(
                        {Awaited::Kind::kReplica, target.machine, replica.with_only({})});
                }
                start(target, replica, is_to_stop(target));
            }
        });
        for (const bool works : {false, true}) {
            each_service(Service::Kind::kReplica, [&](const Target& target, const Service& replica) {
                if (is_stale(target, replica) && !is_to_stop(target) &&
                    (now_.work_of(replica) >= Work::kWaits) == works) {
                    replace_replica(target, replica);
                }
            });
        }
    }

    [[nodiscard]] bool is_in_cluster(int member) const {
        return now_.cluster && now_.cluster->member(member) != nullptr;
    }

    void remove_members(bool are_present) {
        const Target* const contact = now_.contact();
        for (const std::string& host :
            are_present&& now_.options.part.empty() && !now_.cluster ? now_.wanted.undenied : Words()) {
            if (now_.options.waits) {
                plan_.wait(fmt::format("{}, which has to remove {}", kNoLeader, host));
            } else {
                plan_.failures.push_back(fmt::format(
                    "{0} is neither removed nor denied, since {1}: deploy again, or run `fulmar secure deny` for {0}",
                    host, kNoLeader));
            }
        }
        for (const int id : now_.options.part.empty() ? now_.wanted.removed_members : std::vector<int>()) {
            if (is_in_cluster(id) && (now_.presence_of(id) == Presence::kPresent) == are_present &&
                contact != nullptr && !now_.wanted.copies) {
                Planned& command = plan_.add(now_, *contact, Step::Kind::kRemoveMember,
                    fmt::format("remove member {} from the cluster, which is denied afterwards", id),
                    now_.host_on(*contact)->services.front().with_only({}));
                command.step.member = id;
                command.needs_look = true;
                command.waits_for = is_cautious() ? why_replicas_are_needed(now_, id) : "";
            }
        }
    }

    /// Only the leader can say that the cluster no longer needs it. A restore stops it anyway.
    void remove_former_member(const Target& target) {
        if (!now_.has_former_member(target) || !now_.options.part.empty()) {
            return;
        }
        const bool may_be_needed = target.runs(places_.member_unit()) && !now_.wanted.copies && is_cautious();
        Words units = target.found().units;
        std::ranges::reverse(units);
        for (const std::string& unit : units) {
            if (is_of_host(kind_of_unit(unit))) {
                Planned& removal = remove(target, unit);
                removal.needs_look = true;
                removal.waits_for = may_be_needed && !now_.cluster ? kNoLeader : "";
            }
        }
    }

    Planned& remove(const Target& target, const std::string& unit) {
        const bool has_data =
            kind_of_unit(unit) == Service::Kind::kMember || kind_of_unit(unit) == Service::Kind::kBackup;
        return plan_.add(now_, target, Step::Kind::kRemove,
            "remove " + unit + (has_data ? ", and keep its data" : ""), {kind_of_unit(unit), unit});
    }

    /// Nobody would answer if the build of the active version went.
    void remove_replica(const Target& target, const std::string& unit) {
        const std::string build = name_in_unit(unit);
        const std::string name = build.substr(0, build.find('.'));
        const ClusterView::Application* const application =
            now_.cluster ? now_.cluster->application(name) : nullptr;
        if (const std::string refusal = fmt::format(
                "{} is the active version: add it again by `fulmar site application`, switch to another one first, or give the application up with "
                "`fulmar sequencer retire {} --give-up`",
                build, name);
            application != nullptr && application->active_build == build &&
            !contains(plan_.refusals, refusal)) {
            plan_.refusals.push_back(refusal);
        }
        Planned& removal = remove(target, unit);
        removal.needs_look = true;
        removal.waits_for =
            !now_.cluster && target.runs(places_.member_unit()) && is_cautious() ? kNoLeader : "";
    }

    void remove_unwanted(const Target& target) {
        const Part* const host = now_.host_on(target);
        for (const std::string& unit : target.found().units) {
            const Service::Kind kind = kind_of_unit(unit);
            if (kind == Service::Kind::kReplica) {
                if (host != nullptr && host->state == Part::State::kSound && now_.is_in_scope(host->name) &&
                    target.found().member_id == host->member &&
                    std::ranges::count(host->services, unit, &Service::unit) == 0) {
                    remove_replica(target, unit);
                }
                continue;
            }
            const std::string name = kind == Service::Kind::kBackup ? "backup" : name_in_unit(unit);
            const Part* const part = now_.wanted.part(name);
            if (kind == Service::Kind::kMember || !now_.options.part.empty() ||
                contains(target.parts, name) || (part != nullptr && part->state == Part::State::kDenied)) {
                continue;
            }
            if (part != nullptr && part->machines.empty() && !part->was_deployed) {
                plan_.notes.push_back(fmt::format(
                    "{0} has {1}, which site.toml does not say: let deploys keep it up to date by `{2} {3} {0}`",
                    target.machine, unit, now_.options.command, name));
                continue;
            }
            if (kind == Service::Kind::kBackup && empty_successor_of_backup() != nullptr) {
                continue;
            }
            // The machine that does not answer may be this one under a misspelt name.
            if (std::ranges::none_of(now_.targets,
                    [&](const Target& other) { return contains(other.parts, name) && !other.answers(); })) {
                remove(target, unit);
            }
        }
    }

    /// A backup holds one history.
    [[nodiscard]] bool cannot_continue(const Target& target) const {
        const std::string& own = target.found().backup_history;
        const bool is_planted = FULMAR_SITE_PLANTED(kLiveBackupMoved) && now_.wanted.restore;
        return !own.empty() && now_.cluster && !now_.cluster->history.empty() &&
               (own != now_.cluster->history || is_planted);
    }

    void change_client(const Target& target, const Service& client) {
        const UnitState& state = target.facts_of(client).state;
        if (client.kind == Service::Kind::kBackup && empty_successor_of_backup() == &target) {
            plan_.failures.push_back(fmt::format(
                "the backup stays where it is, since {} has no {}: stop it and copy that folder, or begin a new backup by `fulmar backup retire {}`; then deploy again",
                target.machine, client.data_dir, now_.wanted.cluster));
            return;
        }
        put(target, client);
        if (client.kind == Service::Kind::kBackup && cannot_continue(target)) {
            if (state.is_running || state.is_enabled) {
                plan_.add(now_, target, Step::Kind::kStop, "stop " + client.unit, client.with_only({}))
                    .needs_look = true;
            }
            const std::string name = "before-" + now_.cluster->history.substr(0, 12);
            Planned& moving = plan_.add(now_, target, Step::Kind::kSetAside,
                fmt::format("keep {} as {}", client.data_dir, name), client.with_only({}));
            moving.step.name = name;
            moving.needs_look = true;
            moving.awaits.push_back({Awaited::Kind::kBackup, target.machine, client.with_only({})});
            start(target, client, true);
        } else if (start(target, client) != nullptr) {
            // A backup of a former history would only end again.
            plan_.steps.back().needs_look = client.kind == Service::Kind::kBackup;
        } else if (is_stale(target, client) || (state.is_outdated && now_.options.restarts)) {
            restart(target, client);
        } else if (state.is_outdated) {
            list_restart(target, client, "an older package");
        }
    }

    void note_missing_builds() {
        for (const ClusterView::Application& application :
            now_.cluster ? std::span(now_.cluster->applications)
                         : std::span<const ClusterView::Application>()) {
            const auto is_live = [](const auto& replica) { return replica.second == Work::kLive; };
            if (now_.wanted.lacks_build(application.active_build) && !application.is_halted &&
                std::ranges::none_of(application.replicas, is_live)) {
                plan_.failures.push_back(
                    application.active_build +
                    " is the active version, and the site has no such build: add it by `fulmar site application`, and deploy again");
            }
        }
    }

    /// The members let only the directory that has a backup so far continue it. Returns the machine that
    /// lacks it.
    [[nodiscard]] const Target* empty_successor_of_backup() const {
        const std::string unit = places_.backup_unit();
        const auto has_former = [&](const Target& each) {
            return each.answers() && each.runs(unit) && !contains(each.parts, "backup");
        };
        const auto is_empty = [](const Target& each) {
            return each.answers() && contains(each.parts, "backup") && each.found().backup_history.empty();
        };
        const auto successor = std::ranges::find_if(now_.targets, is_empty);
        const bool is_known = now_.cluster && contains(now_.cluster->backups, now_.wanted.cluster);
        return is_known && successor != now_.targets.end() && std::ranges::any_of(now_.targets, has_former)
                   ? &*successor
                   : nullptr;
    }

    void note_rejection(const Target& target, const Service& service) {
        if (const std::string& reason = target.facts_of(service).rejection;
            !reason.empty() && target.differing_items(service).empty()) {
            plan_.failures.push_back(
                fmt::format("{} on {} has rejected its new files, and goes on with the former ones: {}",
                    service.unit, target.machine, reason));
        }
    }

    const Situation& now_;
    const Places places_;
    Plan plan_;
};

}  // namespace

Planned& Plan::add(
    const Situation& now, const Target& target, Step::Kind kind, std::string text, const Service& service) {
    return steps.emplace_back(Planned{target.machine, std::move(text),
        {kind, now.wanted.cluster, now.wanted.generations.last().id, service}});
}

void Plan::wait(std::string reason) {
    steps.push_back({.text = "wait",
        .action = Planned::Action::kWait,
        .needs_look = true,
        .waits_for = std::move(reason)});
}

Plan make_plan(const Situation& now) {
    return Planner(now).plan();
}

}  // namespace fulmar::site
