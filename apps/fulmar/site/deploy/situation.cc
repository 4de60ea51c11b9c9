#include "apps/fulmar/site/deploy/situation.h"

#include <algorithm>
#include <fmt/format.h>

namespace fulmar::site {

const Part* Wanted::part(const std::string& name) const {
    const auto found = std::ranges::find(parts, name, &Part::name);
    return found == parts.end() ? nullptr : &*found;
}

bool Wanted::lacks_build(const std::string& build) const {
    const std::vector<Service>& services = parts.front().services;
    // An application that has not run yet has the version 0.
    return !build.empty() && !build.ends_with(".v0") &&
           std::ranges::count(services, build.substr(0, build.find('.')), &Service::application) > 0 &&
           std::ranges::count(services, Places{cluster}.replica_unit(build), &Service::unit) == 0;
}

Words Target::differing_items(const Service& service) const {
    const auto& digests = facts_of(service).digests;
    Words paths;
    for (const Item& item : service.items) {
        const auto had = digests.find(item.path);
        paths.insert(paths.end(), had != digests.end() && had->second == item.digest() ? 0 : 1, item.path);
    }
    return paths;
}

const Part* Situation::host_on(const Target& target) const {
    const auto found = std::ranges::find_if(
        wanted.parts, [&](const Part& part) { return part.member && contains(target.parts, part.name); });
    return found == wanted.parts.end() ? nullptr : &*found;
}

bool Situation::has_former_member(const Target& target) const {
    return std::ranges::count(wanted.removed_members, target.found().member_id) > 0;
}

const Target* Situation::target_of(int member) const {
    const auto found = std::ranges::find_if(
        targets, [&](const Target& each) { return contains(each.parts, host_folder(member)); });
    return found != targets.end() && found->answers() ? &*found : nullptr;
}

const Target* Situation::contact() const {
    const Target* best = nullptr;
    for (const Target& each : targets) {
        const Part* const host = host_on(each);
        if (each.answers() && host != nullptr && host->state != Part::State::kDenied &&
            each.found().member.knows_leader &&
            (best == nullptr || (each.found().member.leads && !best->found().member.leads))) {
            best = &each;
        }
    }
    return best;
}

bool Situation::needs_log_of(const Target& target) const {
    const Part* const host = host_on(target);
    if (host == nullptr || host->zone.empty() || !target.answers()) {
        return false;
    }
    const auto has_stopped_member = [this](const Target& each) {
        return each.answers() && each.found().member_id && !each.runs(Places{wanted.cluster}.member_unit());
    };
    return cluster ? cluster->member(host->member.value_or(0)) == nullptr
                   : std::ranges::any_of(targets, has_stopped_member);
}

/// The leader counts on a member for a moment after its end, so the member's own word counts too.
ClusterView::Presence Situation::presence_of(int member) const {
    using enum ClusterView::Presence;
    const ClusterView::Member* const seen = cluster ? cluster->member(member) : nullptr;
    const Target* const host = target_of(member);
    if (seen == nullptr || (host != nullptr && !host->runs(Places{wanted.cluster}.member_unit()))) {
        return kAway;
    }
    return seen->presence == kPresent && host != nullptr && !host->found().member.is_ready ? kCatchingUp
                                                                                           : seen->presence;
}

ClusterView::Work Situation::work_of(const Service& replica) const {
    const ClusterView::Application* const application =
        cluster ? cluster->application(replica.application) : nullptr;
    if (application == nullptr) {
        return ClusterView::Work::kMissing;
    }
    const auto found = application->replicas.find(replica.replica);
    return application->is_halted                 ? ClusterView::Work::kWaits
           : found == application->replicas.end() ? ClusterView::Work::kMissing
                                                  : found->second;
}

std::string Situation::why_not_yet(const Awaited& awaited) const {
    const auto target = std::ranges::find(targets, awaited.machine, &Target::machine);
    const bool needs_machine = awaited.kind != Awaited::Kind::kLeader;
    if (!options.waits || (needs_machine && (target == targets.end() || !target->answers()))) {
        return "";
    }
    if (!cluster) {
        return "the cluster has no leader";
    }
    switch (awaited.kind) {
        case Awaited::Kind::kLeader: break;
        case Awaited::Kind::kMember:
            return presence_of(awaited.member) == ClusterView::Presence::kPresent
                       ? ""
                       : fmt::format("member {} is not back", awaited.member);
        case Awaited::Kind::kReplica:
            return work_of(awaited.service) >= ClusterView::Work::kWaits
                       ? ""
                       : fmt::format("{} on {} is not live", awaited.service.unit, awaited.machine);
        case Awaited::Kind::kBackup:
            return target->found().backup_history == cluster->history && !cluster->backups.empty()
                       ? ""
                       : "the backup does not follow the new history";
    }
    return "";
}

}  // namespace fulmar::site
