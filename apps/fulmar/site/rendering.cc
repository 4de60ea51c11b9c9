#include "apps/fulmar/site/rendering.h"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/fulmar/site/certificates.h"
#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/generations.h"
#include "apps/fulmar/site/keyring.h"
#include "apps/fulmar/site/plant.h"
#include "config/text.h"

namespace fulmar::site {
namespace {

/// Returns the word as a unit's command line needs it, where some characters would mean something else.
std::string unit_word(const std::string& word) {
    const auto is_plain = [](unsigned char each) {
        return std::isalnum(each) != 0 ||
               std::string_view("_-+.,:/=").find(static_cast<char>(each)) != std::string_view::npos;
    };
    if (!word.empty() && std::ranges::all_of(word, is_plain)) {
        return word;
    }
    std::string quoted = "\"";
    for (const char each : word) {
        quoted += each == '%' || each == '$'    ? std::string(2, each)
                  : each == '"' || each == '\\' ? std::string{'\\', each}
                                                : std::string{each};
    }
    return quoted + '"';
}

/// Different services get different names, of a length that every tool accepts.
std::string user_of(const std::string& cluster, const std::string& name) {
    constexpr std::size_t kLengthMax = 31;
    constexpr std::size_t kHashDigits = 8;
    const std::string whole = fmt::format("fulmar-{}-{}", cluster, name);
    const std::string lower = config::to_lower(whole);
    return whole == lower && whole.size() <= kLengthMax && cluster.find('-') == std::string::npos
               ? whole
               : lower.substr(0, kLengthMax - kHashDigits - 1) + "-" +
                     hash_of(cluster + "." + name).substr(0, kHashDigits);
}

void override_with(Settings& derived, const Settings& changes) {
    for (const std::string& entry : changes.list(kWithout)) {
        const std::size_t equals = entry.find('=');
        if (equals == std::string::npos) {
            derived.erase(entry);
        } else if (derived.has(entry.substr(0, equals))) {
            std::erase(derived.at(entry.substr(0, equals)), entry.substr(equals + 1));
        }
    }
    for (const auto& [name, values] : changes) {
        if (name == kWithout || values.empty()) {
            continue;
        }
        Words& own = derived.at(name);
        // A driver's setting is NAME=VALUE, and replaces the one of the same name.
        std::erase_if(own, [&, &next = values, is_list = is_derived_list(name)](const std::string& item) {
            return !is_list || std::ranges::any_of(next, [&](const std::string& each) {
                return each.substr(0, each.find('=')) == item.substr(0, item.find('='));
            });
        });
        own.insert(own.end(), values.begin(), values.end());
    }
}

/// The round must reach a member whose operator has named a secure-dir among the driver's settings.
void lift_secure_dir(Settings& member) {
    constexpr std::string_view kDir = "secure-dir=";
    Words& list = member.at("driver-settings");
    const auto named =
        std::ranges::find_if(list, [&](const std::string& each) { return each.starts_with(kDir); });
    if (named != list.end()) {
        std::string dir = named->substr(kDir.size());
        std::erase_if(list, [&](const std::string& each) {
            return each.starts_with(kDir) || each.starts_with("secure=") || each == "secure-peer=member";
        });
        member.set("secure-dir", std::move(dir));
    }
}

class Renderer {
  public:
    Renderer(const Description& site, const Folder& folder)
        : site_(site), folder_(folder), name_(site.name) {}

    Result<Rendering> all() && {
        add_script("deploy", "deploy");
        add_cluster_file("cluster.toml", "admin", "", "", {});
        for (const Member* member : site_.hosts()) {
            add_host(*member);
            for (const Build& build : site_.builds) {
                FULMAR_TRY_VOID(add_build(*member, build));
            }
        }
        for (const Gateway& gateway : site_.gateways) {
            add_gateway(gateway);
        }
        for (const std::string& user : site_.users()) {
            add_cluster_file(user + "/cluster.toml", user, "", "", {});
            add_copy(fmt::format("{0}/{0}.login", user), login_file(user));
        }
        add_backup();
        return std::move(out_);
    }

  private:
    [[nodiscard]] std::string etc(const std::string& part, const std::string& file) const {
        return fmt::format("{}/etc/{}/{}", part, name_, file);
    }
    [[nodiscard]] std::string installed(const std::string& file) const {
        return fmt::format("/etc/fulmar/{}/{}", name_, file);
    }

