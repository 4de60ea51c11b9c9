#include "apps/fulmar/site/deploy/restart_gates.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <vector>

namespace fulmar::site {

std::string why_replicas_are_needed(const Situation& now, int member, const std::string& only) {
    const std::string own = host_folder(member);
    const Part* const host = now.wanted.part(own);
    // The replicas of another zone only stand by.
    if (!now.cluster || now.cluster->members.size() < 2 ||
        (host != nullptr && !host->zone.empty() &&
            std::ranges::count(now.cluster->members, true, &ClusterView::Member::is_voter) < 2)) {
        return "";
    }
    for (const ClusterView::Application& application : now.cluster->applications) {
        std::array<int, 2> live{};  // elsewhere, and here
        for (const auto& [name, work] : application.replicas) {
            live.at((only.empty() ? is_within(name, own) : name == only) ? 1 : 0) +=
                work == ClusterView::Work::kLive ? 1 : 0;
        }
        if (live[0] == 0 && live[1] > 0 && !application.is_halted) {
            return fmt::format("'{}' has no live replica but that of {}", application.name, own);
        }
    }
    return "";
}

std::string why_member_is_needed(const Situation& now, int member) {
    if (!now.cluster) {
        return kNoLeader;
    }
    std::vector<int> missing;
    std::size_t voters = 0;
    bool counts = false;
    for (const ClusterView::Member& each : now.cluster->members) {
        const auto presence = now.presence_of(each.id);
        voters += each.is_voter ? 1 : 0;
        counts =
            counts || (each.id == member && each.is_voter && presence >= ClusterView::Presence::kCatchingUp);
        missing.insert(missing.end(),
            each.is_voter && each.id != member && presence != ClusterView::Presence::kPresent ? 1 : 0,
            each.id);
    }
    if (counts && !missing.empty() && 2 * (voters - 1 - missing.size()) <= voters) {
        return fmt::format("member {} {}, so the cluster needs member {}", missing.front(),
            now.presence_of(missing.front()) == ClusterView::Presence::kOtherDisk
                ? "waits for `fulmar cluster replace`"
                : "is missing or behind",
            member);
    }
    return why_replicas_are_needed(now, member);
}

}  // namespace fulmar::site
