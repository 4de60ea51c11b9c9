#include "tests/sim/site/walk.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace fulmar::site::model {
namespace {

/// Certificates take most of a sealed site's time, so most sites are plain.
Description draw_site(Run& run) {
    Description site{.name = places().cluster,
        .round = run.chance(0.25) ? layout::LinkMode::kRequire : layout::LinkMode::kOff};
    const bool has_ports = run.chance(0.25);
    for (int id = 0, hosts = run.one_of(std::array{1, 3, 3, 3, 3, 3, 3, 3, 3, 5}); id < hosts; ++id) {
        Member& member = site.members.emplace_back(member_at(address_of_host(id), has_ports));
        member.id = id;
        member.port = has_ports ? "pci:0000:03:00.0" : "";
        member.cpus = has_ports ? "2-3" : "";
    }
    if (run.chance(0.7)) {
        site.builds.push_back({kApplication, 1});
    }
    if (run.chance(0.5)) {
        site.gateways.push_back({"teller", {draw_machine(run)}});
    }
    if (run.chance(0.5)) {
        site.backup_machines = {draw_machine(run)};
    }
    return site;
}

}  // namespace

Walk::Walk(std::uint64_t seed, bool verbose)
    : has_zones_(seed % 8 == 6), run_(seed, verbose), cluster_(run_), desk_(run_, draw_site(run_)) {}

sim::RunResult Walk::run() && {
    draw_deploy(desk_);
    pass_moments(4);
    if (has_zones_) {
        add_standby();
    }
    for (int left = 2 + run_.up_to(6); left > 0 && !run_.has_failed(); --left) {
        draw_event();
        pass_moments(run_.up_to(3));
    }
    if (!run_.has_failed()) {
        converge();
    }
    if (!run_.has_failed() && run_.chance(0.25)) {
        deploy_without_disks();
    }
    return run_.result();
}

void Walk::pass_moments(int count) {
    for (; count > 0; --count) {
        cluster_.pass_moment();
    }
}

void Walk::draw_event() {
    if (has_zones_ && run_.chance(0.3)) {
        draw_change_of_zone();
    }
    if (run_.chance(0.4)) {
        draw_fault();
    }
    switch (run_.up_to(15)) {
        case 0:
        case 1: desk_.draw_verb(); break;
        case 2: desk_.draw_build(); break;
        case 3:
        case 4: desk_.draw_denial(); break;
        case 5:
        case 6:
        case 7: desk_.draw_hand_edit(); break;
        case 8: add_host(); break;
        case 9: draw_removal(); break;
        case 10: draw_restore(); break;
        case 11: run_.chance(0.5) ? draw_restore() : lose_folder(); break;
        case 12: run_.chance(0.5) ? draw_recovery() : draw_install(); break;
        case 13: end_faults(); break;
        default: use_other_folder();
    }
    if (run_.chance(0.65)) {
        draw_deploy(desk_, {.superseded = run_.chance(0.3) ? last_generations() : Words()});
        give_commands();
    }
}

Words Walk::last_generations() {
    Words ids;
    for (Computer& computer : cluster_.computers) {
        if (const Generations had = computer.generations(); !had.empty()) {
            ids.push_back(had.last().id);
        }
    }
    return ids;
}

void Walk::draw_deploy(Desk& desk, DeployOptions options) {
    options.restarts = run_.chance(0.4);
    options.waits = run_.chance(0.95);
    options.is_dry_run = run_.chance(0.07);
    if (run_.chance(0.1)) {
        run_.count("partial_deploy");
        options.part = run_.one_of(desk.described().parts());
        options.machine = is_host_folder(options.part) || run_.chance(0.5) ? "" : draw_machine(run_);
    }
    Session session(run_, cluster_, desk, options);
    if (options.is_dry_run) {
        run_.count("dry_run");
    } else if (run_.chance(0.4)) {
        session.interruption = {static_cast<Interruption::Kind>(run_.up_to(2)),
            run_.up_to(run_.chance(0.5) ? 8 : 24), run_.up_to(run_.chance(0.5) ? 4 : 16), run_.chance(0.4)};
    } else if (&desk == &desk_ && run_.chance(0.15)) {
        session.calls_before_rival = run_.up_to(20);
        session.rival = [this] { use_other_folder(); };
    }
    (void)session.deploy();
}

/// A subfolder is copied as the last verb has rendered it.
void Walk::draw_install() {
    desk_.change("a verb that changes nothing", [](Site&) { return Status(Done{}); });
    const Description site = desk_.described();
    const std::string part = run_.one_of(site.parts());
    // Only a deploy sees all members, so an `install` leaves a restore's quorums to the operator.
    if (const Words machines = site.machines_of(part); !machines.empty() && !is_restoring()) {
        run_.count("install");
        Session(run_, cluster_, desk_, {.restarts = run_.chance(0.3)}).install(part, run_.one_of(machines));
    }
}

