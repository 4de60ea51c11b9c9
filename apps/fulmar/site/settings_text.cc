// Reads settings from a file's text, and changes them there.
#include <algorithm>
#include <array>
#include <cctype>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <iterator>
#include <sstream>

#include "apps/fulmar/site/settings.h"
#include "config/text.h"
#include "config/toml_keys.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::site {
namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

std::string_view parent_of(std::string_view name) {
    const std::size_t dot = name.rfind('.');
    return name.substr(0, dot == std::string_view::npos ? 0 : dot);
}

std::string_view last_part_of(std::string_view name) {
    return name.substr(name.rfind('.') + 1);
}

/// These keep their brackets with one value or none.
bool is_list(std::string_view name) {
    constexpr std::array<std::string_view, 14> kLists{"admins", "applications", "backup-clients",
        "driver-settings", "former-machines", "listen", "machines", "operators", "options", "readers",
        "replaces", "services", "waiting", "without"};
    return std::ranges::count(kLists, last_part_of(name)) > 0 && !parent_of(name).ends_with("logins");
}

std::string key_text(std::string_view name) {
    const auto is_bare = [](unsigned char each) {
        return std::isalnum(each) != 0 || each == '-' || each == '_' || each == '.';
    };
    return std::ranges::all_of(name, is_bare) ? std::string(name) : drivers::toml_string(name);
}

std::string value_text(std::string_view name, const Words& values) {
    if (values.size() == 1 && !is_list(name)) {
        const std::string& value = values.front();
        const auto number = config::parse_int64(value);
        const bool is_bare =
            value == "true" || value == "false" || (number && std::to_string(*number) == value);
        return is_bare ? value : drivers::toml_string(value);
    }
    Words quoted;
    std::ranges::transform(values, std::back_inserter(quoted), drivers::toml_string);
    return fmt::format("[{}]", fmt::join(quoted, ", "));
}

Result<Settings> read_toml(const std::string& text, const std::string& file) {
    FULMAR_TRY(keys, config::read_toml_keys(text, file));
    Settings settings;
    for (const config::TomlKey& key : keys) {
        Words& values = settings.at(key.name);
        values.insert(values.end(), key.kind == config::TomlKey::Kind::kValue ? 1 : 0, key.value);
    }
    return settings;
}

/// A TOML text as its statements. What a statement means is left to the TOML library.
class TomlText {
  public:
    explicit TomlText(const std::string& text) {
        std::string pending;
        std::string table;
        for (const std::string& line : lines_of(text)) {
            pending += line + "\n";
            if (const auto own = read_toml(pending, "")) {
                table = statements_.emplace_back(statement_of(std::exchange(pending, ""), *own, table)).table;
            }
        }
    }

    void change(const Settings& had, const Settings& wanted) {
        std::erase_if(
            statements_, [&](const Statement& each) { return !each.name.empty() && !wanted.has(each.name); });
        for (Statement& each : statements_) {
            if (each.kind == Kind::kInlineTable &&
                !had.below(each.name).differences(wanted.below(each.name)).empty()) {
                rewrite(each, inline_table(wanted.below(each.name)));
            } else if (each.kind == Kind::kValue && had.list(each.name) != wanted.list(each.name)) {
                rewrite(each, value_text(each.name, wanted.list(each.name)));
            }
        }
        for (const auto& [name, values] : wanted) {
            if (const Settings below = wanted.below(name); is_stated(name) || below.begin() != below.end()) {
                continue;
            }
            if (!values.empty() || is_list(name)) {
                const std::string table(parent_of(name));
                const std::string line =
                    fmt::format("{} = {}\n", key_text(last_part_of(name)), value_text(name, values));
                statements_.insert(end_of(table), {Kind::kValue, line, table, name});
            } else {
                (void)end_of(name);
            }
        }
    }

    [[nodiscard]] std::string text() const {
        std::string all;
        for (const Statement& each : statements_) {
            all += each.text == "\n" && all.ends_with("\n\n") ? "" : each.text;
        }
        return all;
    }

  private:
    enum class Kind : std::uint8_t { kComment, kHeader, kValue, kInlineTable };

    struct Statement {
        Kind kind = Kind::kComment;
        std::string text;
        std::string table;
        std::string name{};
    };
    using Place = std::vector<Statement>::iterator;

    static Statement statement_of(const std::string& text, const Settings& own, const std::string& table) {
        if (own.begin() == own.end()) {
            return {Kind::kComment, text, table};
        }
        if (text[text.find_first_not_of(" \t")] == '[') {
            return {Kind::kHeader, text, own.begin()->first, own.begin()->first};
        }
        const std::size_t equals = text.find('=');
        const auto key = read_toml(text.substr(0, equals) + "= 0", "");
        const bool is_table = text[text.find_first_not_of(" \t", equals + 1)] == '{';
        return {is_table ? Kind::kInlineTable : Kind::kValue, text, table,
            (table.empty() ? "" : table + ".") + (key ? key->begin()->first : own.begin()->first)};
    }

    static std::string inline_table(const Settings& entries) {
        Words pairs;
        for (const auto& [name, values] : entries) {
            pairs.push_back(fmt::format("{} = {}", key_text(name), value_text("logins." + name, values)));
        }
        return fmt::format("{{{}}}", fmt::join(pairs, ", "));
    }

