// The subfolders of a site's members.
#include <algorithm>
#include <fmt/format.h>

#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/settings_text.h"
#include "apps/fulmar/site/site.h"
#include "cluster_client/endpoints.h"

namespace fulmar::site {
namespace {

std::string host_folder(int id) {
    return fmt::format("host{}", id);
}

std::string with_first_replaced(std::string text, const std::string& former, const std::string& next) {
    const std::size_t at = text.find(former);
    return at == std::string::npos ? text : text.replace(at, former.size(), next);
}

/// Replaces host0 where `fulmar init` has written it.
std::string for_host(std::string text, const std::string& machine) {
    for (const auto& [before, after] : {std::pair{"for ", " of"}, {"", ".secure"}, {"--replica ", "."}}) {
        text = with_first_replaced(std::move(text), fmt::format("{}host0{}", before, after),
            fmt::format("{}{}{}", before, machine, after));
    }
    return text;
}

}  // namespace

std::optional<Host> Site::host_of(const std::string& machine) const {
    const auto members = cluster_client::parse_endpoints(cluster_.members);
    for (const auto& member : members.value()) {
        if (const auto host = parse_host(member.endpoint); host && host_folder(member.member_id) == machine) {
            return *host;
        }
    }
    return std::nullopt;
}

std::string Site::add_host_machine(int id, const Host& host) {
    std::string machine = host_folder(id);
    add_machine(machine, "fulmar-node@.service");
    folder_->write(machine + "/machines", host.name + "\n");
    folder_->write(machine + "/ports.txt",
        filled("member-ports.txt",
            {{"HOST", host.name}, {"INGRESS_PORT", std::to_string(host.port)},
                {"MEMBER_PORTS", host.ports(1, 3)}, {"FEED_PORT", std::to_string(host.port + 4)},
                {"CLIENT_PORTS", host.ports(Host::kClientPorts)},
                {"HTTP_PORT", std::to_string(host.http_port())}}));
    return machine;
}

void Site::add_member(int id, const std::vector<Host>& all, const std::string& mark, bool has_key) {
    const Host& host = all[static_cast<std::size_t>(id)];
    std::string members;
    for (std::size_t other = 0; other < all.size(); ++other) {
        members += fmt::format("{} = \"{}\"\n", other, all[other].address());
    }
    folder_->write(settings_of(add_host_machine(id, host)),
        filled("member.toml",
            {{"KEY_FILE", has_key ? "key-file = \"/etc/fulmar/@CLUSTER@/members.key\"\n" : ""},
                {"CLUSTER", name()}, {"ID", std::to_string(id)}, {"MARK", mark}, {"HOST", host.name},
                {"MEMBERS", members}, {"CLIENT_PORTS", host.ports(Host::kClientPorts)},
                {"HTTP_PORT", std::to_string(host.http_port())}}));
}

Status Site::copy_host(const std::string& machine) {
    for (const std::string& part : {std::string("/programs"), std::string("/units"), "/etc/" + name()}) {
        const bool is_program = part == "/programs";
        for (const std::string& file : folder_->names_in("host0" + part)) {
            if (!file.ends_with(kSecureSuffix)) {
                FULMAR_TRY(bytes, folder_->read(fmt::format("host0{}/{}", part, file)));
                folder_->write(fmt::format("{}{}/{}", machine, part, file),
                    is_program ? std::move(bytes) : for_host(std::move(bytes), machine), is_program);
            }
        }
    }
    return Done{};
}

/// The other members learn of it through their log.
Status Site::tell_clients(int id, const Host& host) {
    cluster_.members += fmt::format(",{}={}", id, host.address());
    for (const std::string& file : cluster_files()) {
        FULMAR_TRY_VOID(folder_->change(file, [&](const std::string& text) {
            SettingsText settings(text);
            settings.set(fmt::format("members.{}", id), drivers::toml_string(host.address()));
            return settings.text();
        }));
    }
    const std::string backup = "backup/etc/fulmar-backup-" + name() + ".env";
    return !folder_->has(backup) ? Done{} : folder_->change(backup, [this](const std::string& text) {
        SettingsText variables(text, "=");
        variables.set("MEMBERS", cluster_.members);
        return variables.text();
    });
}

Result<int> Site::add_host(const Host& host) {
    FULMAR_TRY(members, cluster_client::parse_endpoints(cluster_.members));
    int id = 0;
    for (const auto& member : members) {
        if (member.endpoint == host.address()) {
            return member.member_id;
        }
        if (member.endpoint.starts_with(host.name + ":")) {
            return fail(
                ErrorCode::kGeneric, fmt::format("{} has member {} already: each member needs its own host",
                                         host.name, member.member_id));
        }
        id = std::max(id, member.member_id + 1);
    }
    while (folder_->has(host_folder(id))) {
        ++id;
    }
    const std::string machine = add_host_machine(id, host);
    FULMAR_TRY_VOID(copy_host(machine));
    FULMAR_TRY(model, folder_->read(settings_of("host0")));
    SettingsText settings(with_first_replaced(for_host(model, machine),
        host_of("host0").value_or(Host{}).ports(Host::kClientPorts), host.ports(Host::kClientPorts)));
    settings.set("id", std::to_string(id));
    settings.set("http", drivers::toml_string(fmt::format("{}:{}", host.name, host.http_port())));
    members.push_back({id, host.address()});
    for (const auto& member : members) {
        settings.set(fmt::format("members.{}", member.member_id), drivers::toml_string(member.endpoint));
    }
    folder_->write(settings_of(machine), settings.text());
    FULMAR_TRY_VOID(tell_clients(id, host));
    return id;
}

}  // namespace fulmar::site