void Walk::use_other_folder() {
    if (!other_ || run_.chance(0.2)) {
        run_.note("> copy the folder");
        other_ = desk_;
        other_->folder.discard();
        may_other_supersede_ = true;
    }
    run_.note("in the other folder:");
    switch (run_.up_to(3)) {
        case 0: other_->draw_verb(); break;
        case 1: other_->draw_denial(); break;
        case 2: other_->draw_hand_edit(); break;
        default: break;
    }
    const bool supersedes = may_other_supersede_ && run_.chance(0.3);
    if (supersedes) {
        run_.count("superseded");
    }
    draw_deploy(*other_, {.superseded = supersedes ? last_generations() : Words()});
    run_.note("in the first folder:");
}

/// The operator knows the hosts, and describes them again. All secrets and generations are new.
void Walk::lose_folder() {
    if (is_restoring()) {
        return;
    }
    run_.count("folder_lost");
    run_.note("> init after the loss of the folder");
    const Description lost = desk_.described();
    Description site{.name = lost.name,
        .round = lost.round,
        .former_machines = lost.former_machines,
        .members = lost.members,
        .builds = lost.builds,
        .gateways = lost.gateways,
        .backup_machines = lost.backup_machines};
    desk_ = Desk(run_, std::move(site));
    may_other_supersede_ = false;
    draw_deploy(desk_, {.superseded = run_.chance(0.7) ? last_generations() : Words()});
}

/// A deploy leaves these decisions to the operator, and two of them need a cluster that runs.
void Walk::decide() {
    for (const Order& order : cluster_.orders) {
        if (has_zones_ && &order != &cluster_.orders.back() && order.leader &&
            !cluster_.declared_gone.contains(*order.leader)) {
            run_.note("> stop the leader of a former history");
            must(cluster_.computer(order.seats.at(*order.leader).address)
                     .control(Control::kStop, places().member_unit()));
        }
    }
    if (!lost_disks_.empty() || cluster_.orders.empty()) {
        desk_.mend(cluster_.orders.empty() ? "" : cluster_.orders.back().active_build);
        (void)Session(run_, cluster_, desk_, {.superseded = last_generations()}).deploy();
        pass_moments(4);
    }
    desk_.change("a verb that changes nothing", [](Site&) { return Status(Done{}); });
    const Words wanted = desk_.described().backup_machines;
    for (Computer& computer : cluster_.computers) {
        const auto is_it = [&](const std::string& machine) {
            return &cluster_.computer(machine) == &computer;
        };
        if (!wanted.empty() && std::ranges::none_of(wanted, is_it) &&
            computer.state_of(places().backup_unit()).is_running) {
            run_.note("> stop the former backup on " + computer.name);
            must(computer.control(Control::kStop, places().backup_unit()));
        }
    }
}

void Walk::converge() {
    end_faults();
    decide();
    pass_moments(run_.up_to(4));
    give_commands();
    desk_.mend(cluster_.orders.empty() ? "" : cluster_.orders.back().active_build);
    const DeployOptions options{.superseded = last_generations(), .restarts = run_.chance(0.5)};
    const Plan rest = Session(run_, cluster_, desk_, options).deploy().rest;
    run_.require(rest.refusals.empty() && rest.failures.empty(),
        fmt::format(
            "the last deploy fails: {}{}", fmt::join(rest.refusals, "; "), fmt::join(rest.failures, "; ")));
    run_.require(!options.restarts || rest.restarts_due.empty(), "a restart is due after --restart");
    pass_moments(5);
    const Plan next = Session(run_, cluster_, desk_, {.is_dry_run = true}).deploy().rest;
    run_.require(
        next.steps.empty(), "the next plan is to " + (next.steps.empty() ? "" : next.steps.front().text));
    run_.require(next.refusals.empty() && next.failures.empty(), "the next plan fails");
    give_commands();
    pass_moments(3);
    const Order* const order = cluster_.serving();
    if (order == nullptr || order != &cluster_.orders.back()) {
        run_.require(false, "the newest history has no leader in the end");
        return;
    }
    for (const auto& [id, seat] : order->seats) {
        run_.require(cluster_.presence(*order, id) == Cluster::Presence::kPresent &&
                         !cluster_.declared_gone.contains(id),
            fmt::format("member {} is missing or still listed in the end", id));
    }
}

}  // namespace fulmar::site::model

fulmar::sim::RunResult fulmar::sim::run_site_world(std::uint64_t seed, bool verbose) {
    return site::model::Walk(seed, verbose).run();
}
