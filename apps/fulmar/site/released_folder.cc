#include "apps/fulmar/site/released_folder.h"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <sstream>

#include "apps/fulmar/site/site.h"
#include "config/text.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::site {
namespace {

Result<Settings> toml_in(const Folder& folder, const std::string& path) {
    FULMAR_TRY(text, folder.read(path));
    return read_settings(Format::kToml, text, folder.shown(path));
}

Status gather(Folder& folder, const std::string& from, const std::string& to) {
    FULMAR_TRY(content, folder.blob(from));
    folder.write(to, std::move(content));
    return Done{};
}

/// Returns what follows the replica's name in a unit's command line.
Words options_in(const std::string& unit) {
    const std::size_t begin = std::min(unit.find(" --replica "), unit.size());
    std::istringstream line(unit.substr(begin, unit.find('\n', begin) - begin));
    Words words(std::istream_iterator<std::string>(line), {});
    words.erase(words.begin(), words.begin() + std::min<std::ptrdiff_t>(2, std::ssize(words)));
    return words;
}

Status gather_builds(Folder& folder, Description& site) {
    for (const std::string& name : folder.names_in("host0/programs")) {
        const std::size_t dot = std::min(name.rfind(".v"), name.size());
        const auto version = config::parse_int64(name.substr(std::min(dot + 2, name.size())));
        const std::string unit = fmt::format("host0/units/fulmar-replica@{}.{}.service", site.name, name);
        if (version && folder.has(unit)) {
            const Build& build = site.builds.emplace_back(Build{
                name.substr(0, dot), static_cast<std::uint32_t>(*version), options_in(folder.text_of(unit))});
            FULMAR_TRY_VOID(gather(folder, "host0/programs/" + name, "builds/" + name));
            FULMAR_TRY_VOID(gather(folder, fmt::format("host0/etc/{}/{}.login", site.name, build.application),
                login_file(build.application)));
        }
    }
    return Done{};
}

/// A host that was added later is missing from the first one's list.
Status gather_member(
    const Folder& folder, const std::string& part, const Settings& first, Description& site) {
    const std::string file = fmt::format("{}/etc/fulmar-node-{}.toml", part, site.name);
    FULMAR_TRY(own, toml_in(folder, file));
    FULMAR_TRY(tool, toml_in(folder, "cluster.toml"));
    const int id = config::parse_int32(part.substr(4)).value_or(0);
    const std::string key = fmt::format("members.{}", id);
    const auto host = parse_host((own.has(key) ? own : tool).text(key));
    if (!host || host_folder(id) != part) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{} has no address of member {}: add it below [members], or move {} out of the folder",
                folder.shown(file), id, part));
    }
    site.members.push_back(
        {.id = id, .host = *host, .is_learner = !first.has(key), .is_newcomer = !first.has(key)});
    return Done{};
}

Status gather_client(Folder& folder, const std::string& part, const Settings& first, Description& site) {
    if (folder.has(part + "/cluster.toml")) {
        const auto role =
            Keyring(folder, site.name).granted_in(fmt::format("{0}/{0}{1}", part, kSecureSuffix));
        const bool is_operator = role ? role == LinkRole::kOperator : contains(first.list("admins"), part);
        (is_operator ? site.operators : site.readers).push_back(part);
        return gather(folder, fmt::format("{0}/{0}.login", part), login_file(part));
    }
    if (!folder.has(part + "/install")) {
        return Done{};
    }
    if (part != "backup") {
        site.gateways.push_back({part, {}, folder.has(part + "/tenant"), folder.has(part + "/application")});
        folder.remove(part + "/tenant");
        folder.remove(part + "/application");
    }
    return gather(folder, fmt::format("{0}/etc/{1}/{0}.login", part, site.name), login_file(part));
}

}  // namespace

Result<Description> describe_released(Folder& folder) {
    if (!folder.text_of("deploy").contains("\nas_root() {") && folder.has(kRenderedFile)) {
        return fail(ErrorCode::kGeneric,
            folder.shown(kDescriptionFile) + " is missing: put it back from a copy of the folder");
    }
    FULMAR_TRY(tool, toml_in(folder, "cluster.toml"));
    Description site{.name = tool.text("name"),
        .round = !tool.has("secure-dir")
                     ? layout::LinkMode::kOff
                     : drivers::find_link_mode(tool.text("secure")).value_or(layout::LinkMode::kRequire),
        .has_shared_user = true};
    FULMAR_TRY_VOID(drivers::check_name("the name in cluster.toml", site.name));
    const std::string settings = fmt::format("host0/etc/fulmar-node-{}.toml", site.name);
    FULMAR_TRY(first, toml_in(folder, settings));
    for (const std::string& part : folder.names_in("")) {
        if (drivers::check_name("", part)) {
            FULMAR_TRY_VOID(is_host_folder(part) ? gather_member(folder, part, first, site)
                                                 : gather_client(folder, part, first, site));
        }
    }
    std::ranges::sort(site.members, {}, &Member::id);
    FULMAR_TRY_VOID(gather_builds(folder, site));
    const std::string secrets = "host0/etc/" + site.name;
    FULMAR_TRY_VOID(gather(folder, secrets + "/logins", kLoginsFile));
    FULMAR_TRY_VOID(folder.has(secrets + "/members.key")
                        ? gather(folder, secrets + "/members.key", kMembersKeyFile)
                        : Done{});
    if (!first.has(kApplicationLogins)) {
        site.settings.set(kWithout, kApplicationLogins);
    }
    // The released `deploy` leaves no trace for a plain site.
    for (const std::string& part : site.is_sealed() ? Words() : site.parts()) {
        if (folder.has(part + "/machines")) {
            folder.write(part + kDeployedFile, "");
        }
    }
    Generations generations;
    for (const Member& member : site.members) {
        const std::string id = released_id_in(
            folder.text_of(fmt::format("{}/etc/fulmar-node-{}.toml", member.folder(), site.name)));
        if (!id.empty() && !generations.has(id)) {
            generations.append({id});
        }
    }
    folder.write(kGenerationsFile, generations.text());
    return site;
}

}  // namespace fulmar::site
