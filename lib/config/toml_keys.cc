// Header only and without exceptions: a parse error is a value.
#define TOML_HEADER_ONLY 1
#define TOML_EXCEPTIONS 0
#define TOML_ENABLE_FORMATTERS 0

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
#include "config/text.h"

namespace fulmar::config {
namespace {

Unexpected<Error> refuse(std::string_view file, std::uint32_t line, std::string message) {
    return fail(ErrorCode::kGeneric,
        "file " + std::string(file) + ":" + std::to_string(line) + ": " + std::move(message));
}

Status flatten(
    const toml::node& node, const std::string& name, std::string_view file, std::vector<TomlKey>& out) {
    const auto line = node.source().begin.line;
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
    const bool helps = !value.empty() && value.find_first_of("\"'[{") == std::string::npos &&
                       !toml::parse(key + " = " + value) && toml::parse(mended);
    return helps ? "; put the value in quotes: " + base::printable(mended) : "";
}

}  // namespace

Result<std::vector<TomlKey>> read_toml_keys(
    std::string_view text, std::string_view file, std::string_view section) {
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
