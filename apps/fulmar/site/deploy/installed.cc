#include "apps/fulmar/site/deploy/installed.h"

#include <algorithm>

#include "apps/fulmar/site/certificates.h"
#include "apps/fulmar/site/deploy/installer.h"
#include "apps/fulmar/site/keyring.h"
#include "apps/fulmar/site/plant.h"
#include "config/text.h"

namespace fulmar::site {
namespace {

ServiceFacts facts_of_service(
    Machine& machine, const Installed& installed, const Service& outline, const UnitState& state) {
    const Service service = installed.as_installed(outline);
    ServiceFacts facts{state, {}, service.fingerprint()};
    for (const Item& item : service.items) {
        facts.digests[item.path] = item.digest();
    }
    // A process that a released `install` has started does not say what it has read.
    const Words pin = lines_of(machine.read(Installed::pin_file(service.unit)));
    facts.started = !state.is_running || FULMAR_SITE_PLANTED(kRestartForgotten) ? facts.installed
                    : pin.size() == 2 && pin[0] == state.process                ? Fingerprint::parse(pin[1])
                    : state.fingerprint.empty()                                 ? facts.installed
                                                : Fingerprint::parse(state.fingerprint);
    if (!service.ports.empty() || !service.cpus.empty()) {
        facts.readiness = machine.readiness_for(service);
    }
    return facts;
}

void add_denials(Machine& machine, const Installed& installed, Survey& found) {
    for (const std::string& file : installed.roles_files()) {
        const Denials own = denials_in(machine.read(file));
        found.denied_anywhere.insert(own.begin(), own.end());
        found.denied_everywhere = found.denied_everywhere.value_or(own);
        std::erase_if(*found.denied_everywhere, [&](const std::string& peer) { return !own.contains(peer); });
    }
}

Survey survey_files(Machine& machine, const SurveyRequest& request) {
    const Installed installed(machine, request.cluster);
    Survey found{
        machine.identity(), machine.programs_folder(), {}, installed.generations(), installed.units()};
    for (const char* unit : {"fulmar-backup@.service", "fulmar-node@.service", "fulmard@.service"}) {
        found.package_units.insert(found.package_units.end(),
            machine.look_at(std::string("/usr/lib/systemd/system/") + unit) ? 1 : 0, unit);
    }
    found.has_selinux = machine.look_at("/sys/fs/selinux/enforce").has_value();
    const Settings member = installed.settings_of(installed.places().member_unit());
    found.member_id = config::parse_int32(member.text("id"));
    found.member_address = member.text("members." + member.text("id"));
    add_denials(machine, installed, found);
    Words units = found.units;
    for (const Service& service : request.services) {
        units.insert(units.end(), contains(units, service.unit) ? 0 : 1, service.unit);
    }
    for (const std::string& unit : units) {
        const UnitState state = machine.state_of(unit);
        found.running.insert(found.running.end(), state.is_running ? 1 : 0, unit);
        if (const auto asked = std::ranges::find(request.services, unit, &Service::unit);
            asked != request.services.end()) {
            found.services[unit] = facts_of_service(machine, installed, *asked, state);
        }
    }
    for (const Service& service : request.services) {
        if (service.kind == Service::Kind::kBackup) {
            found.backup_history = machine.history_of_backup(service.data_dir);
        } else if (service.kind == Service::Kind::kMember && request.asks_for_log) {
            found.log = machine.log_in(service.data_dir);
            if (std::string moved = installed.moved_dir_of(service.unit); !moved.empty()) {
                found.log.moved_to = std::move(moved);
            }
        }
    }
    return found;
}

}  // namespace

Generations Installed::generations() const {
    Generations list = Generations::parse(machine_.read(places_.etc() + "/" + kGenerationsFile));
    if (const std::string id = released_id_in(machine_.read(main_file_of(places_.member_unit())));
        list.empty() && !id.empty()) {
        list.append({id});
    }
    return list;
}

Words Installed::units() const {
    Words units;
    const auto add_those = [&](const std::string& folder, const std::string& start, std::string_view end,
                               const auto& unit_of) {
        for (const std::string& name : machine_.names_in(folder).value_or(Words())) {
            if (name.starts_with(start) && name.ends_with(end) && name.size() > start.size() + end.size()) {
                units.push_back(unit_of(name.substr(start.size(), name.size() - start.size() - end.size())));
            }
        }
    };
    for (const std::string& unit : {places_.member_unit(), places_.backup_unit()}) {
        units.insert(units.end(), machine_.look_at(main_file_of(unit)) ? 1 : 0, unit);
    }
    add_those("/etc/fulmar", "fulmard-" + places_.cluster + ".", ".toml",
        [&](const std::string& name) { return places_.gateway_unit(name); });
    add_those("/etc/systemd/system", places_.replica_unit(""), ".service",
        [&](const std::string& name) { return places_.replica_unit(name); });
    return units;
}

Words Installed::roles_files() const {
    Words files;
    for (const std::string& name : machine_.names_in(places_.etc()).value_or(Words())) {
        const std::string file = places_.etc() + "/" + name + "/roles";
        files.insert(files.end(), name.ends_with(kSecureSuffix) && machine_.look_at(file) ? 1 : 0, file);
    }
    return files;
}

std::string Installed::moved_dir_of(const std::string& unit) const {
    const std::string named = machine_.variable_of(unit, "FULMAR_NODE_DIR");
    return named.empty() || data_dir_of(unit, named) == data_dir_of(unit, settings_of(unit))
               ? ""
               : data_dir_of(unit, named);
}

Settings Installed::settings_of(const std::string& unit) const {
    const std::string file = main_file_of(unit);
    const auto settings = read_settings(format_of(file), machine_.read(file), file);
    return settings ? *settings : Settings();
}

// NOLINTNEXTLINE(misc-no-recursion): it follows the folders of a build
void Installed::add_files(Item& item, const std::string& below) const {
    const std::string path = below.empty() ? item.path : item.path + "/" + below;
    std::optional<File> file = machine_.look_at(path);
    const auto names = file ? machine_.names_in(path) : std::nullopt;
    if (names) {
        for (const std::string& name : *names) {
            add_files(item, std::filesystem::path(below) / name);
        }
    }
    if (file && (!names || file->access != Access{.is_executable = true})) {
        if (item.use == Use::kSettings || (item.use == Use::kLinks && below == "roles")) {
            file->content.bytes = std::make_shared<const std::string>(machine_.read(path));
        }
        item.files[below] = *std::move(file);
    }
}

Service Installed::as_installed(Service outline) const {
    for (Item& item : outline.items) {
        item.files.clear();
        add_files(item, "");
    }
    return outline;
}

Result<Survey> survey(Machine& machine, const SurveyRequest& request) {
    Survey found;
    FULMAR_TRY_VOID(machine.locked(request.cluster, [&]() -> Status {
        found = survey_files(machine, request);
        return Done{};
    }));
    for (const std::string& name : request.names) {
        found.addresses[name] = machine.resolve(name);
    }
    for (const std::string& host : request.probed_hosts.value_or(Words())) {
        const Words addresses = is_ip_address(host) ? Words{host} : machine.resolve(host);
        const LongFrames frames =
            addresses.empty() ? LongFrames::kUnsure : machine.probe_path(addresses.front());
        found.passes_long_frames = found.passes_long_frames.value_or(true) && frames == LongFrames::kPass;
        if (frames == LongFrames::kAreLost) {
            found.loses_long_frames_to = host;
            break;
        }
    }
    for (const Service& service : request.services) {
        if (!contains(found.running, service.unit)) {
            continue;
        }
        if (request.asks_for_rejections && !service.driver_dir.empty()) {
            found.services[service.unit].rejection = machine.rejection_of(service);
        }
        if (service.kind == Service::Kind::kMember) {
            found.member = machine.facts_of(service);
            found.cluster = request.asks_for_cluster && found.member.knows_leader
                                ? machine.ask_leader(service)
                                : std::nullopt;
        }
    }
    return found;
}

}  // namespace fulmar::site
