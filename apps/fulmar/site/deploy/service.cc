#include "apps/fulmar/site/deploy/service.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/plant.h"
#include "apps/fulmar/site/roles_text.h"

namespace fulmar::site {
namespace {

std::string short_hash(const std::string& text) {
    constexpr std::size_t kDigits = 16;
    return hash_of(text).substr(0, kDigits);
}

/// Comments and the order of keys do not count. Programs learn other members' addresses from the log.
void add_settings(const std::string& path, const Blob& content, Fingerprint& texts) {
    const auto settings = read_settings(format_of(path), content.bytes ? *content.bytes : "", path);
    if (!settings) {
        texts.start += content.hash;
        return;
    }
    // A member that has started with only itself in its list could found a second cluster.
    const Settings members = settings->below("members");
    texts.start += settings->has("id") && std::distance(members.begin(), members.end()) == 1 ? "alone\n" : "";
    for (const auto& [name, values] : std::map<std::string, Words>(settings->begin(), settings->end())) {
        const bool is_reloaded = contains({"admins", "backup-clients", "sequencer.applications"}, name) ||
                                 is_within(name, "sequencer.logins");
        const bool is_of_links = name == "secure" || name == "secure-dir";
        if (!values.empty() && (!is_within(name, "members") || name == "members." + settings->text("id"))) {
            (is_reloaded      ? texts.reload
                : is_of_links ? texts.links
                              : texts.start) += fmt::format("{}={}\n", name, fmt::join(values, "\n"));
        }
    }
}

}  // namespace

std::string Item::digest() const {
    std::string all;
    for (const auto& [name, file] : files) {
        if (FULMAR_SITE_PLANTED(kDamageUnseen) && use == Use::kLinks && name == "key.pem") {
            continue;
        }
        const bool is_roles = use == Use::kLinks && name == "roles" && file.content.bytes;
        all += fmt::format("{} {} {} {} {}\n", name,
            is_roles ? hash_of(without_denials(*file.content.bytes)) : file.content.hash,
            static_cast<int>(file.access.readers), file.access.name, file.access.is_executable);
    }
    return short_hash(all);
}

Fingerprint Fingerprint::parse(const std::string& text) {
    Words parts = lines_of(replaced(text, ":", "\n"));
    parts.resize(3);
    return {parts[0], parts[1], parts[2]};
}

Fingerprint Service::fingerprint() const {
    Fingerprint texts;
    for (const Item& item : items) {
        for (const auto& [name, file] : item.files) {
            if (item.use == Use::kSettings) {
                add_settings(item.path, file.content, texts);
            } else if (item.use == Use::kLinks) {
                texts.links += file.subject;
            } else if (item.use != Use::kNone) {
                (item.use == Use::kStart ? texts.start : texts.reload) +=
                    fmt::format("{}/{} {}\n", item.path, name, file.content.hash);
            }
        }
    }
    return {short_hash(texts.start), short_hash(texts.links), short_hash(texts.reload)};
}

Service Service::with_only(const Words& paths) const {
    Service copy = *this;
    for (Item& item : copy.items) {
        if (!contains(paths, item.path)) {
            item.files.clear();
        }
    }
    return copy;
}

Service::Kind kind_of_unit(const std::string& unit) {
    using enum Service::Kind;
    return unit.starts_with("fulmar-node@")     ? kMember
           : unit.starts_with("fulmard@")       ? kGateway
           : unit.starts_with("fulmar-backup@") ? kBackup
                                                : kReplica;
}

std::string name_in_unit(const std::string& unit) {
    return unit.substr(unit.find('.') + 1);
}

std::string main_file_of(const std::string& unit) {
    const Service::Kind kind = kind_of_unit(unit);
    return kind == Service::Kind::kReplica ? kUnitsFolder + unit + ".service"
                                           : "/etc/fulmar/" + replaced(unit, "@", "-") +
                                                 (kind == Service::Kind::kBackup ? ".env" : ".toml");
}

std::string data_dir_of(const std::string& unit, const Settings& settings) {
    std::string dir = settings.text(kind_of_unit(unit) == Service::Kind::kBackup ? "DIR" : "dir");
    std::erase(dir, '"');
    return data_dir_of(unit, dir);
}

std::string data_dir_of(const std::string& unit, const std::string& dir) {
    const auto whole =
        (std::filesystem::path("/var/lib/fulmar") / replaced(unit, "@", "-") / dir).lexically_normal();
    return whole.has_filename() ? whole : whole.parent_path();
}

Format format_of(const std::string& path) {
    return path.ends_with(".env") ? Format::kVariables : Format::kToml;
}

}  // namespace fulmar::site
