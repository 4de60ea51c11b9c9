#include "apps/fulmar-node/settings.h"

#include <algorithm>
#include <array>

#include "base/semantic_version.h"
#include "config/duration.h"
#include "config/protocol_limits.h"
#include "config/size.h"
#include "config/text.h"
#include "drivers/memory_map/user_path.h"
#include "health/zone_health.h"

namespace fulmar::noded {
namespace {

using cluster::Level;
using cluster::MemberAddress;
using cluster::MemberOptions;
using cluster::TimeUnit;
using config::Bytes;
using config::Count;
using config::SettingRow;
using config::SettingTable;
using config::Text;
using config::Time;
using config::Word;
using config::Words;
using drivers::NodeOptions;
using drivers::UserPath;
using raft::Durability;
using sequencer::OnDivergence;
using Shape = config::LengthShape;

constexpr int kPortsBehind = 3;  // of a member's first one

constexpr Time kInterval{nanoseconds(1), config::kTimeMax};
constexpr Bytes kBuffer{config::kTermLengthMin, config::kTermLengthMax, Shape::kPowerOfTwo};

struct ShortName : Text {
    [[nodiscard]] Result<std::string> parse(std::string_view text) const {
        if (!text.empty() && !cluster::is_zone_name(text)) {
            return fail(ErrorCode::kGeneric, "must be a name of at most 40 letters, digits, - and _");
        }
        return std::string(text);
    }
};

/// An amount of log. A few bytes were meant as seconds or as gigabytes.
struct LogAmount : Bytes {
    LogAmount() : Bytes{0, INT64_MAX} {}

