// The reasons to leave a machine alone, or all of them.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/fulmar/site/deploy/plan.h"
#include "apps/fulmar/site/plant.h"

namespace fulmar::site {
namespace {

std::string why_other_generation(const Situation& now, const Target& target) {
    const Generations& had = target.found().generations;
    if (now.wanted.generations.follows(had) || FULMAR_SITE_PLANTED(kLastDeployWins)) {
        return "";
    }
    const Generation& last = had.last();
    const std::string scope =
        now.options.machine.empty() ? "" : " " + now.options.part + " " + now.options.machine;
    const std::string overrule = fmt::format("`{}{} --supersede {}`", now.options.command, scope, last.id);
    const std::string author =
        last.author == "-" ? "" : fmt::format(", which {} made at {}", last.author, last.time);
    return now.wanted.generations.is_related_to(had)
               ? fmt::format(
                     "this folder is older than the change {}{}: use the newer folder, or undo that change by {}",
                     last.id, author, overrule)
               : fmt::format(
                     "its site {} is from another folder{}: give this site another name or other machines, or if that folder is lost, "
                     "take the machine over with its data by {}",
                     now.wanted.cluster, author.empty() ? "" : ", with the change " + last.id + author,
                     overrule);
}

std::string why_other_member(const Situation& now, const Target& target, const Part& host) {
    const Survey& found = target.found();
    const int id = host.member.value_or(0);
    if (std::ranges::count_if(target.parts, is_host_folder) > 1) {
        return "it is given for two members: each member needs its own host";
    }
    if (now.has_former_member(target)) {
        return now.options.part == host.name
                   ? fmt::format("it still has the removed member {}: deploy without a folder",
                         found.member_id.value_or(id))
                   : "";
    }
    if (found.member_id.value_or(id) != id) {
        return fmt::format(
            "its member {} is of another host or cluster than {}: install that elsewhere, or correct its `ssh`",
            found.member_id.value_or(id), host.name);
    }
    const ClusterView::Member* const seen =
        now.cluster && !now.wanted.copies ? now.cluster->member(id) : nullptr;
    const bool has_moved = found.member_id == id
                               ? !found.member_address.empty() && found.member_address != host.address
                               : seen != nullptr && seen->presence == ClusterView::Presence::kAway;
    if (has_moved && seen != nullptr && seen->address != host.address && seen->address != host.ingress) {
        return fmt::format(
            "member {} is at {}, and an id never moves: put that address back, add the new one by `fulmar secure add`, and remove {}",
            id, seen->address, host.name);
    }
    return "";
}

/// A member would listen on loopback, and a client would look for it there.
std::string why_not_resolved(const Situation& now, const Target& target, const Part* host) {
    const auto& addresses = target.found().addresses;
    const auto has_peers = [&](const std::string& name) {
        return now.targets.size() > 1 ||
               (host != nullptr && std::ranges::any_of(host->addresses, [&](const std::string& each) {
                   return host_in(each) != name && !is_loopback(host_in(each));
               }));
    };
    for (const auto& [name, found] : addresses) {
        if (found.empty() && host != nullptr && name == host_in(host->address)) {
            return fmt::format(
                "its own name {} does not resolve there: add it to the DNS or to /etc/hosts", name);
        }
        if (!found.empty() && is_loopback(found.front()) && has_peers(name)) {
            return fmt::format(
                "{} resolves to the loopback address {} there, which the others cannot reach: correct its line in /etc/hosts",
                name, found.front());
        }
    }
    return "";
}

/// A service that runs with its wanted settings is not checked, so it blocks no other change.
void judge_services(const Situation& now, const Target& target, Words& obstacles, Plan& plan) {
    for (const Service& service : target.services) {
        const ServiceFacts& facts = target.facts_of(service);
        if (facts.state.is_running && facts.started.start == service.fingerprint().start) {
            continue;
        }
        std::ranges::copy(facts.readiness.obstacles, std::back_inserter(obstacles));
        obstacles.push_back(why_not_resolved(now, target, now.host_on(target)));
        for (const std::string& advice : facts.readiness.advice) {
            plan.notes.push_back(target.machine + ": " + advice);
        }
    }
}

void judge_parts(const Situation& now, Plan& plan) {
    for (const Part& part : now.wanted.parts) {
        if (!now.is_in_scope(part.name) || part.machines.empty() || part.state == Part::State::kSound) {
            continue;
        }
        const std::string text = fmt::format("{} is {}, so {} gets nothing", part.name,
            part.state == Part::State::kDenied ? "denied" : "unusable", fmt::join(part.machines, ", "));
        if (part.state == Part::State::kUnusable) {
            plan.failures.push_back(text + " but denials: " + part.fault);
        } else {
            (now.options.part.empty() ? plan.notes : plan.failures)
                .push_back(text + ": `fulmar secure add` says how it comes back");
        }
    }
}

void judge_silence(const Situation& now, const Target& target, Plan& plan) {
    plan.skipped.push_back(target.machine);
    const auto is_needed = [&](const std::string& name) {
        return now.is_in_scope(name) && now.wanted.part(name)->state != Part::State::kDenied;
    };
    if (target.parts.empty()) {
        plan.notes.push_back(fmt::format(
            "{} may still run services of the site, and is tried again: if it is gone for good, take it out of former-machines in site.toml ({})",
            target.machine, target.failure));
    } else if (std::ranges::any_of(target.parts, is_needed)) {
        (FULMAR_SITE_PLANTED(kDeadHostHoldsUp) ? plan.refusals : plan.failures)
            .push_back(fmt::format("{} is {}, and needs another deploy: {}", target.machine,
                target.survey ? "not up to date" : "left as it is", target.failure));
    }
}

}  // namespace

void judge_machines(const Situation& now, Plan& plan) {
    judge_parts(now, plan);
    for (const Target& target : now.targets) {
        if (!target.answers()) {
            judge_silence(now, target, plan);
            continue;
        }
        const Part* const host = now.host_on(target);
        Words obstacles{
            why_other_generation(now, target), host != nullptr ? why_other_member(now, target, *host) : ""};
        judge_services(now, target, obstacles, plan);
        std::erase(obstacles, "");
        // An obstacle on a gateway's machine affects only that machine.
        Words& verdicts = host != nullptr || !now.options.machine.empty() || !now.wanted.is_whole_site
                              ? plan.refusals
                          : target.parts.empty() ? plan.notes
                                                 : plan.failures;
        for (const std::string& obstacle : obstacles) {
            const std::string line = target.machine + ": " + obstacle;
            verdicts.insert(verdicts.end(), contains(verdicts, line) ? 0 : 1, line);
        }
        plan.skipped.insert(
            plan.skipped.end(), obstacles.empty() || &verdicts == &plan.refusals ? 0 : 1, target.machine);
    }
}

}  // namespace fulmar::site
