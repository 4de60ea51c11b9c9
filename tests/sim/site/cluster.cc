#include "tests/sim/site/cluster.h"

#include <algorithm>

#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/hosts.h"
#include "config/text.h"

namespace fulmar::site::model {

std::optional<int> member_on(Computer& host) {
    const Process* const process = host.member();
    return process != nullptr ? config::parse_int32(process->read.settings.text("id")) : std::nullopt;
}

std::vector<int> Order::voters() const {
    std::vector<int> ids;
    for (const auto& [id, seat] : seats) {
        ids.insert(ids.end(), seat.is_voter ? 1 : 0, id);
    }
    return ids;
}

Computer& Cluster::computer(const std::string& machine) {
    const std::size_t begin = machine.find('@') + 1;
    const std::string name =
        replaced(machine.substr(begin, machine.find(':') - begin), kSshNetwork, kHostNetwork);
    const auto found = std::ranges::find(computers, name, &Computer::name);
    return found != computers.end() ? *found : computers.emplace_back(run_, *this, name);
}

Order* Cluster::serving() {
    const auto found = std::find_if(
        orders.rbegin(), orders.rend(), [](const Order& each) { return each.leader.has_value(); });
    return found == orders.rend() ? nullptr : &*found;
}

/// A member counts as shut out as soon as one other member of its cluster denies it.
bool Cluster::is_denied(const Order& order, Computer& host) {
    const auto dir_on = [](Computer& each) { return each.member()->read.settings.text("secure-dir"); };
    const Node* const certificate = host.disk.find(dir_on(host) + "/certificate.pem");
    return certificate != nullptr && std::ranges::any_of(order.seats, [&](const auto& seat) {
        Computer& other = computer(seat.second.address);
        return other.member() != nullptr && &other != &host &&
               other.read(dir_on(other) + "/roles")
                       .find("deny " + run_.subject_of(certificate->file.content) + "\n") !=
                   std::string::npos;
    });
}

Cluster::Presence Cluster::presence(const Order& order, int member) {
    const Seat& seat = order.seats.at(member);
    Computer& host = computer(seat.address);
    if (member_on(host) != member || is_denied(order, host)) {
        return Presence::kAway;
    }
    const Log& log = *host.log();
    if (log.order && orders.at(*log.order).histories != order.histories) {
        return Presence::kAway;
    }
    if (seat.disk.value_or(log.disk) != log.disk) {
        return Presence::kOtherDisk;
    }
    return log.facts.member && host.member()->ready_at <= run_.moment() ? Presence::kPresent
                                                                        : Presence::kCatchingUp;
}

bool Cluster::has_quorum(const Order& order, const std::set<int>& without) {
    const std::vector<int> voters = order.voters();
    return 2 * std::ranges::count_if(voters, [&](int id) {
        return !without.contains(id) && presence(order, id) == Presence::kPresent;
    }) > std::ssize(voters);
}

/// A replica gets live a moment after its member is ready.
std::map<std::string, ClusterView::Work> Cluster::replicas(const Order& order) {
    using enum ClusterView::Work;
    std::map<std::string, ClusterView::Work> all;
    for (const auto& [id, seat] : order.seats) {
        Computer& host = computer(seat.address);
        if (presence(order, id) != Presence::kPresent || host.member()->ready_at == run_.moment()) {
            continue;
        }
        for (const auto& [name, unit] : host.systemd.units()) {
            if (unit.process && kind_of_unit(name) == Service::Kind::kReplica) {
                all[host_folder(id) + name.substr(name.rfind('.'))] =
                    !unit.process->read.gets_live || unit.process->ready_at > run_.moment() ? kMissing
                    : name_in_unit(name) == order.active_build                              ? kLive
                                                                                            : kWaits;
            }
        }
    }
    return all;
}

bool Cluster::has_live_replica(const Order& order) {
    return std::ranges::any_of(
        replicas(order), [](const auto& each) { return each.second == ClusterView::Work::kLive; });
}

Order* Cluster::order_heard_by(Computer& host) {
    const std::optional<int> id = member_on(host);
    const auto found = std::find_if(orders.rbegin(), orders.rend(), [&](const Order& each) {
        return each.leader && id && each.seats.contains(*id) && presence(each, *id) >= Presence::kCatchingUp;
    });
    return found == orders.rend() ? nullptr : &*found;
}

MemberFacts Cluster::facts_of(Computer& host) {
    const Order* const order = order_heard_by(host);
    const int id = member_on(host).value_or(0);
    MemberFacts facts =
        order == nullptr ? MemberFacts{}
                         : MemberFacts{presence(*order, id) == Presence::kPresent, order->leader == id, true};
    facts.is_empty = host.member() != nullptr ? std::optional(!host.log()->order) : std::nullopt;
    return facts;
}

std::optional<ClusterView> Cluster::view_from(Computer& host) {
    const Order* const order = order_heard_by(host);
    if (order == nullptr) {
        return std::nullopt;
    }
    ClusterView view{order->histories.back(), order->leader.value_or(0)};
    for (const auto& [id, seat] : order->seats) {
        view.members.push_back({id, seat.address, seat.is_voter, presence(*order, id)});
    }
    view.applications.push_back({kApplication, order->active_build, false, replicas(*order)});
    for (Computer& each : computers) {
        if (each.state_of(places().backup_unit()).is_running &&
            each.history_of_backup(kBackupDir) == view.history) {
            view.backups.push_back(places().cluster);
        }
    }
    return view;
}

}  // namespace fulmar::site::model
