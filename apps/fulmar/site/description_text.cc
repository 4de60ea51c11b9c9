// The keys of site.toml.
#include <algorithm>
#include <fmt/format.h>

#include "apps/fulmar/site/description.h"
#include "config/text.h"
#include "drivers/client_runtime/sealing.h"

namespace fulmar::site {
namespace {

constexpr int kMemberIdMax = 1023;
constexpr int kPrefixMax = 32;

/// Each table has one function that names its keys. A Reader fills the fields by it, and a Writer the keys.
void top_keys(auto& keys, auto& site) {
    keys.key("name", site.name);
    keys.key("secure", site.round);
    keys.key("shared-user", site.has_shared_user);
    bool has_no_effect = false;  // The sites of 0.5.0 have this key.
    keys.key("quick-starts", has_no_effect);
    keys.key("operators", site.operators);
    keys.key("readers", site.readers);
    keys.key("former-machines", site.former_machines);
    keys.key("settings", site.settings);
}

void member_keys(auto& keys, auto& member) {
    keys.key("address", member.host);
    keys.key("ssh", member.ssh);
    keys.key("page", member.page);
    keys.key("port", member.port);
    keys.prefix("prefix", member.prefix);
    keys.key("router", member.router);
    keys.key("cpus", member.cpus);
    keys.key("zone", member.zone);
    keys.key("standby", member.is_standby);
    keys.key("learner", member.is_learner);
    keys.key("newcomer", member.is_newcomer);
    keys.key("removed", member.is_removed);
    keys.key("to-deny", member.to_deny);
    keys.key("settings", member.settings);
    keys.key("application", member.replicas);
}

void build_keys(auto& keys, auto& build) {
    keys.key("options", build.options);
}

void gateway_keys(auto& keys, auto& gateway) {
    keys.key("machines", gateway.machines);
    keys.key("tenant", gateway.is_tenant);
    keys.key("application", gateway.has_application);
    keys.key("settings", gateway.settings);
    keys.key("driver", gateway.driver);
}

void backup_keys(auto& keys, auto& site) {
    keys.key("machines", site.backup_machines);
    keys.key("settings", site.backup);
}

void restore_keys(auto& keys, auto& restore) {
    keys.key("history", restore.history);
    keys.key("replaces", restore.replaces);
    keys.key("placed", restore.is_placed);
    keys.key("waiting", restore.waiting);
}

std::string joined(const std::string& table, std::string_view name) {
    return table.empty() ? std::string(name) : fmt::format("{}.{}", table, name);
}

/// Returns a hint if the key looks like a member's `router` in another place, or under the name `gateway`.
std::string router_hint(const std::string& name) {
    const std::string leaf = name.substr(name.rfind('.') + 1);
    const std::string table = name.starts_with("member.") ? name.substr(0, name.find('.', 7)) : "member.ID";
    if (leaf != "router" && leaf != "gateway") {
        return "";
    }
    return fmt::format(": write the router of a member's port as `router` below [{}]{}", table,
        leaf == "gateway" ? ", and a gateway program as a table [gateway.NAME]" : "");
}

/// It leaves out what has its default.
class KeyWriter {
  public:
    KeyWriter& in(std::string table) {
        table_ = std::move(table);
        (void)keys_.at(table_);
        return *this;
    }
    void key(std::string_view name, const std::string& value) {
        key(name, Words(value.empty() ? 0 : 1, value));
    }
    void key(std::string_view name, bool value) { key(name, std::string(value ? "true" : "")); }
    void key(std::string_view name, layout::LinkMode mode) {
        key(name, std::string(layout::link_mode_name(mode)));
    }
    void key(std::string_view name, const Host& host) {
        key(name, host.port == Host::kUsualPort ? host.name : host.address());
    }
    void key(std::string_view name, const Words& values) {
        if (!values.empty() || name == "machines" || name == "options") {
            keys_.at(joined(table_, name)) = values;
        }
    }
    void key(std::string_view name, const Settings& entries) {
        for (const auto& [entry, values] : entries) {
            key(joined(std::string(name), entry), values);
        }
    }
    void prefix(std::string_view name, int value) {
        key(name, value == Member::kUsualPrefix ? std::string() : std::to_string(value));
    }
    [[nodiscard]] const Settings& keys() const { return keys_; }

  private:
    Settings keys_;
    std::string table_;
};

/// It keeps the first error.
class KeyReader {
  public:
    explicit KeyReader(const Settings& keys) : all_(keys), left_(keys) {}

