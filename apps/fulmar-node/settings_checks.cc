// Checks a member's settings against each other, and derives those that follow from them.
#include <algorithm>

#include "agent/driver_options.h"
#include "apps/fulmar-node/settings.h"
#include "cluster_member/membership/member_addresses.h"
#include "config/input_limits.h"
#include "config/text.h"
#include "drivers/driver_runtime/media_driver.h"
#include "drivers/memory_map/user_path.h"

namespace fulmar::noded {
namespace {

using cluster::MemberAddress;
using cluster::MemberOptions;
using cluster::TimeUnit;
using drivers::NodeOptions;

constexpr int kFeedBehind = 4;  // ports after the ingress

/// A sequencer's readers are clients: they find its feed four ports after the ingress.
void set_feeds(MemberOptions& member) {
    for (auto* addresses : {&member.members, &member.further_own}) {
        for (MemberAddress& address : *addresses) {
            const std::size_t colon = address.ingress.rfind(':') + 1;
            const std::int32_t port = config::parse_int32(address.ingress.substr(colon)).value_or(0);
            address.feed = address.ingress.substr(0, colon) + std::to_string(port + kFeedBehind);
        }
    }
}

/// The error begins with the file or variable that has given the setting.
Unexpected<Error> refuse(
    const config::SettingsLoader& loader, std::string_view name, const std::string& why) {
    const config::SettingOrigin& origin = loader.origin(name);
    const bool is_given = origin.layer != config::SettingLayer::kDefault;
    return fail(ErrorCode::kGeneric, (is_given ? origin.where + ": " : "") + why);
}

Status check(const config::SettingsLoader& loader, const NodeOptions& options) {
    const MemberOptions& member = options.member;
    if (options.dir.empty()) {
        return refuse(loader, "members",
            "dir is missing: set it to the directory for this member's log; fulmar-node --help lists the "
            "keys of --config FILE.toml");
    }
    if (member.find(member.id) == nullptr) {
        return refuse(loader, "id",
            "id = " + std::to_string(member.id) + " is not in [members], which must include this member");
    }
    if (member.members.size() > config::kClusterSizeMax) {
        return config::beyond_limit(loader.origin("members").where + ": a cluster has at most " +
                                    std::to_string(config::kClusterSizeMax) + " members: remove some");
    }
    if (const Status ports = cluster::check_ports(member.members); !ports) {
        return refuse(loader, "members", ports.error().message);
    }
    if (member.heartbeat_interval * 2 > member.election_timeout) {
        return refuse(loader, "election-timeout",
            "election-timeout is less than two heartbeat-intervals: leaders would not last");
    }
    if (member.segment_length < member.log_term_length) {
        return refuse(loader, "segment-length", "segment-length is less than log-term-length");
    }
    for (const std::string& name : options.sequencer.applications) {
        if (name.empty() || name != config::trimmed(name) || name.find_first_of(",;") != std::string::npos) {
            return refuse(loader, "sequencer.applications",
                "sequencer.applications has " + config::quoted(name) +
                    R"(, which is not one name: write ["a", "b"], or repeat the option)");
        }
    }
    if (const std::int32_t stream = member.ingress_stream_id;
        stream != cluster::kIngressStream &&
        (bridge::is_stream_taken(stream) || stream == options.container.archive_stream_id)) {
        return refuse(loader, "ingress-stream",
            "stream " + std::to_string(stream) +
                " has another use: choose one outside 100 to 110 and 7100 to 7199, and not container.archive-stream");
    }
    if (!member.admins.empty() && options.credentials_file.empty()) {
        return refuse(
            loader, "admins", "admins needs a credentials-file: without one, clients have no names");
    }
    if (member.remote_commands && member.admins.empty()) {
        return refuse(loader, "remote-commands", "remote-commands needs admins: only they may use it");
    }
    if (!options.sequencer.logins.empty() && options.credentials_file.empty()) {
        return refuse(loader, "sequencer.logins",
            "sequencer.logins needs a credentials-file: without one, clients have no names");
    }
    if (!member.backup_clients.empty() && options.credentials_file.empty()) {
        return refuse(loader, "backup-clients",
            "backup-clients needs a credentials-file: without one, clients have no names");
    }
    return Done{};
}

Status check_container(const config::SettingsLoader& loader, const NodeOptions& options) {
    if (!options.has_container) {
        return options.container.relays_logins
                   ? refuse(loader, "authenticator",
                         R"(authenticator = "ipc" needs services = ["aeron"]: use a credentials-file for other services)")
                   : Status(Done{});
    }
    if (options.services.size() > 1 || options.services[0] != bridge::kServiceName || options.is_sequencer) {
        return refuse(loader, "services",
            R"(the service aeron runs alone: write services = ["aeron"], and do not enable the sequencer)");
    }
    if (const std::int32_t stream = options.container.archive_stream_id; bridge::is_stream_taken(stream)) {
        return refuse(loader, "container.archive-stream",
            "stream " + std::to_string(stream) +
                " has another use: choose one outside 100 to 110 and 7100 to 7199");
    }
    return Done{};
}

/// The driver gives a silent container up, which ends the member. It must wait longer than an election does.
void spare_container(NodeOptions& options) {
    const Duration liveness = options.member.election_timeout * 2;
    const agent::DriverOptions usual;
    if (!options.has_container || liveness <= usual.client_liveness_timeout) {
        return;
    }
    // The user's own timeouts stay, also those of the environment.
    if (const auto given = drivers::settings_of(options.driver);
        given && given->client_liveness_timeout == usual.client_liveness_timeout &&
        given->publication_unblock_timeout == usual.publication_unblock_timeout) {
        std::vector<std::string>& settings = options.driver.settings;
        settings.push_back("client-liveness-timeout=" + std::to_string(liveness.ns) + "ns");
        settings.push_back("publication-unblock-timeout=" + std::to_string(liveness.ns / 2 * 3) + "ns");
    }
}

/// Hands a key of the member to its driver, whose settings may only repeat it.
Status pass_to_driver(const config::SettingsLoader& loader, const std::string& name, const std::string& value,
    std::vector<std::string>& settings) {
    if (value.empty()) {
        return Done{};
    }
    for (const std::string_view setting : settings) {
        const std::size_t equals = setting.find('=');
        const auto given = drivers::expand_home(config::trimmed(setting.substr(equals + 1)));
        if (config::trimmed(setting.substr(0, equals)) == name && (!given || *given != value)) {
            return refuse(loader, name,
                name + " is " + config::quoted(value) + ", but driver-settings has " +
                    config::quoted(setting) + ": remove that from driver-settings");
        }
    }
    settings.push_back(name + "=" + value);
    return Done{};
}

}  // namespace

void follow_services(const config::SettingsLoader& loader, NodeOptions& options) {
    options.has_container = std::ranges::any_of(options.services,
        [](std::string_view each) { return each.substr(0, each.find('?')) == bridge::kServiceName; });
    if (options.has_container && loader.origin("time-unit").layer == config::SettingLayer::kDefault) {
        options.member.time_unit = TimeUnit::kMilliseconds;
    }
}

std::vector<std::string> warnings(const config::SettingsLoader& loader, const NodeOptions& options) {
    const auto is_given = [&loader](std::string_view name) {
        return loader.origin(name).layer != config::SettingLayer::kDefault;
    };
    std::vector<std::string> lines = loader.warnings();
    if (!is_given("id") && !options.dir.empty() && options.member.find(0) != nullptr) {
        lines.emplace_back("id is missing, so this is member 0; give each member its own id");
    }
    if (const std::string where = loader.origin_of_table("sequencer");
        !where.empty() && !is_given("sequencer.enabled")) {
        lines.push_back(where +
                        ": [sequencer] does nothing without enabled = true, so this member is no "
                        "sequencer; add that line, or remove the table");
    }
    if (const std::string where = loader.origin_of_table("container");
        !where.empty() && !options.has_container) {
        lines.push_back(
            where +
            R"(: [container] does nothing without services = ["aeron"]; add that line, or remove the table)");
    }
    return lines;
}

Status complete(const config::SettingsLoader& loader, NodeOptions& options) {
    if (options.is_sequencer) {
        set_feeds(options.member);
    }
    FULMAR_TRY_VOID(check(loader, options));
    FULMAR_TRY_VOID(check_container(loader, options));
    if (!options.cpu.empty() && loader.origin("idle").layer == config::SettingLayer::kDefault) {
        options.idle = config::IdleStrategy::kSpin;
    }
    std::sort(options.member.members.begin(), options.member.members.end(),
        [](const MemberAddress& a, const MemberAddress& b) { return a.id < b.id; });
    std::vector<std::string>& settings = options.driver.settings;
    settings.insert(settings.begin(), loader.others().begin(), loader.others().end());
    spare_container(options);
    FULMAR_TRY_VOID(pass_to_driver(loader, "secure-dir", options.secure_dir, settings));
    return pass_to_driver(loader, "secure", options.secure, settings);
}

}  // namespace fulmar::noded
