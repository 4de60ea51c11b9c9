// How the model of the cluster changes: with time, by commands, and by restores.
#include <algorithm>
#include <fmt/format.h>

#include "tests/sim/site/cluster.h"

namespace fulmar::site::model {

std::string Cluster::new_history() {
    return fmt::format("h{}", run_.serial());
}

/// All members that it lists must run, be empty, and list the same.
bool Cluster::found_with(Computer& first) {
    if (first.member() == nullptr || first.log()->order) {
        return false;
    }
    const Settings listed = first.member()->read.settings.below("members");
    Order order;
    for (const auto& [id, addresses] : listed) {
        Computer& host = computer(listed.text(id));
        if (member_on(host) != std::stoi(id) || host.log()->order ||
            !host.member()->read.settings.below("members").differences(listed).empty()) {
            return false;
        }
        order.seats[std::stoi(id)] = {listed.text(id), true, host.log()->disk};
    }
    run_.require(orders.empty(), "empty members found a second cluster");
    order.histories = {new_history()};
    for (const auto& [id, seat] : order.seats) {
        *computer(seat.address).log() = {
            seat.disk.value_or(0), orders.size(), {true, order.histories, id, order.voters()}};
    }
    run_.note("the members found " + order.histories.back());
    orders.push_back(std::move(order));
    return true;
}

/// An empty member passes through the first history, in which its log does not name it.
void Cluster::catch_up(std::size_t index, int member) {
    Order& order = orders[index];
    Log& log = *computer(order.seats.at(member).address).log();
    order.seats.at(member).disk = log.disk;
    if (std::exchange(log.order, index)) {
        log.facts = {true, order.histories, member, order.voters(), order.term};
        disks_that_voted_.insert(log.disk);
    } else {
        log.facts.histories = {order.histories.front()};
    }
}

void Cluster::lead(std::size_t index) {
    Order& order = orders[index];
    if (const std::optional<Step> step = std::exchange(order.command, std::nullopt); step && order.leader) {
        const auto changed = changed_by(*step, order);
        order = changed ? *changed : order;
        notice_ends();
    }
    if (!has_quorum(order)) {
        return;
    }
    if (!order.leader) {
        std::vector<int> candidates = order.voters();
        std::erase_if(candidates, [&](int id) { return presence(order, id) != Presence::kPresent; });
        const int leader = run_.one_of(candidates);
        order.leader = leader;
        order.leader_process = computer(order.seats.at(leader).address).member()->id;
        ++order.term;
        run_.note(fmt::format("member {} leads {}", leader, order.histories.back()));
    }
    for (const auto& [id, seat] : order.seats) {
        if (presence(order, id) >= Presence::kCatchingUp) {
            catch_up(index, id);
        }
    }
    for (const auto& [name, work] : replicas(order)) {
        if (order.active_build.empty() && work == ClusterView::Work::kWaits) {
            order.active_build = kApplication + name.substr(name.find('.'));
        }
    }
}

/// A backup of another history ends, and systemd does not start it again.
void Cluster::back_up(Computer& machine) {
    const Order* const order = serving();
    if (order == nullptr || machine.systemd.process_of(places().backup_unit()) == nullptr) {
        return;
    }
    if (const std::string own = machine.history_of_backup(kBackupDir); own.empty()) {
        machine.disk.put_synced(std::string(kBackupDir) + kHistoryFile, order->histories.back());
    } else if (own != order->histories.back()) {
        must(machine.systemd.control(Control::kStop, places().backup_unit()));
    }
}

void Cluster::pass_moment() {
    run_.pass_moment();
    for (Computer& each : computers) {
        each.systemd.start_failed_units();
    }
    notice_ends();
    for (std::size_t index = 0; index < orders.size(); ++index) {
        lead(index);
    }
    for (Computer& each : computers) {
        back_up(each);
    }
    // A restore takes the operator's word that a removed host stays away.
    run_.require(std::ranges::count_if(
                     orders, [&](const Order& each) { return has_quorum(each, declared_gone); }) <= 1,
        "old and restored members both have a quorum");
}

void Cluster::notice_ends() {
    for (Order& order : orders) {
        const auto seat = order.leader ? order.seats.find(*order.leader) : order.seats.end();
        const Process* const process =
            seat != order.seats.end() ? computer(seat->second.address).member() : nullptr;
        if (process == nullptr || process->id != order.leader_process || !has_quorum(order)) {
            order.leader.reset();
        }
    }
}

Result<Order> Cluster::changed_by(const Step& step, Order order) {
    const bool is_listed = order.seats.contains(step.member);
    const bool is_taken =
        std::ranges::any_of(order.seats, [&](const auto& each) { return each.second.address == step.name; });
    if (step.kind == Step::Kind::kAddMember && !is_listed && !is_taken) {
        order.seats[step.member] = {step.name};
    } else if (step.kind == Step::Kind::kReplaceMember && is_listed &&
               presence(order, step.member) == Presence::kOtherDisk) {
        order.seats[step.member].disk.reset();
    } else if (step.kind != Step::Kind::kRemoveMember || order.seats.erase(step.member) == 0) {
        return fail(ErrorCode::kGeneric, "the command does not fit the membership");
    }
    return has_quorum(order) ? Result<Order>(order) : fail(ErrorCode::kGeneric, "that would leave no quorum");
}

Status Cluster::command(Computer& host, const Step& step) {
    if (step.kind == Step::Kind::kFound) {
        run_.count("founded_by_deploy");
        return found_with(host) ? Status(Done{})
                                : fail(ErrorCode::kGeneric, "a member is missing or has a log");
    }
    Order* const order = order_heard_by(host);
    if (order == nullptr) {
        return fail(ErrorCode::kGeneric, "no leader answers");
    }
    FULMAR_TRY(changed, changed_by(step, *order));
    if (step.kind == Step::Kind::kReplaceMember) {
        run_.count("member_replaced");
    }
    if (run_.chance(0.5)) {
        order->command = step;
    } else {
        *order = std::move(changed);
        notice_ends();
    }
    return Done{};
}

std::map<int, std::string> Cluster::restore(Order from, const std::map<int, std::string>& voters) {
    Order& order = orders.emplace_back(Order{std::move(from.histories), {}, from.active_build, from.term});
    order.histories.push_back(new_history());
    for (const auto& [id, address] : voters) {
        order.seats[id] = {address, true, run_.serial()};
    }
    std::map<int, std::string> texts;
    for (const auto& [id, seat] : order.seats) {
        texts[id] = fmt::format("{} for {}", order.histories.back(), id);
        copies_[texts[id]] = {seat.disk.value_or(0), orders.size() - 1,
            {true, order.histories, id, order.voters(), order.term}};
    }
    return texts;
}

void Cluster::recover(Order& order) {
    order.histories.push_back(new_history());
    order.leader.reset();
}

void Cluster::take_over(const std::vector<int>& kept) {
    const Order& from = orders.back();
    Order& order = orders.emplace_back(Order{from.histories, {}, from.active_build, from.term});
    order.histories.push_back(new_history());
    for (const int id : kept) {
        order.seats[id] = {from.seats.at(id).address, true};
    }
    for (const int id : kept) {
        catch_up(orders.size() - 1, id);
    }
}

void Cluster::check_placing(Computer& host) {
    run_.count("log_placed");
    run_.require(host.log() != nullptr && !disks_that_voted_.contains(host.log()->disk),
        host.name + " gets a restored log from which its member has run before");
}

void Cluster::check_setting_aside(Computer& host, const std::string& dir) {
    if (dir == kLogDir) {
        const Log* const log = host.log();
        const int id = log != nullptr ? log->facts.member.value_or(-1) : -1;
        run_.require(host.member() == nullptr, host.name + "'s log is moved while its member runs");
        run_.require(id < 0 || log->order != orders.size() - 1 || declared_gone.contains(id),
            host.name + "'s log is set aside although its history goes on");
        return;
    }
    const Order* const order = serving();
    run_.count("backup_set_aside");
    run_.require(order == nullptr || host.history_of_backup(dir) != order->histories.back(),
        host.name + "'s backup is set aside although its history goes on");
}

}  // namespace fulmar::site::model
