#include "drivers/memory_map/user_path.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <pwd.h>
#include <unistd.h>

namespace fulmar::drivers {
namespace {

/// An empty `user` means the user of this process. Returns an empty text if there is no home directory.
std::string home_of(const std::string& user) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing here changes the environment
    if (const char* home = std::getenv("HOME"); user.empty() && home != nullptr && *home != 0) {
        return home;
    }
    std::array<char, 16 * 1024> buffer{};
    passwd entry{};
    passwd* found = nullptr;
    const int error = user.empty() ? ::getpwuid_r(::getuid(), &entry, buffer.data(), buffer.size(), &found)
                                   : ::getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found);
    return error == 0 && found != nullptr && found->pw_dir != nullptr ? found->pw_dir : "";
}

}  // namespace

Result<std::string> expand_home(std::string_view path) {
    std::string literal(path);
    if (!path.starts_with('~') || ::access(literal.c_str(), F_OK) == 0) {
        return literal;
    }
    const std::size_t slash = std::min(path.find('/'), path.size());
    const std::string user(path.substr(1, slash - 1));
    if (const std::string home = home_of(user); !home.empty()) {
        return home + literal.substr(slash);
    }
    if (user.empty()) {
        return fail(ErrorCode::kGeneric,
            "cannot expand " + literal + ", because this user has no home directory; write the whole path");
    }
    return literal;
}

Unexpected<Error> refuse_empty_path(const std::string& why) {
    return fail(ErrorCode::kGeneric,
        why + R"(: give a path, or leave it out; see "Empty paths are refused" in CHANGELOG.md)");
}

std::string UserPath::doubt(std::string_view text) const {
    if (const auto path = expand_home(text); path && path->starts_with('~')) {
        return "this is ./" + *path + " in the working directory, not a home directory; write the whole path";
    }
    if (text.starts_with('$') || text.find("${") != std::string_view::npos) {
        return "variables are not expanded, so the $ is part of the name; write the whole path";
    }
    if (text.starts_with('"') || text.starts_with('\'')) {
        return "the quotes are part of the name; remove them";
    }
    if (text.starts_with(' ') || text.ends_with(' ')) {
        return "the blank at its start or end is part of the name; remove it if it is a mistake";
    }
    return {};
}

Result<std::string> ProtectingPath::parse(std::string_view text) const {
    return text.empty() ? refuse_empty_path("an empty path would mean that " + std::string(if_empty_))
                        : UserPath::parse(text);
}

}  // namespace fulmar::drivers
