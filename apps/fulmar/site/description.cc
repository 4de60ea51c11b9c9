#include "apps/fulmar/site/description.h"

#include <algorithm>
#include <fmt/format.h>

#include "apps/fulmar/site/certificates.h"
#include "config/input_limits.h"
#include "config/port_spec.h"
#include "config/text.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::site {
namespace {

constexpr int kCpuMax = 4095;

bool has_control_character(const std::string& text) {
    return std::ranges::any_of(text, [](unsigned char each) { return each < ' ' || each == 0x7f; });
}

Status check_member(const Member& member, const Description& site) {
    const auto refuse = [&](const std::string& why) {
        return fail(ErrorCode::kGeneric, fmt::format("member {} {}", member.id, why));
    };
    FULMAR_TRY_VOID(check_machine(member.machine()));
    FULMAR_TRY_VOID(parse_cpus(member.cpus));
    FULMAR_TRY_VOID(member.zone.empty() ? Done{} : drivers::check_name("a zone's name", member.zone));
    if (!member.page.empty()) {
        FULMAR_TRY_VOID(parse_host(member.page));
    }
    for (const Member* other : site.hosts()) {
        if (other->id < member.id &&
            (other->host.name == member.host.name || other->machine() == member.machine())) {
            return refuse(
                fmt::format("is on the host of member {}: each member needs its own host", other->id));
        }
    }
    if (!member.router.empty() && (member.port.empty() || member.port == "udp")) {
        return refuse("has a `router`, which is for a DPDK port: give it a `port`, or leave the router out");
    }
    if (const auto router = port::parse_ip(member.router);
        !member.router.empty() && (!router || !router->is_v4() || member.router == member.host.name)) {
        return refuse("has the router " + config::quoted(member.router) +
                      ": give the IPv4 address of its subnet's router");
    }
    if (member.port.empty() || member.port == "udp" || member.port.find(",ip=") != std::string::npos) {
        return Done{};
    }
    if (!is_ip_address(member.host.name) || member.host.name.find(':') != std::string::npos) {
        return refuse("has a port, and DPDK knows neither names nor IPv6: give it an IPv4 address");
    }
    if (host_of_machine(member.machine()) == member.host.name) {
        return refuse(
            "has a port, so the kernel does not have its address: name another one for ssh, by --ssh or in `ssh`");
    }
    return Done{};
}

Status check_names(const Description& site) {
    const Words taken{"authority", "builds", "deploy", "generations", "secrets", "undeployed"};
    Words folders = site.users();
    for (const Gateway& gateway : site.gateways) {
        folders.push_back(gateway.name);
    }
    for (const std::string& name : folders) {
        if (is_host_folder(name) || contains(taken, name)) {
            return fail(ErrorCode::kGeneric,
                fmt::format("'{}' names something else in the site's folder: choose another name", name));
        }
    }
    const Words logins = site.logins();
    for (const std::string& login : logins) {
        FULMAR_TRY_VOID(drivers::check_name("the name of an application, a gateway or a person", login));
        if (std::ranges::count(logins, login) > 1) {
            return fail(ErrorCode::kGeneric,
                fmt::format("there is a login '{}' already: choose another name", login));
        }
    }
    return drivers::check_name("a cluster's name", site.name);
}

}  // namespace

std::string Member::whole_port() const {
    const auto lacks = [this](
                           const char* key) { return port != "udp" && port.find(key) == std::string::npos; };
    return port + (lacks(",ip=") ? fmt::format(",ip={}/{}", host.name, prefix) : "") +
           (lacks(",gw=") && !router.empty() ? ",gw=" + router : "");
}

std::string router_warning(const Description& site) {
    for (const Member* member : site.hosts()) {
        if (const auto port = config::parse_port_spec(member->whole_port());
            port && !member->router.empty() && port->prefix_length < 32 &&
            common_bits(member->router, member->host.name) < port->prefix_length) {
            return fmt::format(
                "the `router` of member {}, {}, is beyond its subnet: correct it in site.toml, or set `prefix = 32`",
                member->id, member->router);
        }
        for (const Member* other : site.hosts()) {
            if (other != member && other->port == member->port &&
                other->port.find(",ip=") != std::string::npos) {
                return fmt::format(
                    "members {} and {} have a port with the same ip=: take ip= and gw= out of `port`, and set `prefix` and `router`",
                    member->id, other->id);
            }
            if (!member->settings.has("port") && !site.settings.has("port") &&
                config::needs_router(member->whole_port(), other->host.name)) {
                return fmt::format(
                    "member {} cannot reach {}, which is beyond its port's subnet: give each host its `router` in site.toml",
                    member->id, other->host.name);
            }
        }
    }
    return "";
}

