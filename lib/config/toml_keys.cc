// Header only and without exceptions: a parse error is a value.
#define TOML_HEADER_ONLY 1
#define TOML_EXCEPTIONS 0
#define TOML_ENABLE_FORMATTERS 0
#define TOML_MAX_NESTED_VALUES 16

#include "config/toml_keys.h"

// A project that builds Fulmar as a part of itself may have no toml++, and then reads no such files.
#if !__has_include(<toml++/toml.h>)

fulmar::Result<std::vector<fulmar::config::TomlKey>> fulmar::config::read_toml_keys(
    std::string_view /*text*/, std::string_view file, std::string_view /*section*/) {
    return fail(ErrorCode::kNotSupported,
        "file " + std::string(file) +
            ": this program was built without toml++; install that, and build it again");
}

#else

#include <algorithm>
#include <toml++/toml.h>

#include "base/printable.h"
#include "config/input_limits.h"
#include "config/text.h"

namespace fulmar::config {
namespace {

constexpr int kKeyPartsMax = 16;
constexpr int kTomlItemsMax = 20'000;
/// A table's name is copied into each of its keys.
constexpr std::size_t kKeyLengthMax = 1024;

Unexpected<Error> refuse(std::string_view file, std::uint32_t line, std::string message) {
    return fail(ErrorCode::kGeneric,
        "file " + std::string(file) + ":" + std::to_string(line) + ": " + std::move(message));
}

/// Takes the place of a string's first quote, and returns that of its last one.
std::size_t end_of_string(std::string_view text, std::size_t at) {
    const char quote = text[at];
    const std::string closing(text.substr(at, 3) == std::string(3, quote) ? 3 : 1, quote);
    for (at += closing.size(); at < text.size() && !text.substr(at).starts_with(closing); ++at) {
        at += quote == '"' && text[at] == '\\' ? 1U : 0U;
    }
    // Up to two quotes of the content may come before the closing three.
    return closing.size() == 1 ? at : std::min(text.find_first_not_of(quote, at), text.size()) - 1;
}

/// toml++ recurses for each part of a key, and its time grows with the square of the number of tables.
Status check_shape(std::string_view text, std::string_view file) {
    int parts = 1;
    int items = 0;
    for (std::size_t at = 0; at < text.size(); ++at) {
        const char each = text[at];
        if (each == '"' || each == '\'') {
            at = end_of_string(text, at);
        } else if (each == '#') {
            at = std::min(text.find('\n', at), text.size()) - 1;
        } else if (each == '=' || each == ',' || each == '[' || each == '\n') {
            parts = 1;
            items += each == '\n' ? 0 : 1;
        } else if (each == '.' && ++parts > kKeyPartsMax) {
            const auto line = std::ranges::count(text.substr(0, at), '\n') + 1;
            return beyond_limit("file " + std::string(file) + ":" + std::to_string(line) +
                                ": a key has more than " + std::to_string(kKeyPartsMax) +
                                " parts: shorten it");
        }
    }
    if (items > kTomlItemsMax) {
        return beyond_limit("file " + std::string(file) + " has more than " + std::to_string(kTomlItemsMax) +
                            " keys, tables and items of lists: remove some");
    }
    return Done{};
}

Status flatten(
    const toml::node& node, const std::string& name, std::string_view file, std::vector<TomlKey>& out) {
    const auto line = node.source().begin.line;
    if (name.size() > kKeyLengthMax) {
        return beyond_limit("file " + std::string(file) + ":" + std::to_string(line) + ": the key " +
                            quoted(name) + " has more than " + std::to_string(kKeyLengthMax) +
                            " bytes: shorten it");
    }
    if (const auto* table = node.as_table()) {
        if (table->empty() && !name.empty()) {
            out.push_back({name, "", line, TomlKey::Kind::kEmptyTable});
        }
        for (const auto& [key, value] : *table) {
            const std::string joined =
                name.empty() ? std::string(key.str()) : name + "." + std::string(key.str());
            FULMAR_TRY_VOID(flatten(value, joined, file, out));
        }
    } else if (const auto* array = node.as_array()) {
        if (array->empty()) {
            out.push_back({name, "", line, TomlKey::Kind::kEmptyList});
        }
        for (const auto& value : *array) {
            if (value.is_table() || value.is_array()) {
                return refuse(file, line, name + " must be a list of plain values");
            }
            FULMAR_TRY_VOID(flatten(value, name, file, out));
        }
    } else if (const auto* text = node.as_string()) {
        out.push_back({name, text->get(), line});
    } else if (const auto* number = node.as_integer()) {
        out.push_back({name, std::to_string(number->get()), line});
    } else if (const auto* flag = node.as_boolean()) {
        out.push_back({name, flag->get() ? "true" : "false", line});
    } else {
        return refuse(file, line, name + " must be text, a whole number, true or false");
    }
    return Done{};
}

/// Returns how to write the line if its value is text without quotes, such as `log-mtu = 8k`.
std::string quoting_advice(std::string_view text, std::uint32_t line) {
    for (; line > 1 && text.find('\n') != std::string_view::npos; --line) {
        text.remove_prefix(text.find('\n') + 1);
    }
    text = text.substr(0, text.find_first_of("#\r\n"));
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos) {
        return "";
    }
    const std::string key(trimmed(text.substr(0, equals)));
    const std::string value(trimmed(text.substr(equals + 1)));
    const std::string mended = key + " = \"" + value + "\"";
    // A value that TOML takes as it stands is not the cause: the key may be there twice.
    const bool helps = !value.empty() && std::max(key.size(), value.size()) <= kKeyLengthMax &&
                       value.find_first_of("\"'[{") == std::string::npos &&
                       !toml::parse(key + " = " + value) && toml::parse(mended);
    return helps ? "; put the value in quotes: " + base::printable(mended) : "";
}

}  // namespace

Result<std::vector<TomlKey>> read_toml_keys(
    std::string_view text, std::string_view file, std::string_view section) {
    FULMAR_TRY_VOID(check_shape(text, file));
    const toml::parse_result parsed = toml::parse(text, file);
    if (!parsed) {
        const auto& error = parsed.error();
        const std::string why(error.description());
        const bool is_encoding = why.find("utf-8") != std::string::npos;
        const std::uint32_t line = error.source().begin.line;
        return refuse(
            file, line, why + (is_encoding ? ": save the file as UTF-8" : quoting_advice(text, line)));
    }
    const toml::node* root = &parsed.table();
    std::vector<TomlKey> out;
    if (!section.empty()) {
        root = parsed.table().get(section);
        if (root == nullptr) {
            return out;
        }
        if (!root->is_table()) {
            return refuse(file, root->source().begin.line, std::string(section) + " must be a table");
        }
    }
    FULMAR_TRY_VOID(flatten(*root, {}, file, out));
    std::stable_sort(
        out.begin(), out.end(), [](const TomlKey& a, const TomlKey& b) { return a.line < b.line; });
    return out;
}

}  // namespace fulmar::config

#endif