    [[nodiscard]] std::string head(const std::string& whose) const {
        return fmt::format("{} for {} of {}.", kRenderedHead, whose, name_) +
               "\n# A change in the site's folder moves into site.toml. A change on the machine is overwritten.\n";
    }

    void add_file(const std::string& path, std::string text, bool may_be_edited = true) {
        out_.files.push_back({path, Blob::of(std::move(text)), "", may_be_edited});
    }

    void add_copy(const std::string& path, const std::string& source) {
        if (auto content = folder_.blob(source)) {
            out_.files.push_back({path, *std::move(content), source});
        }
    }

    void add_script(const std::string& path, const std::string& form) {
        out_.files.push_back({path, Blob::of(filled(form, {}), true), "", false});
    }

    void add_part(const std::string& part, const std::string& table, const std::string& unit) {
        add_script(part + "/install", "install");
        add_file(part + "/units/" + unit, filled(unit, {}));
        Settings machines;
        machines.at("machines") = site_.machines_of(part);
        out_.settings.push_back({part + "/machines", Format::kMachines, std::move(machines), "", "", table});
    }

    void add_privileges(
        const std::string& part, const std::string& unit, const std::string& form, const std::string& owner) {
        if (!site_.has_shared_user) {
            add_file(fmt::format("{}/units/{}.service.d/site.conf", part, unit),
                filled(form, {{"USER", user_of(name_, owner)}, {"CLUSTER", name_}, {"APPLICATION", owner}}));
        }
    }

    void seal(Settings& settings, const std::string& dir) const {
        if (site_.is_sealed()) {
            settings.set("secure-dir", dir + std::string(kSecureSuffix));
            settings.set("secure", std::string(layout::link_mode_name(site_.round)));
        }
    }

    /// A driver that is named does the sealing, and older programs refuse the keys for that. With a port, a
    /// gateway has its own driver.
    void add_cluster_file(const std::string& path, const std::string& login, const std::string& driver,
        const std::string& table, const Settings& changes, const std::string& cpu = "") {
        Settings file;
        file.set("name", name_);
        file.set("credentials-file", login + ".login");
        if (!driver.empty()) {
            file.set("driver-dir", "/dev/shm/" + driver);
        }
        if (driver.empty() || changes.has("port")) {
            seal(file, login);
        }
        if (!cpu.empty()) {
            file.set("cpu", cpu);
        }
        for (const Member* member : site_.hosts()) {
            file.set(fmt::format("members.{}", member->id), member->host.address());
        }
        override_with(file, changes);
        out_.settings.push_back({path, Format::kToml, std::move(file), "", "", table});
    }

    /// The member has the first processor, and each application one of the others.
    [[nodiscard]] static std::string cpu_of(const Member& member, std::size_t turn) {
        const auto cpus = parse_cpus(member.cpus);
        return cpus && turn < cpus->size() ? std::to_string((*cpus)[turn]) : "";
    }

    [[nodiscard]] std::string port_of(const Member& member) const {
        return (FULMAR_SITE_PLANTED(kCopiesPort) ? *site_.hosts().front() : member).whole_port();
    }

    /// A host may not have the address at which ssh reaches it, and often resolves its own name to loopback.
    /// Only a page that demands TLS listens everywhere.
    [[nodiscard]] std::string page_of(const Member& member) const {
        std::string host = member.page_host();
        if (site_.round != layout::LinkMode::kRequire) {
            host = member.page.empty() && member.port.empty() ? member.host.name : host;
        } else if (host != member.host.name && !is_ip_address(member.page)) {
            host = (host + member.host.name).find(':') == std::string::npos ? "0.0.0.0" : "::";
        }
        return endpoint(host, member.host.http_port());
    }

    void add_applications(Settings& settings) const {
        Words applications = site_.applications();
        // An empty list admits every application, and a gateway's must not shut the others out.
        for (const Gateway& gateway : site_.gateways) {
            applications.insert(
                applications.end(), gateway.has_application && !site_.builds.empty() ? 1 : 0, gateway.name);
        }
        std::ranges::sort(applications);
        settings.set("sequencer.enabled", "true");
        settings.at("sequencer.applications") = applications;
        (void)settings.at(kApplicationLogins);
        for (const std::string& application : applications) {
            settings.set(fmt::format("{}.{}", kApplicationLogins, application), application);
        }
    }

