// A site's key and logins, and how they change while the cluster runs.
#include <cerrno>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sstream>
#include <sys/random.h>
#include <system_error>

#include "apps/fulmar/site/site.h"

namespace fulmar::site {
namespace {

constexpr std::size_t kLoginBytes = 16;
/// `deploy` removes this file when every machine has the folder.
constexpr const char* kUndeployed = "undeployed";
/// The second key of a file has one of these comments.
constexpr std::string_view kNextKey = " # the next key";
constexpr std::string_view kFormerKey = " # the former key";

std::vector<std::string> lines_of(const std::string& text) {
    std::vector<std::string> lines;
    std::istringstream stream(text);
    for (std::string line; std::getline(stream, line);) {
        lines.push_back(line);
    }
    return lines;
}

}  // namespace

Result<std::string> Site::draw(std::size_t bytes) {
    std::vector<unsigned char> drawn(bytes);
    if (::getrandom(drawn.data(), bytes, 0) != static_cast<ssize_t>(bytes)) {
        return fail(
            ErrorCode::kGeneric, "the system gives no randomness: " + std::generic_category().message(errno));
    }
    return fmt::format("{:02x}", fmt::join(drawn, ""));
}

void Site::write_for_members(const std::string& file, const std::string& text) {
    for (const std::string& host : hosts()) {
        folder_->write(in_etc(host, file), text);
    }
}

Result<std::vector<std::string>> Site::login_lines(const std::string& login, bool are_its_own) const {
    FULMAR_TRY(text, folder_->read(in_etc("host0", "logins")));
    std::vector<std::string> lines;
    for (const std::string& line : lines_of(text)) {
        if (line.starts_with(login + " ") == are_its_own) {
            lines.push_back(line + "\n");
        }
    }
    return lines;
}

Status Site::set_login_lines(const std::string& login, const std::vector<std::string>& lines) {
    FULMAR_TRY(others, login_lines(login, false));
    write_for_members("logins", fmt::format("{}{}", fmt::join(others, ""), fmt::join(lines, "")));
    return Done{};
}

Result<std::string> Site::add_login(const std::string& login) {
    FULMAR_TRY(lines, login_lines(login, true));
    if (!lines.empty()) {
        return fail(
            ErrorCode::kGeneric, fmt::format("there is a login '{}' already: choose another name", login));
    }
    FULMAR_TRY(secret, draw(kLoginBytes));
    const std::string line = login + " " + secret + "\n";
    FULMAR_TRY_VOID(set_login_lines(login, {line}));
    return line;
}

Status Site::begin_step() {
    if (folder_->has(kUndeployed)) {
        return fail(ErrorCode::kGeneric,
            "the last step has not reached all machines: run the folder's `deploy`, or install it everywhere and remove its file `undeployed`");
    }
    folder_->write(
        kUndeployed, "A secret is being changed, and the last step has not reached all machines.\n");
    return Done{};
}

Result<Rotation> Site::rotate_key() {
    FULMAR_TRY_VOID(begin_step());
    const std::string path = in_etc("host0", "members.key");
    FULMAR_TRY(text, folder_->read(path));
    const std::vector<std::string> keys = lines_of(text);
    if (keys.size() == 1) {
        FULMAR_TRY(next, draw(kKeyBytes));
        write_for_members("members.key", fmt::format("{}\n{}{}\n", keys[0], next, kNextKey));
        return Rotation::kAccepted;
    }
    if (keys.size() == 2 && keys[1].ends_with(kNextKey)) {
        write_for_members("members.key",
            fmt::format("{}\n{}{}\n", keys[1].substr(0, keys[1].find(' ')), keys[0], kFormerKey));
        return Rotation::kUsed;
    }
    if (keys.size() == 2 && keys[1].ends_with(kFormerKey)) {
        write_for_members("members.key", keys[0] + "\n");
        return Rotation::kFormerDropped;
    }
    return fail(ErrorCode::kGeneric,
        path + " was changed by hand: leave one line in it, with the key that the members use");
}

Result<Rotation> Site::rotate_login(const std::string& login) {
    FULMAR_TRY_VOID(drivers::check_name("a login's name", login));
    std::vector<std::string> files;
    for (const std::string& machine : folder_->names_in("")) {
        const std::string file = machine == login + ".login" ? machine : in_etc(machine, login + ".login");
        if (folder_->has(file)) {
            files.push_back(file);
        }
    }
    FULMAR_TRY(lines, login_lines(login, true));
    if (lines.empty() || files.empty()) {
        return fail(ErrorCode::kGeneric,
            fmt::format("there is no login '{}': name admin, backup, an application or a gateway", login));
    }
    FULMAR_TRY_VOID(begin_step());
    if (lines.size() == 1) {
        FULMAR_TRY(secret, draw(kLoginBytes));
        FULMAR_TRY_VOID(set_login_lines(login, {lines[0], login + " " + secret + "\n"}));
        return Rotation::kAccepted;
    }
    FULMAR_TRY(used, folder_->read(files.front()));
    if (used != lines.back()) {
        for (const std::string& file : files) {
            folder_->write(file, lines.back());
        }
        return Rotation::kUsed;
    }
    FULMAR_TRY_VOID(set_login_lines(login, {used}));
    return Rotation::kFormerDropped;
}

}  // namespace fulmar::site