    [[nodiscard]] std::string ambiguity(std::string_view text) const {
        return config::ambiguity_of_large_size(text).empty()
                   ? ""
                   : "this counts bytes of log; write it with k, m or g";
    }
};

/// How long something is kept. It needs a unit unless it is 0.
struct Age {
    static constexpr Duration kMax = seconds(std::int64_t{36'500} * 86'400);

    [[nodiscard]] Result<Duration> parse(std::string_view text) const {
        Result<Duration> value = config::parse_duration(text);
        if (!value || *value > kMax || config::parse_int64(text).value_or(0) != 0) {
            return fail(ErrorCode::kGeneric,
                "must be a time of up to 100 years with a unit, such as 90s, 30min, 24h or 7d");
        }
        return value;
    }
    [[nodiscard]] std::string ambiguity(std::string_view text) const {
        return config::ambiguity_of_duration(text);
    }
    [[nodiscard]] std::string show(Duration value) const { return config::format_long_duration(value); }
    [[nodiscard]] std::string limits() const { return {}; }
};

/// Aeron packs its three numbers into one.
struct AppVersion {
    [[nodiscard]] Result<std::int32_t> parse(std::string_view text) const {
        std::int32_t packed = 0;
        for (std::size_t at = 0, part = 0; part < 3 && at < text.size(); ++part) {
            const std::string_view digits = text.substr(at, text.find('.', at) - at);
            packed = packed << 8 | (config::parse_int32(digits).value_or(0) & 0xFF);
            at += digits.size() + 1;
        }
        if (show(packed) != text) {
            return fail(ErrorCode::kGeneric, "must be three numbers of up to 255, such as \"1.0.2\"");
        }
        return packed;
    }
    [[nodiscard]] std::string show(std::int32_t value) const { return base::semantic_version_text(value); }
    [[nodiscard]] std::string limits() const { return {}; }
};

struct EmptySnapshots : config::Switch {
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the table calls this type
    [[nodiscard]] Result<bool> parse(std::string_view text) const {
        if (text == "auto") {
            return fail(ErrorCode::kGeneric,
                R"(must be true or false; see "Write state into each snapshot of a cluster's service" in CHANGELOG.md)");
        }
        return Switch::parse(text);
    }
};

constexpr std::array kDurabilityWords{Word<Durability>{raft::kDurabilityNames[0], Durability{0}},
    Word<Durability>{raft::kDurabilityNames[1], Durability{1}},
    Word<Durability>{raft::kDurabilityNames[2], Durability{2}}};

constexpr std::array kTimeUnitWords{Word<TimeUnit>{cluster::kTimeUnitNames[0], TimeUnit{0}},
    Word<TimeUnit>{cluster::kTimeUnitNames[1], TimeUnit{1}},
    Word<TimeUnit>{cluster::kTimeUnitNames[2], TimeUnit{2}}};

struct FirstLevel {
    [[nodiscard]] Result<Level> parse(std::string_view text) const {
        if (text != "6" && text != "7") {
            return fail(ErrorCode::kGeneric,
                R"(write 6 or 7, or leave it out; see "Members serve from level 6" in CHANGELOG.md)");
        }
        return text == "6" ? Level::kLimits : Level::kCautions;
    }
    [[nodiscard]] std::string show(Level value) const { return std::to_string(static_cast<int>(value)); }
    [[nodiscard]] std::string limits() const { return "6, 7"; }
};

constexpr std::array kAuthenticatorWords{Word<bool>{"file", false}, Word<bool>{"ipc", true}};

constexpr std::array kDivergenceWords{
    Word<OnDivergence>{"continue", OnDivergence::kContinue}, Word<OnDivergence>{"hold", OnDivergence::kHold}};

constexpr std::array kRemoved{config::RemovedSetting{"open-replays", "Replays need a login"}};

/// `host:port`: that port for clients, the next ones for consensus, log and catch-up.
Result<MemberAddress> member_address(raft::MemberId id, std::string_view value) {
    if (value.find(',') != std::string_view::npos) {
        return fail(ErrorCode::kGeneric,
            config::quoted(value) + " is more than one address: give each member its own option or line");
    }
    const std::size_t colon = value.rfind(':');
    const auto port =
        colon == std::string_view::npos ? std::nullopt : config::parse_int32(value.substr(colon + 1));
    if (!port || colon == 0 || *port < 1 || *port > 65'535 - kPortsBehind) {
        return fail(ErrorCode::kGeneric, config::quoted(value) + " is not host:port");
    }
    const std::string host(value.substr(0, colon + 1));
    return MemberAddress{.id = id,
        .ingress = host + std::to_string(*port),
        .consensus = host + std::to_string(*port + 1),
        .log = host + std::to_string(*port + 2),
        .catchup = host + std::to_string(*port + kPortsBehind)};
}

/// `0=host:port`, which the file writes as a line of [members] or [ingress].
Result<MemberAddress> numbered_address(std::string_view text) {
    const std::size_t equals = text.find('=');
    const auto id = config::parse_int32(text.substr(0, equals));
    if (equals == std::string_view::npos || !id || *id < 0) {
        return fail(ErrorCode::kGeneric, "members are numbered: 0 = \"host:port\"");
    }
    return member_address(*id, text.substr(equals + 1));
}

MemberAddress* find_member(MemberOptions& member, raft::MemberId id) {
    const auto found = std::find_if(member.members.begin(), member.members.end(),
        [id](const MemberAddress& address) { return address.id == id; });
    return found == member.members.end() ? nullptr : &*found;
}

/// Clients come where members do, at the port before.
void reset_ingress(MemberOptions& member) {
    for (MemberAddress& address : member.members) {
        const std::size_t colon = address.consensus.rfind(':') + 1;
        const std::int32_t port = config::parse_int32(address.consensus.substr(colon)).value_or(1);
        address.ingress = address.consensus.substr(0, colon) + std::to_string(port - 1);
    }
}

std::string show_addresses(const std::vector<MemberAddress>& members) {
    std::string out;
    for (const MemberAddress& address : members) {
        out += (out.empty() ? "" : " ") + std::to_string(address.id) + "=" + address.ingress;
    }
    return out;
}

void add_members(SettingTable& table, NodeOptions& o) {
    MemberOptions& m = o.member;
    table
        .add_custom(
            {"members"},
            [&m](std::string_view text) -> Status {
                FULMAR_TRY(address, numbered_address(text));
                if (m.find(address.id) != nullptr) {
                    return fail(ErrorCode::kGeneric, "each member may be listed only once");
                }
                m.members.push_back(std::move(address));
                return Done{};
            },
            [&m] { return show_addresses(m.members); },
            "N = \"host:port\" each: clients reach member N there, and members use the next three ports")
        .becomes_list([&m] { m.members.clear(); }, SettingRow::Kind::kMap)
        .defaults_to("needed");
    // After the members: clients reach this one elsewhere than they do.
    table
        .add_custom(
            {"ingress"},
            [&m](std::string_view text) -> Status {
                FULMAR_TRY(address, numbered_address(text));
                MemberAddress* member = find_member(m, address.id);
                if (member == nullptr) {
                    return fail(ErrorCode::kGeneric, "is not in [members]");
                }
                member->ingress = std::move(address.ingress);
                return Done{};
            },
            [&m] { return show_addresses(m.members); },
            "N = \"host:port\" each: where clients reach member N instead; a sequencer's feed is four ports after it")
        .becomes_list([&m] { reset_ingress(m); }, SettingRow::Kind::kMap)
        .defaults_to("as members do");
}

void add_identity(SettingTable& table, NodeOptions& o) {
    MemberOptions& m = o.member;
    table.add({"id"}, m.id, Count{}, "This member's id").defaults_to("needed");
    table
        .add({"dir"}, o.dir, UserPath{},
            "Directory of this member's log and votes. Never share it or restore it from a copy: start "
            "with an empty one and run `fulmar cluster replace`")
        .defaults_to("needed");
    table
        .add({"cluster-name"}, m.cluster_name, ShortName{},
            "The name under which pages and `fulmar status` show the cluster")
        .defaults_to("NAME if the --config file is fulmar-node-NAME.toml");
    table.add({"cluster-id"}, m.cluster_id, Count{}, "Distinguishes clusters that share a network");
    table.add_list({"services"}, o.services,
        "echo, kv, or /path/service.so?settings; in this order. Or only aeron: a ClusteredService in Aeron's Java container");
    table.add({"durability"}, m.durability, Words<Durability>{kDurabilityWords},
        "When a command is acknowledged: a quorum's disks have it (quorum), every disk (all), a quorum's memory "
        "(memory)");
    table
        .add_custom(
            {"listen"},
            [&m](std::string_view text) -> Status {
                FULMAR_TRY(address, member_address(raft::kNobody, text));
                m.further_own.push_back(std::move(address));
                return Done{};
            },
            [&m] {
                std::string out;
                for (const MemberAddress& address : m.further_own) {
                    out += (out.empty() ? "" : " ") + address.ingress;
                }
                return out;
            },
            "host:port of further addresses to listen on: one for each peer on point-to-point devices")
        .becomes_list([&m] { m.further_own.clear(); });
    table
        .add({"key-file"}, o.key_file, drivers::ProtectingPath{"this member has no key"},
            "The key by which members authenticate each other: 64 hexadecimal digits. A second key in the file is accepted too. Members that require sealed links need none")
        .defaults_to("none");
    table
        .add({"credentials-file"}, o.credentials_file, drivers::ProtectingPath{"no client needs a login"},
            "Clients that may connect, one per line. On a sequencer, a name belongs to the first client "
            "that writes under it")
        .defaults_to("everybody may, on loopback");
    table.add({"allow-anonymous"}, o.allows_anonymous, config::Switch{},
        "Start on an address that other machines reach, although this member has neither a secure-dir nor both logins and a key. Logins that it has still hold");
    table.add({"authenticator"}, o.container.relays_logins, Words<bool>{kAuthenticatorWords},
        "Who decides which clients get a session: the credentials-file (file), or for the service aeron a Java Authenticator (ipc). Must be the same on all members");
    table
        .add_list({"admins"}, m.admins,
            "Clients of the credentials-file that may ask for snapshots, as AeronCluster's snapshot "
            "request does, retire backups, and control a sequencer's gateways and applications")
        .defaults_to("none");
    table.add({"remote-commands"}, m.remote_commands, config::Switch{},
        "Let the admins run the `fulmar cluster` commands that change the cluster from other machines");
}

void add_behaviour(SettingTable& table, NodeOptions& o) {
    MemberOptions& m = o.member;
    table
        .add({"zone"}, m.zone, ShortName{},
            "The data centre in which this member runs. The leader reports each zone's lag, and whether it could take over")
        .defaults_to("none");
    table.add({"election-timeout"}, m.election_timeout, kInterval,
        "A leader that is silent for this long is replaced");
    table.add({"heartbeat-interval"}, m.heartbeat_interval, kInterval,
        "How often an idle leader sends a heartbeat");
    table.add({"session-timeout"}, m.session_timeout, kInterval,
        "The session of a client that is silent for this long is closed");
    table
        .add({"time-unit"}, m.time_unit, Words<TimeUnit>{kTimeUnitWords},
            "The unit of the timestamps that Aeron's clients and services get: ns, us or ms")
        .defaults_to("ns, and ms for the service aeron");
    table.add({"ingress-stream"}, m.ingress_stream_id, Count{},
        "The ingressStreamId of Aeron's clients. The member also listens on 101, which Fulmar's tools use");
    table.add({"max-sessions"}, m.sessions_max, Count{1}, "Maximum number of client sessions");
    table.add({"log-term-length"}, m.log_term_length, kBuffer,
        "Length of the log's term buffers; must be the same on all members and can never change");
    table.add({"log-mtu"}, m.log_mtu, Bytes{1024, config::kMtuMax, Shape::kMultipleOf32},
        "Longest packet of the log; must be the same on all members and can never change");
    table.add({"segment-length"}, m.segment_length, kBuffer, "Length of the log's segment files");
    table.add({"snapshot-interval"}, m.snapshot_interval, LogAmount(),
        "Take a snapshot after this much log, and remove the log before the older of the last two; 0: only "
        "on an operator's command");
    table
        .add({"cpu"}, o.cpu, Text{},
            "Pins the thread that polls to this processor, and keeps the member's other threads off its core. "
            "auto: an isolated one near the card")
        .defaults_to("not pinned");
    table
        .add({"idle"}, o.idle, config::idle_strategy_words(),
            "What the member does when idle: wake (sleep until there is work), backoff, yield, spin on a core of its own, or sleep for 1 ms")
        .defaults_to("wake, and spin with a cpu");
    table.add({"storage-fault"}, o.storage_fault, Text{}, "Inject disk faults, for tests")
        .defaults_to("none");
}

void add_history(SettingTable& table, NodeOptions& o) {
    MemberOptions& m = o.member;
    table.add({"may-found"}, m.may_found, config::Switch{},
        "Whether this member founds a new cluster without `fulmar cluster found` when its directory is empty, as an unmounted disk's is too");
    table.add({"level"}, m.first_level, FirstLevel{},
        "The level at which a new cluster starts; 6 lets its members go back to 0.5.0. "
        "`fulmar cluster upgrade` raises the level of an existing cluster");
    table.add({"serve-backups"}, m.serves_backups, config::Switch{},
        "Let `fulmar backup run` read the log and the snapshots of a plain cluster; a sequencer always does");
    table
        .add_list({"backup-clients"}, m.backup_clients,
            "Clients of the credentials-file that may run a backup, besides the admins")
        .defaults_to("none where there are admins, else all");
    table.add({"backup-log-max"}, m.backup_log_max, LogAmount(),
        "How much log a plain cluster keeps for a backup that is behind");
}

Status add_login(sequencer::ApplicationLogins& logins, std::string_view text) {
    const std::size_t equals = std::min(text.find('='), text.size());
    const std::string_view application = config::trimmed(text.substr(0, equals));
    const std::string_view login = config::trimmed(text.substr(std::min(equals + 1, text.size())));
    if (application.empty() || login.empty()) {
        return fail(ErrorCode::kGeneric, "must be APPLICATION=LOGIN");
    }
    if (!logins.emplace(application, login).second) {
        return fail(ErrorCode::kGeneric, "each application may have only one login");
    }
    return Done{};
}

std::string show_logins(const sequencer::ApplicationLogins& logins) {
    std::string out;
    for (const auto& [application, login] : logins) {
        out.append(out.empty() ? "" : " ").append(application).append("=").append(login);
    }
    return out;
}

void add_sequencer(SettingTable& table, NodeOptions& o) {
    table.add({"sequencer.enabled"}, o.is_sequencer, config::Switch{},
        "Run as a sequencer: gateways and applications write one order of messages, and read it four "
        "ports after each member's port; must be the same on all members, and must stay on once it is used");
    table
        .add_list({"sequencer.applications"}, o.sequencer.applications,
            "The applications that may write. Another one is refused, unless it writes already and is not "
            "halted. Must be the same on all members")
        .defaults_to("all may");
    sequencer::ApplicationLogins& logins = o.sequencer.logins;
    table
        .add_custom(
            {"sequencer.logins"}, [&logins](std::string_view text) { return add_login(logins, text); },
            [&logins] { return show_logins(logins); },
            "APPLICATION = \"LOGIN\" each: only that client of the credentials-file may run the application, also "
            "after a halt. Must be the same on all members")
        .becomes_list([&logins] { logins.clear(); }, SettingRow::Kind::kMap)
        .defaults_to("the login that opens it first");
    table.add({"sequencer.log-max"}, o.sequencer.log_max, LogAmount(),
        "The most log that is kept for applications, backups and the retention; gateways wait when a writing "
        "application has no snapshot within so much");
    table.add({"sequencer.retention"}, o.sequencer.retention, config::Maybe<Age>{{}, "auto"},
        "How long the log is kept beyond what applications and backups need, where there is room; an alarm "
        "says when less is kept. auto: 24h, without that alarm");
    table.add({"sequencer.lead-max"}, o.sequencer.lead_max, Count{},
        "Gateways wait while an application that writes is this many messages behind; 0: they never wait");
    table.add({"sequencer.queue-time"}, o.sequencer.queue_time, Time{Duration{}, seconds(3600)},
        "How much work may wait for an application; further messages wait in their gateways, which refuse "
        "requests that would be answered too late; 0: only `lead-max` limits the queue");
    table.add({"sequencer.recovery-time"}, o.sequencer.recovery_time,
        config::Maybe<Time>{{Duration{}, seconds(86'400)}, "unset"},
        "A replica takes a snapshot for its own folder when a restart would repeat so much work, unless it is "
        "the only writer; the status warns at six times as much. 0: neither happens. unset: no such snapshots, and a warning at a minute");
    table.add({"sequencer.away-max"}, o.sequencer.away_max, kInterval,
        "How long gateways wait for a writing application that has no replica left; after that their "
        "messages are refused until a replica returns or the application is halted");
    table.add({"sequencer.on-divergence"}, o.sequencer.on_divergence, Words<OnDivergence>{kDivergenceWords},
        "What an application does when exactly half of its replicas differ from the order: wait for "
        "an operator (hold), or go on with answers that may be wrong (continue). It always waits when more differ. Must be the same on "
        "all members");
}

void add_container(SettingTable& table, NodeOptions& o) {
    table.add({"container.app-version"}, o.container.app_version, AppVersion{},
        "The appVersion of the terms that this member leads, for the service aeron. Its first number must be the same on all members");
    table.add({"container.archive-stream"}, o.container.archive_stream_id, Count{},
        "The IPC stream on which the Java container asks for its archive, whose part the member plays");
    table.add({"container.empty-snapshots"}, o.container.empty_snapshots, EmptySnapshots{},
        "The service aeron has no state, so a snapshot to which it writes nothing may replace the log");
    table.add({"container.slowest-client"}, o.container.slowest_client,
        config::Maybe<config::Bytes>{{.min = 10'000}, "auto"},
        "The service aeron waits for a client that reads at least so many bytes a second. A slower one loses its session. "
        "With auto, that is 8 MiB/s, or 1 MB/s while no other client has a session");
}

void add_driver(SettingTable& table, NodeOptions& o) {
    table
        .add_list({"port"}, o.driver.ports,
            "A port of the embedded media driver, as for fulmard; several as a list")
        .defaults_to("udp");
    table
        .add({"driver-dir"}, o.driver.dir, UserPath{},
            "Where clients on this machine find the embedded driver")
        .defaults_to("/dev/shm/fulmar-<pid>");
    table.add_list({"driver-settings"}, o.driver.settings, "NAME=VALUE each, as fulmard takes them");
    table
        .add({"secure-dir"}, o.secure_dir, drivers::ProtectingPath{"it seals no link"},
            "Folder with key.pem, certificate.pem, authority.pem and roles. With it, all links are authenticated and encrypted")
        .defaults_to("FULMAR_SECURE_DIR");
    table
        .add({"secure"}, o.secure, config::Text{},
            "With secure-dir: require refuses plain packets. A running cluster gets there by accept, and then send")
        .defaults_to("require");
}

}  // namespace

SettingTable setting_table(NodeOptions& options) {
    SettingTable table;
    for (const auto add :
        {add_identity, add_members, add_behaviour, add_history, add_sequencer, add_container, add_driver}) {
        add(table, options);
    }
    return table;
}

config::SettingScope setting_scope() {
    return {.env_prefix = "FULMAR_NODE_",
        .property_prefix = "aeron.cluster.",
        .environment_is_weakest = true,
        .environment_is_strict = false,
        .removed = kRemoved};
}

}  // namespace fulmar::noded