    /// The comment at its end stays. It begins at the first # before which the statement is whole.
    static void rewrite(Statement& statement, const std::string& value) {
        std::string& text = statement.text;
        std::size_t comment = text.find('#');
        while (comment != std::string::npos && !read_toml(text.substr(0, comment), "")) {
            comment = text.find('#', comment + 1);
        }
        text = fmt::format("{}= {}{}", text.substr(0, text.find('=')), value,
            comment == std::string::npos ? "\n" : "  " + text.substr(comment));
    }

    [[nodiscard]] bool is_stated(const std::string& name) const {
        return std::ranges::any_of(statements_, [&](const Statement& each) {
            return each.kind == Kind::kInlineTable ? is_within(name, each.name) : each.name == name;
        });
    }

    /// Returns the place after the last statement that `is_wanted` accepts, or the beginning.
    Place after_last(const auto& is_wanted) {
        return std::find_if(statements_.rbegin(), statements_.rend(), is_wanted).base();
    }

    /// Returns where a new key of the table goes. A new table goes after its nearest relatives.
    Place end_of(const std::string& table) {
        const auto own =
            after_last([&](const Statement& each) { return each.table == table && !each.name.empty(); });
        if (own != statements_.begin()) {
            return own;
        }
        if (table.empty()) {
            return std::ranges::find_if(
                statements_, [](const Statement& each) { return !each.text.starts_with('#'); });
        }
        auto place = statements_.begin();
        for (auto above = parent_of(table); place == statements_.begin() && !above.empty();
             above = parent_of(above)) {
            place = after_last(
                [&](const Statement& each) { return !each.name.empty() && is_within(each.table, above); });
        }
        return 2 + statements_.insert(place == statements_.begin() ? statements_.end() : place,
                       {{Kind::kComment, "\n", table},
                           {Kind::kHeader, "[" + key_text(table) + "]\n", table, table}});
    }

    std::vector<Statement> statements_;
};

std::string toml_with(const std::string& text, const Settings& had, const Settings& wanted) {
    TomlText edited(text);
    edited.change(had, wanted);
    if (const auto has = read_toml(edited.text(), ""); has && has->differences(wanted).empty()) {
        return edited.text();
    }
    // Dotted keys can leave no room for a table's header. Then only the first comments stay.
    std::string head;
    for (const std::string& line : lines_of(text)) {
        if (!line.starts_with('#')) {
            break;
        }
        head += line + "\n";
    }
    TomlText fresh(head);
    fresh.change({}, wanted);
    return fresh.text();
}

/// Returns an empty text for a comment.
std::string variable_in(const std::string& line) {
    const std::string name(config::trimmed(std::string_view(line).substr(0, line.find('='))));
    return line.find('=') == std::string::npos || name.starts_with('#') || name.starts_with(';') ? "" : name;
}

std::string variables_with(const std::string& text, const Settings& had, const Settings& wanted) {
    std::string edited;
    for (const std::string& line : lines_of(text)) {
        const std::string name = variable_in(line);
        if (name.empty() || had.list(name) == wanted.list(name)) {
            edited += line + "\n";
        } else if (wanted.has(name)) {
            edited += fmt::format("{}={}\n", name, wanted.text(name));
        }
    }
    for (const auto& [name, values] : wanted) {
        edited += had.has(name) ? "" : fmt::format("{}={}\n", name, wanted.text(name));
    }
    return edited;
}

std::string without_marks(std::string text) {
    text.erase(0, text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
    std::erase(text, '\r');
    return text;
}

}  // namespace

Result<Settings> read_settings(Format format, const std::string& text, const std::string& file) {
    if (format == Format::kToml) {
        return read_toml(text, file);
    }
    if (text.find('\0') != std::string::npos) {
        return fail(ErrorCode::kGeneric, file + " is no plain text: save it as UTF-8");
    }
    Settings settings;
    for (const std::string& line : lines_of(without_marks(text))) {
        if (format == Format::kMachines) {
            std::istringstream words(line.substr(0, line.find('#')));
            Words& machines = settings.at("machines");
            machines.insert(machines.end(), std::istream_iterator<std::string>(words), {});
        } else if (const std::string name = variable_in(line); !name.empty()) {
            settings.set(
                name, std::string(config::trimmed(std::string_view(line).substr(line.find('=') + 1))));
        }
    }
    return settings;
}

std::string with_settings(Format format, const std::string& text, const Settings& wanted) {
    const auto read = read_settings(format, text, "");
    const Settings had = read ? *read : Settings();
    const auto lacks_a_name = [](const Settings& one, const Settings& other) {
        return std::ranges::any_of(other, [&](const auto& entry) { return !one.has(entry.first); });
    };
    if (had.differences(wanted).empty() && !lacks_a_name(had, wanted) && !lacks_a_name(wanted, had)) {
        return text;
    }
    if (format == Format::kMachines) {
        const Words& machines = wanted.list("machines");
        return machines.empty() ? "" : fmt::format("{}\n", fmt::join(machines, "\n"));
    }
    return format == Format::kToml ? toml_with(without_marks(text), had, wanted)
                                   : variables_with(without_marks(text), had, wanted);
}

}  // namespace fulmar::site
