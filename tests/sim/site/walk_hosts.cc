// The operator changes the membership, and restores.
#include <algorithm>
#include <fmt/format.h>

#include "tests/sim/site/walk.h"

namespace fulmar::site::model {

bool Walk::is_restoring() const {
    return desk_.has_restored_logs() || desk_.described().restore;
}

bool Walk::can_spare(int member) {
    const Order& order = cluster_.orders.back();
    const std::vector<int> voters = order.voters();
    const auto stays = [&](int id) {
        const Seat& seat = order.seats.at(id);
        Computer& host = cluster_.computer(seat.address);
        return id != member && !host.is_gone && host.log() != nullptr && host.log()->disk == seat.disk &&
               host.log()->facts.member && !cluster_.declared_gone.contains(id);
    };
    return 2 * std::ranges::count_if(voters, stays) > std::ssize(voters);
}

/// It may take the machine of a removed host.
void Walk::add_host() {
    const Description site = desk_.described();
    if (cluster_.orders.empty() || site.hosts().size() >= 5) {
        return;
    }
    const Member former = run_.one_of(site.members);
    const bool is_reused = former.is_removed && !cluster_.computer(former.host.name).is_gone;
    const std::string address = is_reused ? former.host.name : address_of_host(site.members.back().id + 1);
    if (desk_.change("secure add member " + address, [&](Site& opened) -> Status {
            Member member = member_at(address, !site.hosts().front()->port.empty());
            member.zone = site.hosts().front()->zone;
            FULMAR_TRY_VOID(opened.add_host(std::move(member)));
            return Done{};
        })) {
        run_.count("host_added");
        may_other_supersede_ = false;
    }
}

void Walk::remove_host(const Member& member, bool is_gone) {
    if (!desk_.change(fmt::format("site remove {}{}", member.folder(), is_gone ? ", which is gone" : ""),
            [&](Site& site) { return site.remove(member.folder()); })) {
        return;
    }
    run_.count("host_removed");
    may_other_supersede_ = false;
    cluster_.declared_gone.insert(member.id);
    // The first machine may have gateways too.
    if (Computer& host = cluster_.computer(member.host.name); is_gone && host.name != address_of_host(0)) {
        host.is_gone = true;
        host.cut_power();
    }
}

void Walk::draw_removal() {
    const Description site = desk_.described();
    const Member& member = *run_.one_of(site.hosts());
    if (!cluster_.orders.empty() && can_spare(member.id)) {
        remove_host(member, run_.chance(0.4));
    }
}

/// These are the operator's `fulmar cluster found`, `add`, `promote` and `replace`, and `fulmar sequencer
/// switch`.
void Walk::give_commands() {
    // A member's list may name a computer for the first time.
    for (std::size_t at = 0; at < cluster_.computers.size() && cluster_.orders.empty(); ++at) {
        if (!desk_.folder.has(kUnfoundedFile) && cluster_.found_with(cluster_.computers[at])) {
            run_.count("founded_by_hand");
        }
    }
    Order* const order = cluster_.serving();
    if (order == nullptr || order != &cluster_.orders.back()) {
        return;
    }
    const Description site = desk_.described();
    for (const Member* member : site.hosts()) {
        const auto seat = order->seats.find(member->id);
        if (seat == order->seats.end()) {
            if (!is_restoring() && member_on(cluster_.computer(member->host.name)) == member->id &&
                std::ranges::none_of(order->seats,
                    [&](const auto& each) { return each.second.address == member->host.address(); })) {
                run_.note(fmt::format("> cluster add {}", member->id));
                order->seats[member->id] = {member->host.address()};
            }
        } else if (lost_disks_.erase(member->id) > 0) {
            run_.note(fmt::format("> cluster replace {}", member->id));
            seat->second.disk.reset();
        } else if (!seat->second.is_voter && member->zone.empty() && !desk_.has_restored_logs() &&
                   cluster_.presence(*order, member->id) == Cluster::Presence::kPresent && run_.chance(0.6)) {
            run_.note(fmt::format("> cluster promote {}", member->id));
            seat->second.is_voter = true;
        }
    }
    for (const auto& [name, work] : cluster_.replicas(*order)) {
        const std::string build = kApplication + name.substr(name.find('.'));
        if (work == ClusterView::Work::kWaits && desk_.folder.has("builds/" + build) && run_.chance(0.2)) {
            run_.note("> sequencer switch to " + build);
            order->active_build = build;
        }
    }
}

/// Hosts may be gone for good or only away, and new ones may vote from the start.
void Walk::draw_restore() {
    if (cluster_.orders.empty()) {
        return;
    }
    const Description before = desk_.described();
    const int scene = run_.up_to(3);
    for (const Member* member : scene == 0 ? before.hosts() : std::vector<const Member*>()) {
        if (member != before.hosts().front() && run_.chance(0.8)) {
            remove_host(*member, true);
        }
    }
    for (int added = scene == 1 || (scene == 0 && run_.chance(0.5)) ? 2 : 0; added > 0; --added) {
        add_host();
    }
    const Description site = desk_.described();
    std::map<int, std::string> voters;
    for (const Member* member : site.hosts()) {
        desk_.folder.remove(member->folder() + "/restored");
        const auto has_vote = [&](const Order& order) {
            return std::ranges::count(order.voters(), member->id) > 0;
        };
        if (!member->is_learner || std::ranges::any_of(cluster_.orders, has_vote) || scene <= 1 ||
            voters.empty()) {
            voters[member->id] = member->host.address();
        }
        if (!member->is_learner && run_.chance(scene == 1 ? 0.6 : 0.15)) {
            take_away(cluster_.computer(member->host.name));
        }
    }
    for (const auto& [id, text] : cluster_.restore(run_.one_of(cluster_.orders), voters)) {
        run_.note("> backup restore " + text);
        desk_.folder.write(host_folder(id) + "/restored" + kLogFile, text);
        desk_.folder.write(host_folder(id) + "/restored" + kSegmentFile, "entries");
    }
    must(desk_.folder.commit());
    may_other_supersede_ = false;
    lost_disks_.clear();
    draw_deploy(desk_);
    if (run_.chance(0.3)) {
        pass_moments(3);
        run_.chance(0.5) ? draw_recovery() : lose_folder();
    }
}

void Walk::draw_recovery() {
    if (Order* const order = cluster_.serving(); order != nullptr && order == &cluster_.orders.back()) {
        run_.count("recovery");
        run_.note("> cluster recover");
        cluster_.recover(*order);
        pass_moments(1);
    }
}

}  // namespace fulmar::site::model
