// A deploy adds a zone's members as learners. It changes no vote, and starts nothing that a takeover has
// given up.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/fulmar/site/deploy/plan.h"
#include "health/zone_health.h"

namespace fulmar::site {
namespace {

/// Returns the history in which the machine's member has taken part, or an empty text.
std::string joined_history(const Target& target) {
    const LogFacts& log = target.found().log;
    return log.member && !log.histories.empty() ? log.histories.back() : "";
}

/// A restore deals with other histories itself.
bool is_left_to_restore(const Situation& now, const Part& host) {
    return now.wanted.copies || (now.wanted.restore && contains(now.wanted.restore->waiting, host.name));
}

/// Returns the hosts whose logs were read, and name their members.
std::vector<const Target*> joined_hosts(const Situation& now) {
    std::vector<const Target*> hosts;
    for (const Target& target : now.targets) {
        if (now.needs_log_of(target) && !joined_history(target).empty() &&
            !is_left_to_restore(now, *now.host_on(target)) && !now.has_former_member(target)) {
            hosts.push_back(&target);
        }
    }
    return hosts;
}

/// Returns an empty text if a host of each zone answers.
std::string silent_zone(const Situation& now) {
    for (const Part& part :
        now.wanted.is_whole_site ? std::span(now.wanted.parts) : std::span<const Part>()) {
        const auto answers = [&](const Part& other) {
            return other.zone == part.zone && now.target_of(other.member.value_or(-1)) != nullptr;
        };
        if (!part.zone.empty() && std::ranges::none_of(now.wanted.parts, answers)) {
            return part.zone;
        }
    }
    return "";
}

void judge_left_behind(const Target& target, const Part& host, Plan& plan) {
    const Service& member = host.services.front();
    const bool runs = target.runs(member.unit);
    (runs ? plan.refusals : plan.failures)
        .push_back(fmt::format(
            "{0}: a takeover has given member {1} up: {2}export what only it has by `fulmar sequencer log --member-dir {3} --json`, "
            "move that directory aside, and deploy again",
            target.machine, host.member.value_or(0), runs ? "stop " + member.unit + ", " : "",
            member.data_dir));
    plan.skipped.insert(plan.skipped.end(), runs ? 0 : 1, target.machine);
}

}  // namespace

void judge_zones(const Situation& now, Plan& plan) {
    std::set<std::string> zones;
    for (const Part& part : now.wanted.parts) {
        const auto is_similar = [&](const std::string& each) {
            return cluster::differ_only_in_case(each, part.zone);
        };
        if (const auto other = std::ranges::find_if(zones, is_similar);
            zones.insert(part.zone).second && other != zones.end()) {
            plan.notes.push_back(
                fmt::format("{} and {} are two zones: if they are one, spell them alike in site.toml", *other,
                    part.zone));
        }
    }
    if (!now.rivals.empty() && !now.wanted.copies) {
        plan.refusals.push_back(fmt::format(
            "{} lead clusters of different histories, as after a takeover: stop the old zone's members, export their logs and move them aside, and deploy again",
            fmt::join(now.rivals, " and ")));
        return;
    }
    for (const Target* target : joined_hosts(now)) {
        const Part& host = *now.host_on(*target);
        if (now.cluster && joined_history(*target) != now.cluster->history) {
            judge_left_behind(*target, host, plan);
        } else if (const std::string zone = silent_zone(now); !now.cluster && !zone.empty() &&
                                                              now.options.waits &&
                                                              !target->runs(host.services.front().unit)) {
            plan.refusals.push_back(fmt::format(
                "no host of the zone {} answers, and it may have taken over: if it has not, deploy with --no-wait, which starts the stopped members",
                zone));
            return;
        }
    }
}

void await_takeover(const Situation& now, Plan& plan) {
    std::set<std::string> histories;
    for (const Target* target : now.cluster ? std::vector<const Target*>() : joined_hosts(now)) {
        histories.insert(joined_history(*target));
    }
    if (histories.size() > 1) {
        plan.wait(
            "the members have different histories and no leader, as before a takeover's members are started");
    }
}

void plan_joining(const Situation& now, Plan& plan) {
    for (const Target& target : now.targets) {
        const Part* const host = target.answers() ? now.host_on(target) : nullptr;
        if (host == nullptr || host->zone.empty() || !host->is_learner ||
            host->state != Part::State::kSound || !now.is_in_scope(host->name) ||
            contains(plan.skipped, target.machine) || is_left_to_restore(now, *host) ||
            now.has_former_member(target)) {
            continue;
        }
        const int id = host->member.value_or(0);
        const bool is_new = !target.found().member_id ||
                            now.progress.started.contains({target.machine, host->services.front().unit});
        if (now.cluster ? now.cluster->member(id) != nullptr : !is_new || !now.options.waits) {
            continue;
        }
        const Target& contact = now.contact() != nullptr ? *now.contact() : target;
        Planned& command =
            plan.add(now, contact, Step::Kind::kAddMember, fmt::format("add member {} as a learner", id),
                now.host_on(contact)->services.front().with_only({}));
        command.step.member = id;
        command.step.name = host->address;
        command.needs_look = true;
        command.waits_for = now.cluster ? "" : "the cluster has no leader";
    }
}

}  // namespace fulmar::site
