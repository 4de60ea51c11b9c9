// What the verbs change in a site's description.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/fulmar/site/certificates.h"
#include "apps/fulmar/site/site.h"
#include "config/advice.h"
#include "config/text.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::site {
namespace {

/// Splits the address off a port, so that another host can have the rest. Returns the prefix's length.
int without_address(std::string& port, int prefix) {
    const std::size_t begin = port.find(",ip=");
    if (begin == std::string::npos) {
        return prefix;
    }
    const std::string address = port.substr(begin, port.find(',', begin + 1) - begin);
    port.erase(begin, address.size());
    return config::parse_int32(address.substr(address.find('/') + 1)).value_or(prefix);
}

Status inherit_placement(Member& added, const Description& site) {
    std::set<std::pair<std::string, int>> ports;
    std::set<std::string> cpus;
    for (const Member* other : site.hosts()) {
        std::string port = other->port;
        const int prefix = without_address(port, other->prefix);
        ports.emplace(port, prefix);
        cpus.insert(other->cpus);
    }
    if (added.port.empty() && ports.size() > 1) {
        return fail(ErrorCode::kGeneric,
            "the members have different ports: give the new one's by --port, or --port udp");
    }
    const bool is_inherited = added.port.empty();
    if (is_inherited || added.prefix == Member::kUsualPrefix) {
        added.prefix = ports.begin()->second;
        added.port = is_inherited ? ports.begin()->first : added.port;
    }
    // A user who edits ports by hand may set `ssh` later. A port with its own `ip=` needs none yet.
    const auto has_address = [](const Member* each) { return each->port.find(",ip=") != std::string::npos; };
    if (is_inherited && added.ssh.empty() && std::ranges::any_of(site.hosts(), has_address) &&
        is_ip_address(added.host.name) && added.host.name.find(':') == std::string::npos) {
        added.port += fmt::format(",ip={}/{}", added.host.name, added.prefix);
    }
    for (const Member* other : site.hosts()) {
        const bool is_neighbour = common_bits(other->host.name, added.host.name) >= other->prefix ||
                                  (other->prefix == 32 && std::ranges::count(site.hosts(), other->router,
                                                              &Member::router) == std::ssize(site.hosts()));
        added.router =
            added.router.empty() && is_neighbour && added.port != "udp" ? other->router : added.router;
    }
    added.cpus = added.cpus.empty() && cpus.size() == 1 ? *cpus.begin() : added.cpus;
    return Done{};
}

}  // namespace

Status Site::put_build(Build build, const std::map<std::string, Blob>& files) {
    FULMAR_TRY_VOID(drivers::check_name("an application's name", build.application));
    const std::string own = build.name();
    const auto same = std::ranges::find(site_.builds, own, &Build::name);
    const auto last = std::find_if(site_.builds.rbegin(), site_.builds.rend(),
        [&](const Build& each) { return each.application == build.application; });
    if (last == site_.builds.rend()) {
        FULMAR_TRY_VOID(check_login_is_free(build.application));
    } else if (build.options.empty()) {
        build.options = same != site_.builds.end() ? same->options : last->options;
    }
    if (same != site_.builds.end()) {
        *same = std::move(build);
    } else {
        site_.builds.push_back(std::move(build));
    }
    folder_->remove("builds/" + own);
    for (const auto& [path, content] : files) {
        folder_->write(fmt::format("builds/{}{}{}", own, path.empty() ? "" : "/", path), content);
    }
    return check(site_);
}

Status Site::add_gateway(const std::string& gateway, bool is_tenant) {
    if (is_tenant && site_.round != layout::LinkMode::kRequire) {
        return fail(ErrorCode::kGeneric,
            "a tenant needs sealed links, and this deployment still takes plain packets: go on with `fulmar secure round` up to require");
    }
    site_.gateways.push_back({gateway, {}, is_tenant});
    FULMAR_TRY_VOID(check(site_));
    return check_login_is_free(gateway);
}

Status Site::add_user(const std::string& user, LinkRole role) {
    (role == LinkRole::kOperator ? site_.operators : site_.readers).push_back(user);
    FULMAR_TRY_VOID(check(site_));
    return check_login_is_free(user);
}

Result<int> Site::add_host(Member member) {
    for (const Member* other : site_.hosts()) {
        if (other->host.address() == member.host.address()) {
            return other->id;
        }
    }
    FULMAR_TRY_VOID(inherit_placement(member, site_));
    for (const Member* other : site_.hosts()) {
        if (member.zone.empty() && !other->zone.empty()) {
            return fail(ErrorCode::kGeneric,
                "the members have zones, such as " + other->zone + ": give the new one's by --zone");
        }
        member.is_standby = member.is_standby || (other->is_standby && other->zone == member.zone);
    }
    member.id = site_.members.back().id + 1;
    member.is_learner = member.is_newcomer = true;
    site_.members.push_back(std::move(member));
    FULMAR_TRY_VOID(check(site_));
    return site_.members.back().id;
}

