// A site's sealed links: a secure-dir for each driver, and the settings that name it.
#include <algorithm>
#include <fmt/format.h>

#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/settings_text.h"
#include "apps/fulmar/site/site.h"

namespace fulmar::site {
namespace {

using layout::LinkMode;

/// Keeps a secure-dir that the operator has named. Only fulmard has the key secure-peer.
std::string sealed_toml(const std::string& text, LinkMode round, const std::string& dir, bool is_fulmard) {
    SettingsText settings(text);
    if (round == LinkMode::kOff) {
        settings.erase("secure-dir");
        settings.erase("secure-peer");
        settings.erase("secure");
        return settings.text();
    }
    if (!settings.has("secure-dir")) {
        settings.set("secure-dir", drivers::toml_string(dir));
        if (is_fulmard) {
            settings.set("secure-peer", drivers::toml_string("member"));
        }
    }
    settings.set("secure", drivers::toml_string(layout::link_mode_name(round)));
    return settings.text();
}

/// `secure-dir` and `secure` go to the top level, and `secure-peer` goes into `driver-settings`.
Result<std::string> sealed_member(const std::string& text, LinkMode round, std::string dir) {
    constexpr std::string_view kDir = "secure-dir=";
    SettingsText settings(text);
    FULMAR_TRY(list, settings.list("driver-settings"));
    const auto starts = [](std::string_view start) {
        return [start](const std::string& each) { return each.starts_with(start); };
    };
    if (const auto named = std::ranges::find_if(list, starts(kDir)); named != list.end()) {
        dir = named->substr(kDir.size());
    } else if (!settings.has("secure-dir") && std::ranges::none_of(list, starts("secure-peer="))) {
        list.emplace_back("secure-peer=member");
    }
    std::erase_if(list, starts(kDir));
    std::erase_if(list, starts(round == LinkMode::kOff ? "secure" : "secure="));
    settings.set_list("driver-settings", list);
    return sealed_toml(settings.text(), round, dir, false);
}

std::string sealed_backup(const std::string& text, LinkMode round, const std::string& dir) {
    SettingsText variables(text, "=");
    if (round == LinkMode::kOff) {
        variables.erase("FULMAR_SECURE_DIR");
        variables.erase("FULMAR_SECURE");
        return variables.text();
    }
    if (!variables.has("FULMAR_SECURE_DIR")) {
        variables.set("FULMAR_SECURE_DIR", dir);
    }
    variables.set("FULMAR_SECURE", std::string(layout::link_mode_name(round)));
    return variables.text();
}

}  // namespace

LinkMode Site::round() const {
    return cluster_.secure_dir.empty()
               ? LinkMode::kOff
               : drivers::find_link_mode(cluster_.secure).value_or(LinkMode::kRequire);
}

std::optional<LinkRole> Site::role_of(const std::string& machine) const {
    if (!drivers::check_name("", machine)) {
        return std::nullopt;
    }
    if (is_user(machine)) {
        const auto names = admins("host0");
        return names && std::ranges::count(*names, machine) > 0 ? LinkRole::kOperator : LinkRole::kReader;
    }
    if (!folder_->has(machine + "/install")) {
        return std::nullopt;
    }
    if (folder_->has(machine + kTenantMark)) {
        return LinkRole::kTenant;
    }
    return is_host_folder(machine) ? LinkRole::kMember
           : machine == "backup"   ? LinkRole::kReader
                                   : LinkRole::kGateway;
}

std::vector<std::string> Site::users() const {
    std::vector<std::string> names = folder_->names_in("");
    std::erase_if(names, [this](const std::string& each) { return !is_user(each); });
    return names;
}

std::vector<std::string> Site::cluster_files() const {
    std::vector<std::string> files{std::string(drivers::kClusterFileName)};
    for (const std::string& machine : folder_->names_in("")) {
        if (is_user(machine)) {
            files.push_back(fmt::format("{}/{}", machine, drivers::kClusterFileName));
        }
        for (const std::string& file : folder_->names_in(machine + "/etc/" + name())) {
            if (file.ends_with(".toml")) {
                files.push_back(in_etc(machine, file));
            }
        }
    }
    return files;
}

Status Site::seal_machine(const std::string& machine, LinkRole role) {
    const std::string own = machine + std::string(kSecureSuffix);
    const std::string dir = is_user(machine) ? machine + "/" + own : in_etc(machine, own);
    if (round() != LinkMode::kOff && !folder_->has(dir)) {
        const auto host = host_of(machine);
        FULMAR_TRY_VOID(keyring().add(dir, role,
            host && is_ip_address(host->name) ? std::vector{host->name} : std::vector<std::string>()));
    }
    const std::string installed = "/etc/fulmar/" + name() + "/" + own;
    for (const std::string& file : folder_->names_in(machine + "/etc")) {
        if (!file.starts_with("fulmar") || !(file.ends_with(".toml") || file.ends_with(".env"))) {
            continue;
        }
        FULMAR_TRY_VOID(
            folder_->change(fmt::format("{}/etc/{}", machine, file), [&](const std::string& text) {
                return role == LinkRole::kMember ? sealed_member(text, round(), installed)
                       : role == LinkRole::kGateway || role == LinkRole::kTenant
                           ? sealed_toml(text, round(), installed, true)
                           : sealed_backup(text, round(), installed);
            }));
    }
    return Done{};
}

Status Site::seal() {
    // The folder's own login writes and gives commands, and only a member's role may do both.
    const std::string admin = "admin" + std::string(kSecureSuffix);
    if (round() != LinkMode::kOff && !folder_->has(admin)) {
        FULMAR_TRY_VOID(keyring().add(admin, LinkRole::kMember, {}));
    }
    for (const std::string& machine : folder_->names_in("")) {
        if (const auto role = role_of(machine)) {
            FULMAR_TRY_VOID(seal_machine(machine, *role));
        }
    }
    for (const std::string& file : cluster_files()) {
        const std::size_t slash = file.find('/');
        const bool is_own = slash == std::string::npos;
        const std::string dir = is_own ? admin : file.substr(0, slash).append(kSecureSuffix);
        FULMAR_TRY_VOID(folder_->change(file, [&](const std::string& text) {
            // A driver that is named does the sealing, and older programs refuse these keys. The folder's
            // own file always has them, because it records the round.
            const bool has_keys = is_own || !SettingsText(text).has("driver-dir");
            return sealed_toml(text, has_keys ? round() : LinkMode::kOff, dir, false);
        }));
    }
    return Done{};
}

Status Site::set_round(LinkMode next) {
    cluster_.secure_dir = next == LinkMode::kOff ? "" : "admin" + std::string(kSecureSuffix);
    cluster_.secure = layout::link_mode_name(next);
    const auto predates_links = [this](const std::string& path) {
        const auto script = folder_->read(path);
        return script && script->find(kSecureSuffix) == std::string::npos;
    };
    if (predates_links("deploy")) {
        folder_->write("deploy", filled("deploy", {{"CLUSTER", name()}}), true);
    }
    for (const std::string& machine : folder_->names_in("")) {
        if (predates_links(machine + "/install")) {
            write_install(machine);
        }
    }
    return seal();
}

}  // namespace fulmar::site
