// What a deploy has achieved when it ends.
#include <algorithm>
#include <fmt/format.h>

#include "tests/sim/site/oracle.h"

namespace fulmar::site::model {
namespace {

/// Returns a file of the subfolder that a process has read otherwise than a new one would, if there is any.
std::string stale_among(
    const Reading::Contents& had, const Reading::Contents& fresh, const std::map<std::string, Blob>& files) {
    const auto found = std::ranges::find_if(fresh, [&](const auto& each) {
        return files.contains(each.first) && (!had.contains(each.first) || had.at(each.first) != each.second);
    });
    return found == fresh.end() ? "" : found->first;
}

/// Only a member's host gives its own denials to the folder.
bool has_arrived(const std::string& path, const Blob& wanted, const Blob& found, bool is_exact) {
    if (found.hash == wanted.hash || !path.ends_with("/roles")) {
        return found.hash == wanted.hash;
    }
    const Denials own = denials_in(*found.bytes);
    const Denials due = denials_in(*wanted.bytes);
    return without_denials(*found.bytes) == without_denials(*wanted.bytes) &&
           (is_exact ? own == due : std::ranges::includes(own, due));
}

}  // namespace

bool DeployOracle::is_denied(const std::string& part) const {
    const std::string dir = secure_dir_of(site_.description(), part);
    const auto certificate = site_.folder().blob(dir + "/certificate.pem");
    return certificate &&
           denials_in(site_.folder().text_of(dir + "/roles")).contains(run_.subject_of(*certificate));
}

Words DeployOracle::machines_asked(const std::string& part) const {
    return (!options_.part.empty() && options_.part != part) || is_denied(part) ? Words()
           : options_.machine.empty() ? site_.description().machines_of(part)
                                      : Words{options_.machine};
}

std::map<std::string, Blob> DeployOracle::files_of(const std::string& part) const {
    std::map<std::string, Blob> files;
    for (const auto& [from, to] : Reading::Contents{
             {"/etc", "/etc/fulmar"}, {"/programs", places().programs()}, {"/units", kUnitFiles}}) {
        const auto tree = site_.folder().tree(part + from);
        for (const auto& [name, content] : *tree) {
            // The package may have these.
            if (!name.ends_with("@.service")) {
                files[fmt::format("{}/{}", to, name)] = content;
            }
        }
    }
    return files;
}

Words DeployOracle::units_of(const std::string& part) const {
    if (!is_host_folder(part)) {
        return {part == "backup" ? places().backup_unit() : places().gateway_unit(part)};
    }
    Words units{places().member_unit()};
    for (const Build& build : site_.description().builds) {
        units.push_back(places().replica_unit(build.name()));
    }
    return units;
}

void DeployOracle::check_part(const std::string& part, Computer& computer, const Plan& rest) const {
    const std::map<std::string, Blob> files = files_of(part);
    for (const auto& [path, content] : files) {
        const Node* const node = computer.disk.find(path);
        const bool is_exact =
            is_host_folder(part) && options_.command != "install" && site_.description().is_sealed();
        run_.require(node != nullptr && node->is_synced && !node->is_damaged &&
                         has_arrived(path, content, node->file.content, is_exact),
            fmt::format("the status is 0, and {} on {} differs or is not synced", path, computer.name));
    }
    for (const std::string& unit : units_of(part)) {
        const std::string service = fmt::format("{} on {}", unit, computer.name);
        const Process* const process = computer.systemd.process_of(unit);
        const auto fresh = read_as(unit, computer.disk, computer.disk);
        if (process == nullptr || !fresh || !computer.state_of(unit).is_enabled) {
            run_.require(
                false, "the status is 0, and " + service + " does not run, or would not after a reboot");
            return;
        }
        const bool is_listed = std::ranges::any_of(rest.restarts_due, [&](const std::string& line) {
            const Words words = words_in(line);  // UNIT on MACHINE
            return words[0] == unit &&
                   (options_.command == "install" || &cluster_.computer(words[2]) == &computer);
        });
        const std::string stale =
            stale_among(process->read.at_reload, fresh->at_reload, files) +
            (is_listed ? "" : stale_among(process->read.at_start, fresh->at_start, files));
        run_.require(
            stale.empty(), fmt::format("the status is 0, and {} runs with a former {}", service, stale));
        run_.require(is_listed || !process->is_outdated || kind_of_unit(unit) == Service::Kind::kReplica,
            "the status is 0, and " + service + " runs a former package");
    }
}

/// A machine that the folder does not know is not asked, and a service whose settings are lost is not found.
void DeployOracle::check_no_other_units() const {
    std::map<std::string, Words> wanted;
    Words kept;
    for (const std::string& part : site_.description().parts()) {
        for (const std::string& machine : machines_asked(part)) {
            std::ranges::copy(units_of(part), std::back_inserter(wanted[cluster_.computer(machine).name]));
        }
        // A deploy leaves alone what is denied, and what only a subfolder's own `install` can have brought.
        const bool stays = is_denied(part) || (site_.description().machines_of(part).empty() &&
                                                  !site_.folder().has(part + kDeployedFile));
        std::ranges::copy(stays ? units_of(part) : Words(), std::back_inserter(kept));
    }
    for (const auto& [machine, units] : wanted) {
        Computer& computer = cluster_.computer(machine);
        for (const auto& [name, unit] : computer.systemd.units()) {
            run_.require(
                !unit.process || contains(units, name) || contains(kept, name) || computer.was_damaged,
                fmt::format("the status is 0, and {} still runs {}", machine, name));
        }
    }
}

void DeployOracle::check_arrival(const Plan& rest) const {
    for (const std::string& part : site_.description().parts()) {
        for (const std::string& machine : machines_asked(part)) {
            check_part(part, cluster_.computer(machine), rest);
        }
    }
    if (options_.part.empty()) {
        check_no_other_units();
    }
}

/// A foreign folder sends nothing, and an older one does not repeat a denial that a newer one has ended.
void DeployOracle::check_denials_arrived(const Denials& denials) const {
    for (const std::string& part : denials.empty() ? Words() : site_.description().parts()) {
        for (const std::string& machine : machines_asked(part)) {
            Computer& computer = cluster_.computer(machine);
            const Generations had = computer.generations();
            if (!computer.answers() || computer.is_full || !site_.generations().is_related_to(had)) {
                continue;
            }
            const Words ended = had.denials_since(site_.generations(), '-');
            for (const auto& [file, own] : computer.denials()) {
                for (const std::string& peer : denials) {
                    run_.require(own.contains(peer) || contains(ended, peer),
                        fmt::format("{} answers, and its {} does not deny {}", machine, file, peer));
                }
            }
        }
    }
}

}  // namespace fulmar::site::model
