// What happens to the machines between deploys.
#include <fmt/format.h>

#include "tests/sim/site/walk.h"

namespace fulmar::site::model {

void Walk::take_away(Computer& computer) {
    const int how = run_.up_to(4);
    run_.count("machine_away");
    run_.note(fmt::format("! {} {}", computer.name, how < 2 ? "is off" : "does not answer"));
    if (how < 2) {
        computer.cut_power();
    } else if (how < 4) {
        computer.has_ssh = false;
    } else {
        computer.has_other_release = true;
    }
}

void Walk::damage(Computer& computer) {
    Words files;
    for (const std::string& folder : Words{"/etc/fulmar", kUnitFiles, places().programs()}) {
        for (const auto& [path, node] : computer.disk.below(folder)) {
            const bool is_installed =
                !node.is_folder && !path.ends_with(kGenerationsFile) && path.find("/.") == std::string::npos;
            files.insert(files.end(), !is_installed ? 0 : path.ends_with("/key.pem") ? 8 : 1, path);
        }
    }
    if (files.empty()) {
        return;
    }
    const std::string path = run_.one_of(files);
    const auto how = static_cast<std::size_t>(run_.up_to(3));
    run_.count("file_damaged");
    run_.note(fmt::format(
        "! {} on {} is {}", path, computer.name, Words{"gone", "empty", "changed", "open"}.at(how)));
    computer.was_damaged = true;
    File& file = computer.disk.find(path)->file;
    if (how == 0) {
        computer.disk.erase(path);
    } else if (how == 3) {
        computer.disk.find(path)->is_damaged |=
            std::exchange(file.access, {}).readers != Access::Readers::kEverybody;
    } else {
        const std::string more = path.ends_with("/roles") ? "deny joe.reader.prod\n" : "changed=1\n";
        file.content = Blob::of(how == 1 ? "" : *file.content.bytes + more);
    }
}

void Walk::lose_disk() {
    const Order* const order = cluster_.serving();
    if (order == nullptr || order != &cluster_.orders.back()) {
        return;
    }
    const auto [id, seat] = run_.one_of(order->seats);
    if (Computer& host = cluster_.computer(seat.address); can_spare(id) && member_on(host) == id) {
        run_.count("disk_lost");
        run_.note(fmt::format("! member {} loses its log", id));
        host.cut_power();
        host.disk.erase(kLogDir);
        host.switch_on();
        lost_disks_.insert(id);
    }
}

/// The model of the cluster fails the run if a second one is founded.
void Walk::deploy_without_disks() {
    run_.count("all_disks_lost");
    run_.note("! no member's disk is mounted");
    for (Computer& computer : cluster_.computers) {
        computer.cut_power();
        computer.disk.erase(kLogDir);
        computer.switch_on();
    }
    if (run_.chance(0.5)) {
        return lose_folder();
    }
    draw_deploy(desk_);
}

void Walk::draw_fault() {
    if (cluster_.computers.empty()) {
        return;
    }
    const int drawn = run_.up_to(static_cast<int>(cluster_.computers.size()) - 1);
    Computer& computer = cluster_.computers.at(static_cast<std::size_t>(drawn));
    auto& units = computer.systemd.units();
    switch (run_.up_to(11)) {
        case 0:
            run_.count("disk_full");
            run_.note("! " + computer.name + " is full");
            computer.is_full = true;
            break;
        case 1: lose_disk(); break;
        case 2:
            run_.note("! " + computer.name + " gets a new package");
            for (auto& [name, unit] : units) {
                if (unit.process && kind_of_unit(name) != Service::Kind::kReplica) {
                    unit.process->is_outdated = true;
                }
            }
            break;
        case 3:
            if (const std::string unit = units.empty() ? "" : run_.one_of(units).first; !unit.empty()) {
                run_.note(fmt::format("! {} on {} is stopped", unit, computer.name));
                must(computer.control(run_.chance(0.5) ? Control::kStop : Control::kDisable, unit));
            }
            break;
        case 4:
        case 5:
        case 6: damage(computer); break;
        case 7: damage(computer); [[fallthrough]];
        case 8:
            run_.note("! " + computer.name + " boots");
            computer.cut_power();
            computer.switch_on();
            break;
        default: take_away(computer);
    }
}

void Walk::end_faults() {
    run_.note("the faults end");
    for (Computer& computer : cluster_.computers) {
        computer.has_ssh = true;
        computer.has_other_release = computer.is_full = false;
        computer.switch_on();
    }
}

}  // namespace fulmar::site::model
