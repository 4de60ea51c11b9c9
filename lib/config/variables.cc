#include "config/variables.h"

#include <algorithm>
#include <array>
#include <cctype>

namespace fulmar::config {
namespace {

bool is_all_digits(std::string_view text) {
    return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

/// Takes a name such as FULMAR_PORT_9464_TCP.
bool ends_with_port_and_protocol(std::string_view name) {
    const std::size_t at = name.rfind("_PORT_");
    const std::string_view rest = at == std::string_view::npos ? "" : name.substr(at + 6);
    const std::string_view protocol = rest.substr(std::min(rest.find('_'), rest.size()));
    return (protocol == "_TCP" || protocol == "_UDP" || protocol == "_SCTP") &&
           is_all_digits(rest.substr(0, rest.find('_')));
}

bool has_whole_word(std::string_view line, std::string_view word) {
    const auto is_inside_word = [line](std::size_t at) {
        return at < line.size() && (std::isalnum(static_cast<unsigned char>(line[at])) != 0 ||
                                       line[at] == '_' || line[at] == '-');
    };
    for (std::size_t at = line.find(word); at != std::string_view::npos; at = line.find(word, at + 1)) {
        if ((at == 0 || !is_inside_word(at - 1)) && !is_inside_word(at + word.size())) {
            return true;
        }
    }
    return false;
}

}  // namespace

bool is_service_link(std::string_view name, std::string_view value) {
    if (name.ends_with("_PORT") &&
        (value.starts_with("tcp://") || value.starts_with("udp://") || value.starts_with("sctp://"))) {
        return true;
    }
    if (name.ends_with("_SERVICE_HOST") ||
        (is_all_digits(value) &&
            (name.ends_with("_SERVICE_PORT") || name.find("_SERVICE_PORT_") != std::string_view::npos))) {
        return true;
    }
    constexpr std::array<std::string_view, 4> kEnds{"", "_PROTO", "_PORT", "_ADDR"};
    return std::ranges::any_of(kEnds, [name](std::string_view end) {
        return name.ends_with(end) && ends_with_port_and_protocol(name.substr(0, name.size() - end.size()));
    });
}

std::string with_variables(std::string line, const char* const* environment) {
    std::string names;
    for (; environment != nullptr && *environment != nullptr; ++environment) {
        const std::string_view entry(*environment);
        const std::string_view name = entry.substr(0, entry.find('='));
        const std::string_view value = entry.substr(std::min(name.size() + 1, entry.size()));
        // A shorter value, such as a member's id, would be found by chance.
        if ((name.starts_with("FULMAR_") || name.starts_with("AERON_")) && value.size() > 2 &&
            !is_service_link(name, value) && has_whole_word(line, value) && !has_whole_word(line, name)) {
            names.append(names.empty() ? "" : ", ").append(name);
        }
    }
    if (!names.empty()) {
        line += " (see env " + names + ")";
    }
    return line;
}

}  // namespace fulmar::config