std::vector<const Member*> Description::hosts() const {
    std::vector<const Member*> present;
    for (const Member& member : members) {
        present.insert(present.end(), member.is_removed ? 0 : 1, &member);
    }
    return present;
}

Member* Description::member_of(const std::string& folder) {
    const auto found = std::ranges::find(members, folder, &Member::folder);
    return found == members.end() ? nullptr : &*found;
}

Gateway* Description::gateway(const std::string& gateway_name) {
    const auto found = std::ranges::find(gateways, gateway_name, &Gateway::name);
    return found == gateways.end() ? nullptr : &*found;
}

Words Description::applications() const {
    Words names;
    for (const Build& build : builds) {
        names.insert(names.end(), contains(names, build.application) ? 0 : 1, build.application);
    }
    return names;
}

Words Description::parts() const {
    Words names;
    for (const Member* member : hosts()) {
        names.push_back(member->folder());
    }
    for (const Gateway& each : gateways) {
        names.push_back(each.name);
    }
    names.emplace_back("backup");
    return names;
}

Words Description::machines_of(const std::string& part) const {
    if (const auto member = std::ranges::find(members, part, &Member::folder); member != members.end()) {
        return {member->machine()};
    }
    const auto found = std::ranges::find(gateways, part, &Gateway::name);
    return found != gateways.end() ? found->machines : part == "backup" ? backup_machines : Words();
}

Words Description::users() const {
    Words names = operators;
    names.insert(names.end(), readers.begin(), readers.end());
    return names;
}

Words Description::logins() const {
    Words names{"admin", "backup"};
    for (const Words& more : {applications(), users()}) {
        names.insert(names.end(), more.begin(), more.end());
    }
    for (const Gateway& each : gateways) {
        names.push_back(each.name);
    }
    return names;
}

Result<std::vector<int>> parse_cpus(const std::string& text) {
    std::string ranges = text;
    std::ranges::replace(ranges, ',', '\n');
    std::vector<int> cpus;
    for (const std::string& range : lines_of(ranges)) {
        const std::size_t dash = range.find('-');
        const int first = config::parse_int32(range.substr(0, dash)).value_or(-1);
        const int last = config::parse_int32(range.substr(dash + 1)).value_or(-1);
        if (first < 0 || last < first || last > kCpuMax ||
            std::ranges::any_of(cpus, [&](int cpu) { return cpu >= first && cpu <= last; })) {
            return fail(ErrorCode::kGeneric,
                config::quoted(text) + " is no list of different processors: write it as 2-3 or 2,4");
        }
        for (int cpu = first; cpu <= last; ++cpu) {
            cpus.push_back(cpu);
        }
    }
    return cpus;
}

Status check(const Description& site) {
    FULMAR_TRY_VOID(check_names(site));
    if (site.hosts().empty() || site.hosts().size() > config::kClusterSizeMax) {
        return fail(ErrorCode::kGeneric, fmt::format("that makes {} members: a cluster has from 1 to {}",
                                             site.hosts().size(), config::kClusterSizeMax));
    }
    for (const Member* member : site.hosts()) {
        FULMAR_TRY_VOID(check_member(*member, site));
    }
    Words machines = site.former_machines;
    for (const std::string& part : site.parts()) {
        std::ranges::copy(site.machines_of(part), std::back_inserter(machines));
    }
    for (const std::string& machine : machines) {
        FULMAR_TRY_VOID(check_machine(machine));
    }
    for (const Build& build : site.builds) {
        if (std::ranges::any_of(build.options, has_control_character)) {
            return fail(ErrorCode::kGeneric,
                build.name() + " has an option that cannot go into a unit: leave out line breaks");
        }
    }
    for (const auto& [name, values] : site.backup) {
        if (has_control_character(name) || std::ranges::any_of(values, has_control_character)) {
            return fail(
                ErrorCode::kGeneric, "a setting of the backup has a line break: write it on one line");
        }
    }
    return Done{};
}

}  // namespace fulmar::site