    KeyReader& in(std::string table) {
        table_ = std::move(table);
        tables_.push_back(table_);
        return *this;
    }
    void key(std::string_view name, Words& values) {
        known_.push_back(joined(table_, name));
        values = all_.list(known_.back());
        if (!all_.below(known_.back()).differences({}).empty()) {
            refuse(name, "is no table: write it as KEY = VALUE");
        }
        left_.erase(known_.back());
    }
    void key(std::string_view name, std::string& value) {
        Words values;
        key(name, values);
        if (values.size() > 1) {
            refuse(name, "takes one value, not a list");
        }
        value = values.empty() ? "" : values.front();
    }
    void key(std::string_view name, bool& value) { parsed(name, value, config::parse_bool, "true or false"); }
    void key(std::string_view name, layout::LinkMode& mode) {
        const auto parse = [](const std::string& text) {
            return text == "off" ? layout::LinkMode::kOff : drivers::find_link_mode(text);
        };
        parsed(name, mode, parse, "off, accept, send or require");
    }
    void key(std::string_view name, Host& host) {
        parsed(name, host, parse_host, "an IP address or a name, with :PORT if that is not 20000");
        if (host.name.empty()) {
            refuse(name, "is missing: give the address or the name at which the others reach the member");
        }
    }
    void key(std::string_view name, Settings& entries) {
        known_.push_back(joined(table_, name));
        entries = all_.below(known_.back());
        if (!all_.list(known_.back()).empty()) {
            refuse(name, fmt::format("is a table: write its keys below [{}]", known_.back()));
        }
        // A member would refuse these only at its next start.
        for (const char* slip : {"router", "gateway"}) {
            const std::string whole = joined(known_.back(), slip);
            if (name == "settings" && (table_.empty() || table_.starts_with("member.")) &&
                !all_.list(whole).empty()) {
                refuse(joined("settings", slip), "is no setting of a member" + router_hint(whole));
            }
        }
        left_.erase(known_.back());
    }
    void prefix(std::string_view name, int& value) {
        const auto parse = [](const std::string& text) {
            const auto bits = config::parse_int32(text);
            return bits > 0 && bits <= kPrefixMax ? bits : std::nullopt;
        };
        parsed(name, value, parse, "a number of bits from 1 to 32");
    }
    void refuse(std::string_view name, const std::string& why) {
        error_ = error_.empty() ? config::quoted(joined(table_, name)) + " " + why : error_;
    }

    /// Returns the names of the tables in a table, in the order of the file.
    [[nodiscard]] Words tables_in(const std::string& table) {
        tables_.push_back(table);
        known_.push_back(table);
        Words names;
        for (const auto& [name, values] : all_.below(table)) {
            const std::string first = name.substr(0, name.find('.'));
            if ((first != name || values.empty()) && !contains(names, first)) {
                names.push_back(first);
            }
        }
        return names;
    }

    [[nodiscard]] Status finish() {
        for (const auto& [name, values] : left_) {
            if (!values.empty() || !contains(tables_, name)) {
                const std::vector<std::string_view> known(known_.begin(), known_.end());
                const std::string router = router_hint(name);
                const std::string nearest = router.empty() ? config::suggestion(name, known) : router;
                return fail(ErrorCode::kGeneric,
                    config::quoted(name) + " is no key of a site" +
                        (nearest.empty() ? ": the members' own settings go below [settings]" : nearest));
            }
        }
        return error_.empty() ? Status(Done{}) : fail(ErrorCode::kGeneric, error_);
    }

  private:
    void parsed(std::string_view name, auto& value, const auto& parse, std::string_view form) {
        std::string text;
        key(name, text);
        if (const auto result = parse(text)) {
            value = *result;
        } else if (!text.empty()) {
            refuse(name, fmt::format("cannot be {}: write {}", config::quoted(text), form));
        }
    }

    const Settings& all_;
    Settings left_;
    std::string table_;
    Words tables_;
    Words known_;
    std::string error_;
};

}  // namespace

Result<Description> described_by(const Settings& keys) {
    Description site;
    KeyReader reader(keys);
    top_keys(reader, site);
    if (site.name.empty()) {
        reader.refuse("name", "is missing: write the cluster's name at the top, as in name = \"prod\"");
    }
    for (const std::string& id : reader.tables_in("member")) {
        Member& member = site.members.emplace_back(Member{config::parse_int32(id).value_or(-1), {}});
        if (member.id < 0 || member.id > kMemberIdMax || std::to_string(member.id) != id) {
            reader.in("member").refuse(id, "names no member: write an id from 0 to 1023, as in [member.0]");
        }
        member_keys(reader.in("member." + id), member);
    }
    for (Member& member : site.members) {
        member.is_newcomer = member.is_newcomer && member.is_learner;
    }
    std::ranges::sort(site.members, {}, &Member::id);
    for (const std::string& application : reader.tables_in("application")) {
        const std::string table = "application." + application;
        for (const std::string& label : reader.tables_in(table)) {
            const auto version = static_cast<std::uint32_t>(
                config::parse_int64(label.substr(label.empty() ? 0 : 1)).value_or(0));
            if (label != fmt::format("v{}", version)) {
                reader.in(table).refuse(
                    label, "names no build: write its version, as in [application.bank.v1]");
            }
            build_keys(
                reader.in(joined(table, label)), site.builds.emplace_back(Build{application, version}));
        }
    }
    for (const std::string& name : reader.tables_in("gateway")) {
        gateway_keys(reader.in("gateway." + name), site.gateways.emplace_back(Gateway{name}));
    }
    backup_keys(reader.in("backup"), site);
    if (keys.has("restore")) {
        restore_keys(reader.in("restore"), site.restore.emplace());
    }
    FULMAR_TRY_VOID(reader.finish());
    return site;
}

Settings keys_of(const Description& site) {
    KeyWriter writer;
    top_keys(writer, site);
    writer.in("settings");
    for (const Member& member : site.members) {
        member_keys(writer.in(fmt::format("member.{}", member.id)), member);
    }
    for (const Build& build : site.builds) {
        build_keys(writer.in("application." + build.name()), build);
    }
    for (const Gateway& gateway : site.gateways) {
        gateway_keys(writer.in("gateway." + gateway.name), gateway);
    }
    backup_keys(writer.in("backup"), site);
    if (site.restore) {
        restore_keys(writer.in("restore"), *site.restore);
    }
    return writer.keys();
}

}  // namespace fulmar::site