    [[nodiscard]] Settings settings_of(const Member& member) const {
        Settings settings;
        settings.set("id", std::to_string(member.id));
        settings.set("dir", "log");
        settings.set("driver-dir", "/dev/shm/fulmar-node-" + name_);
        settings.set("driver-settings", "receiver-port-range=" + member.host.ports(Host::kClientPorts));
        if (site_.is_sealed()) {
            settings.at("driver-settings").emplace_back("secure-peer=member");
        }
        if (folder_.has(kMembersKeyFile)) {
            settings.set("key-file", installed("members.key"));
        } else if (site_.round != layout::LinkMode::kRequire) {
            settings.set("allow-anonymous", "true");  // An operator has chosen to leave `require`.
        }
        settings.set("credentials-file", installed("logins"));
        settings.set("admins", "admin");
        std::ranges::copy(site_.operators, std::back_inserter(settings.at("admins")));
        settings.set("backup-clients", "backup");
        settings.set("remote-commands", "true");
        settings.set("http", page_of(member));
        if (!site_.is_sealed() && folder_.has(kTokenFile)) {
            settings.set("http-token-file", installed("token"));
        }
        if (!member.port.empty()) {
            settings.set("port", port_of(member));
        }
        if (const std::string cpu = cpu_of(member, 0); !cpu.empty()) {
            settings.set("cpu", cpu);
        }
        if (!member.zone.empty()) {
            settings.set("zone", member.zone);
        }
        if (member.is_standby) {
            settings.set("may-found", "false");
        }
        seal(settings, installed(member.folder()));
        // Members found a cluster with all that they list, so the voters leave newcomers out.
        for (const Member* other : site_.hosts()) {
            if (member.is_learner || !other->is_newcomer) {
                settings.set(fmt::format("members.{}", other->id), other->host.address());
            }
        }
        add_applications(settings);
        override_with(settings, site_.settings);
        override_with(settings, member.settings);
        if (site_.is_sealed()) {
            lift_secure_dir(settings);
        }
        return settings;
    }

    void add_host(const Member& member) {
        const std::string part = member.folder();
        const std::string table = fmt::format("member.{}", member.id);
        const Host& host = member.host;
        add_part(part, table, "fulmar-node@.service");
        add_privileges(part, "fulmar-node@" + name_, "member.conf", "");
        add_file(part + "/ports.txt",
            filled("member-ports.txt",
                {{"HOST", host.name}, {"INGRESS_PORT", std::to_string(host.port)},
                    {"MEMBER_PORTS", host.ports(1, 3)}, {"FEED_PORT", std::to_string(host.port + 4)},
                    {"CLIENT_PORTS", host.ports(Host::kClientPorts)},
                    {"HTTP_PORT", std::to_string(host.http_port())}}),
            false);
        out_.settings.push_back(
            {fmt::format("{}/etc/fulmar-node-{}.toml", part, name_), Format::kToml, settings_of(member),
                head(part), filled("member.toml", {{"CLUSTER", name_}}), table + ".settings"});
        add_copy(etc(part, "logins"), kLoginsFile);
        add_copy(etc(part, "members.key"), kMembersKeyFile);
        if (!site_.is_sealed()) {
            add_copy(etc(part, "token"), kTokenFile);
        }
        std::size_t turn = 0;
        for (const std::string& application : site_.applications()) {
            add_copy(etc(part, application + ".login"), login_file(application));
            add_cluster_file(etc(part, application + ".toml"), application, "fulmar-node-" + name_,
                table + ".application." + application, member.replicas.below(application),
                cpu_of(member, ++turn));
        }
    }

