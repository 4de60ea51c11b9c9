// The operator adds a standby zone, moves the votes, and takes over.
#include <algorithm>

#include "tests/sim/site/walk.h"

namespace fulmar::site::model {

void Walk::add_standby() {
    const Description site = desk_.described();
    std::vector<Member> added;
    for (int count = run_.chance(0.8) ? 3 : 1; count > 0; --count) {
        added.push_back(
            member_at(address_of_host(site.members.back().id + 1 + static_cast<int>(added.size())),
                !site.hosts().front()->port.empty()));
        added.back().zone = "standby";
    }
    if (desk_.change("site standby", [&](Site& opened) { return opened.add_standby(added, "main"); })) {
        run_.count("standby_added");
        draw_deploy(desk_);
        pass_moments(4);
    }
}

void Walk::draw_change_of_zone() {
    Order* const order = cluster_.serving();
    const Description site = desk_.described();
    if (order == nullptr || order != &cluster_.orders.back() || is_restoring() || !lost_disks_.empty()) {
        return;
    }
    const auto leader = std::ranges::find(site.members, order->leader, &Member::id);
    std::vector<int> standby;
    for (const Member* member : site.hosts()) {
        if (member->zone != leader->zone && order->seats.contains(member->id) &&
            cluster_.presence(*order, member->id) == Cluster::Presence::kPresent) {
            standby.push_back(member->id);
        }
    }
    if (standby.empty()) {
        return;
    }
    order->leader.reset();
    if (run_.chance(0.5)) {
        run_.count("zone_moved");
        run_.note("> cluster move");
        for (auto& [id, seat] : order->seats) {
            seat.is_voter = std::ranges::count(standby, id) > 0;
        }
    } else {
        run_.count("zone_took_over");
        run_.note("> cluster takeover");
        cluster_.take_over(standby);
        for (const Member* member : site.hosts()) {
            if (std::ranges::count(standby, member->id) == 0) {
                take_away(cluster_.computer(member->host.name));
                remove_host(*member, run_.chance(0.5));
            }
        }
    }
    pass_moments(2);
}

}  // namespace fulmar::site::model
