#include "apps/fulmar/site/site.h"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/fulmar/site/executable.h"
#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/settings_text.h"
#include "config/text.h"

namespace fulmar::site {
namespace {

/// Returns the options as the end of a unit's command line, where some characters would mean something else.
Result<std::string> unit_words(const std::vector<std::string>& options) {
    const auto is_plain = [](unsigned char each) {
        return std::isalnum(each) != 0 ||
               std::string_view("_-+.,:/=").find(static_cast<char>(each)) != std::string_view::npos;
    };
    std::string words;
    for (const std::string& option : options) {
        if (option.empty() || !std::ranges::all_of(option, is_plain)) {
            return fail(ErrorCode::kGeneric,
                config::quoted(option) +
                    " cannot go into a unit: a replica's options have only letters, digits and _-+.,:/=");
        }
        words += " " + option;
    }
    return words;
}

/// Returns what follows the replica's name in a unit's command line.
std::string options_in(const std::string& unit) {
    constexpr std::string_view kName = " --replica ";
    const std::size_t name = unit.find(kName);
    const std::size_t begin =
        name == std::string::npos ? name : unit.find_first_of(" \n", name + kName.size());
    return begin == std::string::npos ? "" : unit.substr(begin, unit.find('\n', begin) - begin);
}

}  // namespace

Result<Site> Site::plan(
    Folder& folder, const std::string& name, const std::vector<Host>& hosts, bool is_plain) {
    FULMAR_TRY_VOID(drivers::check_name("a cluster's name", name));
    drivers::ClusterFile cluster{.name = name,
        .credentials_file = "admin.login",
        .secure_dir = is_plain ? "" : "admin" + std::string(kSecureSuffix)};
    for (std::size_t id = 0; id < hosts.size(); ++id) {
        cluster.members += fmt::format("{}{}={}", id == 0 ? "" : ",", id, hosts[id].address());
    }
    folder.write(std::string(drivers::kClusterFileName), drivers::to_text(cluster));
    folder.write("deploy", filled("deploy", {{"CLUSTER", name}}), true);

    Site site(folder, cluster);
    FULMAR_TRY(mark, draw(4));
    for (std::size_t id = 0; id < hosts.size(); ++id) {
        site.add_member(static_cast<int>(id), hosts, mark, is_plain);
    }
    if (is_plain) {
        FULMAR_TRY(key, draw(kKeyBytes));
        site.write_for_members("members.key", key + "\n");
    }
    site.write_for_members("logins", "");
    FULMAR_TRY(admin, site.add_login("admin"));
    folder.write(cluster.credentials_file, admin);

    site.add_machine("backup", "fulmar-backup@.service");
    FULMAR_TRY(backup, site.add_login("backup"));
    folder.write(site.in_etc("backup", "backup.login"), backup);
    folder.write("backup/etc/fulmar-backup-" + name + ".env",
        filled("backup.env", {{"CLUSTER", name}, {"MEMBERS", cluster.members}}));
    return site;
}

std::vector<std::string> Site::hosts() const {
    std::vector<std::string> names = folder_->names_in("");
    std::erase_if(names, [](const std::string& each) { return !is_host_folder(each); });
    return names;
}

void Site::write_install(const std::string& machine) {
    const std::string role = is_host_folder(machine) ? "member" : machine == "backup" ? "backup" : "gateway";
    folder_->write(machine + "/install", filled("install", {{"CLUSTER", name()}, {"ROLE", role}}), true);
}

void Site::add_machine(const std::string& machine, const std::string& unit) {
    write_install(machine);
    folder_->write(machine + "/units/" + unit, filled(unit, {}));
}

void Site::add_client(const std::string& machine, const std::string& client, const std::string& login_line,
    const std::string& driver) {
    folder_->write(in_etc(machine, client + ".login"), login_line);
    folder_->write(in_etc(machine, client + ".toml"), drivers::to_text({.name = name(),
                                                          .members = cluster_.members,
                                                          .credentials_file = client + ".login",
                                                          .driver_dir = "/dev/shm/" + driver}));
}

std::vector<std::string> Site::applications() const {
    std::vector<std::string> names;
    for (const std::string& file : folder_->names_in("host0/etc/" + name())) {
        if (file.ends_with(".toml")) {
            names.push_back(file.substr(0, file.rfind('.')));
        }
    }
    // An empty list admits every application, and a gateway's must not shut the others out.
    for (const std::string& machine : names.empty() ? names : folder_->names_in("")) {
        if (role_of(machine) == LinkRole::kGateway && folder_->has(machine + kApplicationMark)) {
            names.push_back(machine);
        }
    }
    return names;
}

Status Site::list_applications() {
    std::vector<std::string> names = applications();
    std::ranges::transform(names, names.begin(), drivers::toml_string);
    for (const std::string& host : hosts()) {
        const std::string path = settings_of(host);
        FULMAR_TRY(text, folder_->read(path));
        // Without the line, all applications may write.
        if (const std::size_t at = text.find("\napplications = ["); at != std::string::npos) {
            text.replace(
                at, text.find(']', at) - at, fmt::format("\napplications = [{}", fmt::join(names, ", ")));
            folder_->write(path, text);
        }
    }
    return Done{};
}

Status Site::name_logins(const std::string& removed) {
    constexpr std::string_view kSetting = "sequencer.logins";
    for (const std::string& host : hosts()) {
        FULMAR_TRY_VOID(
            folder_->change(settings_of(host), [&](const std::string& text) -> Result<std::string> {
                SettingsText settings(text);
                if (!settings.has(kSetting)) {
                    return text;
                }
                FULMAR_TRY(logins, settings.table(kSetting));
                logins.erase(removed);
                for (const auto& [application, login] : logins) {
                    if (login == removed) {
                        return fail(ErrorCode::kGeneric,
                            fmt::format(
                                "the application {} runs as {}: first change {} in each host's settings",
                                config::quoted(application), config::quoted(login), kSetting));
                    }
                }
                for (const std::string& application : applications()) {
                    logins.try_emplace(application, application);
                }
                settings.set_table(kSetting, logins);
                return settings.text();
            }));
    }
    return Done{};
}

Result<std::string> Site::put_build(const Build& build) {
    FULMAR_TRY(options, unit_words(build.options));
    FULMAR_TRY(executable, read_executable(build.program, *folder_));
    const auto& [program, application, version] = executable;
    FULMAR_TRY_VOID(drivers::check_name("an application's name", application));
    const std::string label = fmt::format(".v{}", version);
    const std::string own = application + label;
    const std::vector<std::string> others = builds_of(application);
    const bool is_replaced = std::ranges::count(others, own) > 0;
    if (others.empty()) {
        FULMAR_TRY(login, add_login(application));
        for (const std::string& host : hosts()) {
            add_client(host, application, login, "fulmar-node-" + name());
        }
        FULMAR_TRY_VOID(list_applications());
    } else if (options.empty()) {
        FULMAR_TRY(unit, folder_->read(unit_of("host0", others.back())));
        options = options_in(unit);
    }
    FULMAR_TRY_VOID(name_logins());
    for (const std::string& host : hosts()) {
        folder_->write(fmt::format("{}/programs/{}", host, own), program, true);
        if (!build.options.empty() || !is_replaced) {
            folder_->write(unit_of(host, own),
                filled("replica.service", {{"CLUSTER", name()}, {"BUILD", own}, {"APPLICATION", application},
                                              {"REPLICA", host + label}, {"OPTIONS", options}}));
        }
    }
    return own;
}

std::vector<std::string> Site::builds_of(const std::string& application) const {
    std::vector<std::string> builds = folder_->names_in("host0/programs");
    std::erase_if(builds, [&](const std::string& build) { return !build.starts_with(application + "."); });
    return builds;
}

Result<std::string> Site::add_folder_login(std::string_view what, const std::string& machine) {
    FULMAR_TRY_VOID(drivers::check_name(what, machine));
    FULMAR_TRY(login, add_login(machine));
    if (is_host_folder(machine) || machine == kUndeployed || machine == kAuthorityFolder ||
        folder_->has(machine)) {
        return fail(ErrorCode::kGeneric,
            fmt::format("'{}' names something else in the site's folder: choose another name", machine));
    }
    return login;
}

Status Site::add_gateway(const std::string& gateway) {
    FULMAR_TRY(login, add_folder_login("a gateway's name", gateway));
    const std::string ports = host_of("host0").value_or(Host{}).ports(Host::kGatewayPorts);
    // Gateways on one machine have different certificates, so each has its own driver.
    const std::string driver = "fulmard-" + name() + "." + gateway;
    add_machine(gateway, "fulmard@.service");
    add_client(gateway, gateway, login, driver);
    folder_->write(gateway + "/ports.txt", filled("gateway-ports.txt", {{"GATEWAY_PORTS", ports}}));
    folder_->write(gateway + "/etc/" + driver + ".toml",
        filled("gateway.toml", {{"CLUSTER", name()}, {"GATEWAY", gateway}, {"GATEWAY_PORTS", ports}}));
    return Done{};
}

Status Site::add_tenant(const std::string& tenant) {
    if (round() != layout::LinkMode::kRequire) {
        return fail(ErrorCode::kGeneric,
            "a tenant needs sealed links, and this deployment still takes plain packets: go on with `fulmar secure round` up to require");
    }
    FULMAR_TRY_VOID(add_gateway(tenant));
    folder_->write(tenant + kTenantMark, "This folder's driver has the role of a tenant.\n");
    return Done{};
}

Status Site::admit_application(const std::string& gateway) {
    folder_->write(
        gateway + kApplicationMark, "This gateway's login may run the application of the same name.\n");
    FULMAR_TRY_VOID(name_logins());
    return list_applications();
}

Result<std::vector<std::string>> Site::admins(const std::string& host) const {
    FULMAR_TRY(text, folder_->read(settings_of(host)));
    return SettingsText(text).list("admins");
}

Status Site::set_admin(const std::string& login, bool is_admin) {
    for (const std::string& host : hosts()) {
        FULMAR_TRY_VOID(
            folder_->change(settings_of(host), [&](const std::string& text) -> Result<std::string> {
                SettingsText settings(text);
                FULMAR_TRY(names, settings.list("admins"));
                std::erase(names, login);
                names.insert(names.end(), is_admin ? 1 : 0, login);
                settings.set_list("admins", names);
                return settings.text();
            }));
    }
    return Done{};
}

Status Site::add_user(const std::string& user, LinkRole role) {
    FULMAR_TRY(login,
        add_folder_login(role == LinkRole::kOperator ? "an operator's name" : "a reader's name", user));
    folder_->write(fmt::format("{0}/{0}.login", user), login);
    folder_->write(fmt::format("{}/{}", user, drivers::kClusterFileName),
        drivers::to_text({.name = name(), .members = cluster_.members, .credentials_file = user + ".login"}));
    return role == LinkRole::kOperator ? set_admin(user, true) : Done{};
}

Status Site::remove_driver(const std::string& machine) {
    if (folder_->has(machine + kApplicationMark)) {
        folder_->remove(machine + kApplicationMark);
        FULMAR_TRY_VOID(list_applications());
    }
    FULMAR_TRY_VOID(name_logins(machine));
    // Its certificate would let it read the feed until it expires.
    Keyring ring = keyring();
    const auto dir = ring.dir_of(machine);
    if (const auto facts = dir ? ring.certificate_in(*dir) : std::nullopt) {
        FULMAR_TRY_VOID(ring.set_denied(facts->subject.name, true));
    }
    FULMAR_TRY_VOID(is_user(machine) ? set_admin(machine, false) : Done{});
    folder_->remove(machine);
    return set_login_lines(machine, {});
}

Status Site::remove(const std::string& what) {
    if (role_of(what) && !is_host_folder(what) && what != "backup") {
        return remove_driver(what);
    }
    const std::string application = what.substr(0, what.find('.'));
    std::vector<std::string> removed = builds_of(application);
    const std::size_t others = std::erase_if(
        removed, [&](const std::string& build) { return what != application && what != build; });
    if (removed.empty()) {
        const std::vector<std::string> builds = folder_->names_in("host0/programs");
        return fail(ErrorCode::kGeneric,
            fmt::format("{} is neither a gateway, an operator, a reader nor a build; the builds are: {}",
                config::quoted(what), builds.empty() ? "none" : fmt::format("{}", fmt::join(builds, ", "))));
    }
    const bool is_last = others == 0;
    for (const std::string& host : hosts()) {
        for (const std::string& build : removed) {
            folder_->remove(fmt::format("{}/programs/{}", host, build));
            folder_->remove(unit_of(host, build));
        }
        if (is_last) {
            folder_->remove(in_etc(host, application + ".toml"));
            folder_->remove(in_etc(host, application + ".login"));
        }
    }
    if (is_last) {
        FULMAR_TRY_VOID(set_login_lines(application, {}));
        FULMAR_TRY_VOID(name_logins(application));
    }
    return list_applications();
}

}  // namespace fulmar::site