    Status add_build(const Member& member, const Build& build) {
        const std::string part = member.folder();
        const std::string own = build.name();
        FULMAR_TRY(files, folder_.tree("builds/" + own));
        for (auto& [file, content] : files) {
            out_.files.push_back({fmt::format("{}/programs/{}{}{}", part, own, file.empty() ? "" : "/", file),
                std::move(content)});
        }
        const std::string place = fmt::format("/usr/local/lib/fulmar/{}/{}", name_, own);
        const bool is_folder = !files.contains("");
        std::string options =
            member.is_standby && !contains(build.options, "--standby") ? " --standby-until-vote" : "";
        for (const std::string& option : build.options) {
            options += " " + unit_word(option);
        }
        const std::string unit = fmt::format("fulmar-replica@{}.{}", name_, own);
        // The options come last, since they may look like a mark.
        add_file(fmt::format("{}/units/{}.service", part, unit),
            filled("replica.service",
                {{"CLUSTER", name_}, {"BUILD", own}, {"PROGRAM", is_folder ? place + "/" + own : place},
                    {"FOLDER", is_folder ? "WorkingDirectory=" + place + "\n" : ""},
                    {"APPLICATION", build.application},
                    {"REPLICA", fmt::format("{}.v{}", part, build.version)}, {"OPTIONS", options}}));
        add_privileges(part, unit, "replica.conf", build.application);
        return Done{};
    }

    /// Gateways on one machine have different certificates, so each has its own driver.
    void add_gateway(const Gateway& gateway) {
        const std::string& part = gateway.name;
        const std::string table = "gateway." + part;
        const std::string driver = fmt::format("fulmard-{}.{}", name_, part);
        const std::string ports = site_.members.front().host.ports(Host::kGatewayPorts);
        add_part(part, table, "fulmard@.service");
        add_privileges(part, fmt::format("fulmard@{}.{}", name_, part), "driver.conf", part);
        add_file(part + "/ports.txt", filled("gateway-ports.txt", {{"GATEWAY_PORTS", ports}}), false);
        add_copy(etc(part, part + ".login"), login_file(part));
        add_cluster_file(etc(part, part + ".toml"), part, driver, table + ".settings", gateway.settings);
        Settings settings;
        settings.set("receiver-port-range", ports);
        settings.set("term-buffer-sparse-file", "true");
        seal(settings, installed(part));
        if (site_.is_sealed()) {
            settings.set("secure-peer", "member");
        }
        override_with(settings, gateway.driver);
        out_.settings.push_back({fmt::format("{}/etc/{}.toml", part, driver), Format::kToml,
            std::move(settings), head("the gateway " + part), "", table + ".driver"});
    }

    void add_backup() {
        add_part("backup", "backup", "fulmar-backup@.service");
        add_privileges("backup", "fulmar-backup@" + name_, "driver.conf", "backup");
        add_copy(etc("backup", "backup.login"), login_file("backup"));
        Words members;
        for (const Member* member : site_.hosts()) {
            members.push_back(fmt::format("{}={}", member->id, member->host.address()));
        }
        Settings variables;
        variables.set("MEMBERS", fmt::format("{}", fmt::join(members, ",")));
        variables.set("DIR", fmt::format("/var/lib/fulmar/fulmar-backup-{}/current", name_));
        variables.set("OPTIONS", "--credentials-file " + installed("backup.login"));
        if (site_.is_sealed()) {
            variables.set("FULMAR_SECURE_DIR", installed("backup" + std::string(kSecureSuffix)));
            variables.set("FULMAR_SECURE", std::string(layout::link_mode_name(site_.round)));
        }
        override_with(variables, site_.backup);
        out_.settings.push_back({fmt::format("backup/etc/fulmar-backup-{}.env", name_), Format::kVariables,
            std::move(variables), head("the backup"), "", "backup.settings"});
    }

    const Description& site_;
    const Folder& folder_;
    const std::string& name_;
    Rendering out_;
};

}  // namespace

Result<Rendering> render(const Description& site, const Folder& folder) {
    return Renderer(site, folder).all();
}

bool is_derived_list(std::string_view name) {
    return name == "admins" || name == "backup-clients" || name == "driver-settings" ||
           name == "sequencer.applications";
}

std::string login_file(const std::string& login) {
    return login == "admin" ? "admin.login" : "secrets/" + login + ".login";
}

std::string secure_dir_of(const Description& site, const std::string& owner) {
    const std::string own = owner + std::string(kSecureSuffix);
    return owner == "admin"                ? own
           : contains(site.users(), owner) ? owner + "/" + own
                                           : fmt::format("{}/etc/{}/{}", owner, site.name, own);
}

}  // namespace fulmar::site