Status Site::add_standby(std::vector<Member> members, const std::string& first_zone) {
    for (Member& member : site_.members) {
        member.zone = member.zone.empty() && !member.is_removed ? first_zone : member.zone;
    }
    for (const Member& added : members) {
        for (const Member* other : site_.hosts()) {
            const bool is_same = other->host.name == added.host.name;
            if (is_same ? other->zone != added.zone : other->zone == added.zone && !other->is_standby) {
                return fail(ErrorCode::kGeneric,
                    fmt::format(
                        "member {} at {} is in the zone {} already: give the standby its own hosts and its own name",
                        other->id, other->host.name, other->zone));
            }
        }
    }
    for (Member& member : members) {
        member.is_standby = true;
        FULMAR_TRY_VOID(add_host(std::move(member)));
    }
    // A move elects a leader across the line.
    if (!site_.settings.has("election-timeout")) {
        site_.settings.set("election-timeout", "500ms");
    }
    return Done{};
}

Status Site::drop_login(const std::string& login) {
    std::vector<Settings*> tables{&site_.settings};
    for (Member& member : site_.members) {
        tables.push_back(&member.settings);
        member.replicas.erase(login);
    }
    for (Settings* settings : tables) {
        settings->erase(fmt::format("{}.{}", kApplicationLogins, login));
        for (const auto& [application, logins] : settings->below(kApplicationLogins)) {
            if (contains(logins, login)) {
                return fail(ErrorCode::kGeneric,
                    fmt::format("the application {} runs as {}: first change {} in site.toml",
                        config::quoted(application), config::quoted(login), kApplicationLogins));
            }
        }
        // Whoever gets the name next must not get its rights.
        for (const char* list : {"admins", "backup-clients", "sequencer.applications"}) {
            std::erase(settings->at(list), login);
        }
    }
    set_login_lines(login, {});
    folder_->remove(login_file(login));
    return Done{};
}

Status Site::remove_host(Member& member) {
    const auto certificate = keyring().certificate_in(secure_dir_of(site_, member.folder()));
    folder_->remove(member.folder());
    member = {.id = member.id,
        .host = member.host,
        .is_removed = true,
        .to_deny = certificate ? certificate->subject.name : ""};
    return check(site_);
}

Status Site::remove_client(const std::string& client) {
    // Its certificate would let it read the feed until it expires.
    const Keyring ring = keyring();
    const auto dir = ring.dir_of(client);
    if (const auto facts = dir ? ring.certificate_in(*dir) : std::nullopt) {
        FULMAR_TRY_VOID(set_denied(facts->subject.name, true));
    }
    std::erase_if(site_.gateways, [&](const Gateway& each) { return each.name == client; });
    std::erase(site_.operators, client);
    std::erase(site_.readers, client);
    folder_->remove(client);
    return drop_login(client);
}

Status Site::remove_builds(const std::string& what) {
    const Words all = folder_->names_in("builds");
    Words removed = all;
    std::erase_if(removed, [&](const std::string& build) { return !is_within(build, what); });
    if (removed.empty()) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{} is neither a host, a gateway, an operator, a reader nor a build; the builds are: {}",
                config::quoted(what), all.empty() ? "none" : fmt::format("{}", fmt::join(all, ", "))));
    }
    for (const std::string& build : removed) {
        folder_->remove("builds/" + build);
        std::erase_if(site_.builds, [&](const Build& each) { return each.name() == build; });
    }
    const std::string application = what.substr(0, what.find('.'));
    return contains(site_.applications(), application) ? Done{} : drop_login(application);
}

Status Site::remove(const std::string& what) {
    is_removing_ = true;
    if (Member* const member = site_.member_of(what)) {
        return member->is_removed ? Done{} : remove_host(*member);
    }
    const bool was_rendered =
        last_.settings.contains(what + "/machines") || last_.settings.contains(what + "/cluster.toml");
    return (role_of(what) || was_rendered) && what != "backup" && !is_host_folder(what) ? remove_client(what)
                                                                                        : remove_builds(what);
}

Result<bool> Site::set_denied(const std::string& peer, bool denies) {
    FULMAR_TRY(has_changed, keyring().set_denied(peer, denies));
    // A machine may have a denial that the folder lacks.
    if (has_changed || !denies) {
        denial_notes_.push_back((denies ? "+" : "-") + config::to_lower(peer));
        begin_generation();
    }
    return has_changed;
}

void Site::set_round(layout::LinkMode next) {
    site_.round = next;
    std::vector<Settings*> tables{&site_.settings, &site_.backup};
    for (Member& member : site_.members) {
        tables.push_back(&member.settings);
    }
    for (Gateway& gateway : site_.gateways) {
        tables.insert(tables.end(), {&gateway.settings, &gateway.driver});
    }
    for (Settings* settings : tables) {
        const Words keys = site_.is_sealed() ? Words{"secure", "FULMAR_SECURE"}
                                             : Words{"secure", "FULMAR_SECURE", "secure-dir",
                                                   "FULMAR_SECURE_DIR", "secure-peer"};
        for (const std::string& key : keys) {
            settings->erase(key);
            std::erase(settings->at(kWithout), key);
            std::erase_if(settings->at("driver-settings"),
                [&](const std::string& each) { return each.starts_with(key + "="); });
        }
    }
}

}  // namespace fulmar::site
