#include "config/settings_loader.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/text_encoding.h"
#include "config/property_lines.h"
#include "config/text.h"
#include "config/variables.h"

namespace fulmar::config {
namespace {

constexpr std::size_t kUnusedMax = 256;
constexpr std::size_t kNameShownMax = 128;

/// Programs of the family that have names of their own below `aeron.` and `FULMAR_`. A driver that meets them
/// has nothing to tell.
constexpr std::array<std::string_view, 3> kOtherPrograms{"archive", "cluster", "sequencer"};
/// Clients read FULMAR_CLUSTER, and the build of a Java project reads FULMAR_JAR.
constexpr std::array<std::string_view, 5> kOtherPrefixes{
    "FULMAR_ARCHIVE_", "FULMAR_CLUSTER", "FULMAR_CORE_WITH_KEYS", "FULMAR_JAR", "FULMAR_NODE_"};

Unexpected<Error> refuse(std::string message) {
    return fail(ErrorCode::kGeneric, std::move(message));
}

std::string shortened(std::string_view name) {
    return std::string(name.substr(0, kNameShownMax));
}

/// `aeron.mtu.length` and `AERON_MTU_LENGTH` are one name.
std::string as_property(std::string_view name) {
    std::string property = to_lower(name);
    std::replace(property.begin(), property.end(), '_', '.');
    return property;
}

bool is_aeron_name(std::string_view name) {
    return as_property(name.substr(0, 6)) == "aeron.";
}

bool belongs_to_other_program(std::string_view property) {
    return std::any_of(kOtherPrograms.begin(), kOtherPrograms.end(), [property](std::string_view program) {
        return property.substr(std::string_view("aeron.").size()).starts_with(std::string(program) + ".");
    });
}

/// `key='value'`, and `members.0='value'` of a map.
std::string shown(const SettingRow& row, std::string_view value) {
    const std::size_t equals = row.kind == SettingRow::Kind::kMap ? value.find('=') : std::string_view::npos;
    if (equals == std::string_view::npos) {
        return std::string(row.names.name) + "=" + quoted(value);
    }
    return std::string(row.names.name) + "." + shortened(value.substr(0, equals)) + "=" +
           quoted(value.substr(equals + 1));
}

/// Takes `file NAME:LINE` of two values.
bool are_in_one_file(const SettingOrigin& one, const SettingOrigin& other) {
    return one.layer == SettingLayer::kFile && other.layer == SettingLayer::kFile &&
           one.where.substr(0, one.where.rfind(':')) == other.where.substr(0, other.where.rfind(':'));
}

std::string nearest_of(std::string_view name, const std::vector<std::string>& known) {
    return suggestion(name, std::vector<std::string_view>(known.begin(), known.end()));
}

/// Returns a hint if the name is in a table such as [topic.x], where a setting has the tables [topics.x].
std::string plural_hint(const SettingTable& table, std::string_view name) {
    const std::size_t dot = name.find('.');
    for (const SettingRow& row : table.rows()) {
        const std::array right{row.names.name};
        if (row.has_tables && dot != std::string_view::npos && name.substr(0, dot) != right[0] &&
            !suggestion(name.substr(0, dot), right).empty()) {
            const std::string_view own = name.substr(dot, name.find('.', dot + 1) - dot);
            return ": name its table [" + std::string(right[0]) + shortened(own) + "]";
        }
    }
    return "";
}

/// Returns where a file must have this key, if a setting has the same name in another table or in none.
std::string right_table(const SettingTable& table, std::string_view name) {
    const auto leaf = [](std::string_view key) { return key.substr(key.rfind('.') + 1); };
    for (const SettingRow& row : table.rows()) {
        const std::string_view right = row.names.name;
        if (right == name || leaf(right) != leaf(name)) {
            continue;
        }
        const std::size_t dot = right.rfind('.');
        return quoted(leaf(name)) + (dot == std::string_view::npos
                                            ? " belongs at the top of the file, before the first [table]"
                                            : " belongs under [" + std::string(right.substr(0, dot)) + "]");
    }
    return "";
}

}  // namespace

std::string variable_name(std::string_view prefix, std::string_view name) {
    std::string variable = std::string(prefix) + to_upper(name);
    std::replace_if(
        variable.begin(), variable.end(), [](char c) { return c == '-' || c == '.'; }, '_');
    return variable;
}

SettingsLoader::SettingsLoader(SettingTable& table, SettingScope scope) : table_(table), scope_(scope) {}

void SettingsLoader::give(
    const SettingRow& row, std::string_view value, SettingLayer layer, std::string where, bool is_aerons) {
    const bool is_variable = layer == SettingLayer::kEnvironment;
    const bool is_weakest = is_variable && scope_.environment_is_weakest;
    // Clients look for a directory under our own variable first, too.
    const int preference = is_variable && !is_aerons ? 1 : 0;
    const int strength = (is_weakest ? 0 : 2 * static_cast<int>(layer)) + preference;
    given_.push_back({&row, std::string(value), {layer, std::move(where)}, strength, is_aerons});
}

Status SettingsLoader::apply_name(
    std::string_view name, std::string_view value, SettingLayer layer, const std::string& where) {
    if (const SettingRow* row = table_.find(name)) {
        give(*row, value, layer, where, false);
        return Done{};
    }
    if (is_aeron_name(name)) {
        // Aeron's own names have dots between their words.
        if (layer == SettingLayer::kFile && std::ranges::count(name, '.') == 1 &&
            name.find('-') != std::string_view::npos) {
            if (const std::string right = right_table(table_, name); !right.empty()) {
                warnings_.push_back(where + ": [aeron] is for Aeron's properties: " + right);
            }
        }
        if (const SettingRow* row = table_.find_property(name)) {
            give(*row, value, layer, where, true);
        } else if (!as_property(name).starts_with(scope_.property_prefix)) {
            others_.push_back(std::string(name) + "=" + std::string(value));
        } else {
            return note_unused(name, value, where);
        }
        return Done{};
    }
    if (const auto gone = std::ranges::find(scope_.removed, name, &RemovedSetting::name);
        gone != scope_.removed.end()) {
        return refuse(where + ": " + quoted(name) + " is no longer a setting: remove it; see \"" +
                      std::string(gone->step) + "\" in CHANGELOG.md");
    }
    // A map inside a table has names for keys, and any of them may be that of a setting too.
    const std::size_t first_dot = name.find('.');
    const std::size_t second_dot = name.find('.', first_dot + 1);
    const bool is_inside =
        second_dot != std::string_view::npos && table_.find(name.substr(0, second_dot)) != nullptr;
    const std::size_t dot = is_inside ? second_dot : first_dot;
    const SettingRow* map = dot == std::string_view::npos ? nullptr : table_.find(name.substr(0, dot));
    if (const std::string right = layer == SettingLayer::kFile && !is_inside ? plural_hint(table_, name) : "";
        !right.empty()) {
        return refuse(where + ": " + quoted(name) + " is not a setting" + right);
    }
    // This comes before the maps, because a line that is appended to a file often lands in one.
    if (const std::string right = layer == SettingLayer::kFile && !is_inside ? right_table(table_, name) : "";
        !right.empty()) {
        return refuse(where + ": " + quoted(name) + " is not a setting: " + right);
    }
    if (map != nullptr && map->kind == SettingRow::Kind::kMap) {
        give(*map, std::string(name.substr(dot + 1)) + "=" + std::string(value), layer, where, false);
        return Done{};
    }
    return refuse(where + ": " + quoted(name) + " is not a setting" + nearest_of(name, own_names(false)));
}

std::vector<std::string> SettingsLoader::own_names(bool as_variables) const {
    std::vector<std::string> names;
    for (const SettingRow& row : table_.rows()) {
        for (const std::string_view name : {row.names.name, row.names.alias}) {
            if (!name.empty()) {
                names.push_back(as_variables ? variable_name(scope_.env_prefix, name) : std::string(name));
            }
        }
    }
    return names;
}

Status SettingsLoader::note_unused(std::string_view name, std::string_view value, const std::string& source) {
    const std::string property = as_property(name);
    if (scope_.check_unused != nullptr) {
        if (const Status harmless = scope_.check_unused(property, value); !harmless) {
            return refuse(source + ": " + harmless.error().message);
        }
    }
    if (unused_.size() >= kUnusedMax ||
        (is_aeron_name(name) && scope_.property_prefix == "aeron." && belongs_to_other_program(property))) {
        return Done{};
    }
    const std::string entry = shortened(name) + " (" + source + ")";
    if (std::find(unused_.begin(), unused_.end(), entry) == unused_.end()) {
        unused_.push_back(entry);
    }
    return Done{};
}

Status SettingsLoader::apply_keys(decltype(read_toml_keys)& read_keys, std::string_view text,
    std::string_view file, std::string_view section) {
    const auto decoded = base::marked_to_utf8(text);
    if (!decoded) {
        return refuse("file " + std::string(file) + " " + decoded.error().message);
    }
    warn_if_empty(*decoded, file);
    FULMAR_TRY(keys, read_keys(*decoded, file, section));
    for (const TomlKey& key : keys) {
        const std::string where = "file " + std::string(file) + ":" + std::to_string(key.line);
        if (key.kind == TomlKey::Kind::kValue) {
            FULMAR_TRY_VOID(apply_name(key.name, key.value, SettingLayer::kFile, where));
        } else {
            note_empty(key, where);
        }
    }
    return Done{};
}

void SettingsLoader::warn_if_empty(std::string_view text, std::string_view file) {
    if (trimmed(text).empty()) {
        warnings_.push_back("file " + std::string(file) + " is empty; check that it is the right one");
    }
}

void SettingsLoader::note_empty(const TomlKey& key, const std::string& where) {
    const SettingRow* row = table_.find(key.name);
    const bool is_table = std::any_of(table_.rows().begin(), table_.rows().end(),
        [&key](const SettingRow& each) { return each.names.name.starts_with(key.name + "."); });
    const std::size_t dot = key.name.find('.');
    const SettingRow* map = dot != std::string::npos ? table_.find(key.name.substr(0, dot)) : nullptr;
    if (map != nullptr && map->has_tables && key.kind == TomlKey::Kind::kEmptyTable) {
        give(*map, key.name.substr(dot + 1), SettingLayer::kFile, where, false);
    } else if (is_table) {
        empty_tables_.emplace(key.name, where);
    } else if (row == nullptr && !is_aeron_name(key.name + ".")) {
        const std::string right = plural_hint(table_, key.name);
        warnings_.push_back(where + ": " + quoted(key.name) + " is not a setting" +
                            (right.empty() ? nearest_of(key.name, own_names(false)) : right));
    } else if (row != nullptr && key.kind == TomlKey::Kind::kEmptyList && !row->show().empty()) {
        unused_.push_back(
            key.name + "=[] (" + where + "): an empty list leaves the default, " + quoted(row->show()));
    }
}

Status SettingsLoader::apply_properties(std::string_view text, std::string_view file) {
    const auto decoded = base::marked_to_utf8(text);
    if (!decoded) {
        return refuse("file " + std::string(file) + " " + decoded.error().message);
    }
    warn_if_empty(*decoded, file);
    PropertyLines lines(*decoded);
    while (true) {
        const auto found = lines.next();
        const std::string where = "file " + std::string(file) + ":" + std::to_string(lines.line_number());
        if (!found) {
            return refuse(where + ": " + found.error().message);
        }
        if (!*found) {
            return Done{};
        }
        // A properties file is shared by everything that runs in its launcher; only Aeron's names are ours.
        if (is_aeron_name(lines.name())) {
            FULMAR_TRY_VOID(apply_name(lines.name(), lines.value(), SettingLayer::kFile, where));
            if (table_.find_property(lines.name()) != nullptr &&
                lines.value().find(" #") != std::string::npos) {
                warnings_.push_back(where + ": the # is part of the value " + quoted(lines.value()) +
                                    "; in a properties file, put a comment on a line of its own");
            }
        } else if (table_.find(lines.name()) != nullptr) {
            warnings_.push_back(where + ": " + quoted(lines.name()) +
                                " is ignored, because a properties file sets only aeron.* names; give a TOML "
                                "file with --config");
        }
    }
}

const SettingRow* SettingsLoader::find_own_variable(std::string_view name) const {
    std::string wanted(name);
    std::replace(wanted.begin(), wanted.end(), '.', '_');
    const auto& rows = table_.rows();
    const auto found = std::find_if(rows.begin(), rows.end(), [&](const SettingRow& row) {
        return variable_name(scope_.env_prefix, row.names.name) == wanted ||
               (!row.names.alias.empty() && variable_name(scope_.env_prefix, row.names.alias) == wanted);
    });
    return found == rows.end() ? nullptr : &*found;
}

bool SettingsLoader::give_map_variable(
    std::string_view name, std::string_view value, const std::string& where) {
    const std::size_t last = name.find_last_of("_.");
    const SettingRow* map =
        last == std::string_view::npos ? nullptr : find_own_variable(name.substr(0, last));
    if (map == nullptr || map->kind != SettingRow::Kind::kMap || !parse_int32(name.substr(last + 1))) {
        return false;
    }
    give(*map, std::string(name.substr(last + 1)) + "=" + std::string(value), SettingLayer::kEnvironment,
        where, false);
    return true;
}

Status SettingsLoader::apply_variable(std::string_view name, std::string_view value) {
    if (is_service_link(name, value)) {
        return Done{};
    }
    const std::string where = "env " + shortened(name);
    const bool is_aerons = name.starts_with("AERON_");
    if (const SettingRow* row = is_aerons ? table_.find_property(name) : find_own_variable(name)) {
        give(*row, value, SettingLayer::kEnvironment, where, is_aerons);
        return Done{};
    }
    if (is_aerons) {
        const bool is_ours = as_property(name).starts_with(scope_.property_prefix);
        return is_ours ? note_unused(name, value, "env") : Status(Done{});
    }
    const bool is_anothers = std::any_of(kOtherPrefixes.begin(), kOtherPrefixes.end(),
        [&](std::string_view prefix) { return prefix != scope_.env_prefix && name.starts_with(prefix); });
    if (is_anothers || !name.starts_with(scope_.env_prefix) || give_map_variable(name, value, where)) {
        return Done{};
    }
    if (!scope_.environment_is_strict) {
        return note_unused(name, value, "env");
    }
    return refuse(
        where + ": is not a setting" + nearest_of(name, own_names(true)) + " (unset it or correct it)");
}

Status SettingsLoader::apply_environment(const char* const* environment) {
    for (; environment != nullptr && *environment != nullptr; ++environment) {
        const std::string_view entry(*environment);
        const std::size_t equals = entry.find('=');
        if (equals != std::string_view::npos) {
            FULMAR_TRY_VOID(apply_variable(entry.substr(0, equals), entry.substr(equals + 1)));
        }
    }
    return Done{};
}

Status SettingsLoader::apply_define(std::string_view define) {
    if (define.starts_with("-D")) {
        define.remove_prefix(2);
    }
    const std::size_t equals = define.find('=');
    if (equals == std::string_view::npos || equals == 0) {
        return refuse("-D" + shortened(define) + ": write -Dname=value");
    }
    const std::string_view name = define.substr(0, equals);
    return apply_name(name, define.substr(equals + 1), SettingLayer::kDefine, "-D" + shortened(name));
}

Status SettingsLoader::apply_option(std::string_view name, std::string_view value) {
    return apply_name(name, value, SettingLayer::kCommandLine, "--" + shortened(name));
}

Status SettingsLoader::finish() {
    std::stable_sort(
        given_.begin(), given_.end(), [](const Given& a, const Given& b) { return a.strength < b.strength; });
    for (const SettingRow& row : table_.rows()) {
        const Given* before = nullptr;
        for (const Given& given : given_) {
            if (given.row == &row) {
                FULMAR_TRY_VOID(store(given, std::exchange(before, &given)));
            }
        }
    }
    return Done{};
}

/// `before` is the value that the same row got last, or null.
Status SettingsLoader::store(const Given& given, const Given* before) {
    const SettingRow& row = *given.row;
    if (row.takes_many() && (before == nullptr || before->strength != given.strength)) {
        row.clear();
    }
    const std::string place = given.origin.where + ": " + shown(row, given.value) + ": ";
    if (const std::string why = row.ambiguity && !given.is_aerons ? row.ambiguity(given.value) : "";
        !why.empty()) {
        return refuse(place + why + R"(; see "Settings need their units" in CHANGELOG.md)");
    }
    if (const Status status = row.set(given.value); !status) {
        if (!row.is_lenient || !given.is_aerons) {
            return refuse(place + status.error().message);
        }
        unused_.push_back(
            shown(row, given.value) + " (" + given.origin.where + "): " + status.error().message);
        return Done{};
    }
    if (const std::string why = row.doubt ? row.doubt(given.value) : ""; !why.empty()) {
        warnings_.push_back(place + why);
    }
    if (!row.takes_many() && before != nullptr && before->value != given.value &&
        are_in_one_file(before->origin, given.origin)) {
        warnings_.push_back(
            place + "this replaces " + quoted(before->value) + " of the same file; keep only one");
    }
    return Done{};
}

std::string SettingsLoader::origin_of_table(std::string_view name) const {
    if (const auto empty = empty_tables_.find(name); empty != empty_tables_.end()) {
        return empty->second;
    }
    const std::string prefix = std::string(name) + ".";
    const auto key = std::find_if(given_.begin(), given_.end(),
        [&prefix](const Given& given) { return given.row->names.name.starts_with(prefix); });
    return key == given_.end() ? "" : key->origin.where;
}

const SettingOrigin& SettingsLoader::origin(std::string_view name) const {
    static const SettingOrigin nowhere{};
    const Given* strongest = nullptr;
    for (const Given& given : given_) {
        if (given.row->names.name == name &&
            (strongest == nullptr || given.strength >= strongest->strength)) {
            strongest = &given;
        }
    }
    return strongest == nullptr ? nowhere : strongest->origin;
}

std::vector<std::string> SettingsLoader::print_config() const {
    std::vector<std::string> lines;
    for (const SettingRow& row : table_.rows()) {
        lines.push_back(
            std::string(row.names.name) + " = " + row.show() + "  (" + origin(row.names.name).where + ")");
    }
    return lines;
}

}  // namespace fulmar::config
