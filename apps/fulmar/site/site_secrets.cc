// A site's key and logins, and how they change while the cluster runs.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/fulmar/site/settings_text.h"
#include "apps/fulmar/site/site.h"

namespace fulmar::site {
namespace {

constexpr std::size_t kLoginBytes = 16;
/// The second key of a file has one of these comments.
constexpr std::string_view kNextKey = " # the next key";
constexpr std::string_view kFormerKey = " # the former key";

}  // namespace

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

Result<Rotation> Site::rotate_key() {
    const std::string path = in_etc("host0", "members.key");
    if (!folder_->has(path)) {
        return fail(ErrorCode::kGeneric,
            "these members know each other by certificates, and have no key: use `fulmar secure renew`");
    }
    FULMAR_TRY_VOID(begin_step(*folder_));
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
        const std::string own = login + ".login";
        const std::string file = machine == own     ? machine
                                 : is_user(machine) ? fmt::format("{}/{}", machine, own)
                                                    : in_etc(machine, own);
        if (folder_->has(file)) {
            files.push_back(file);
        }
    }
    FULMAR_TRY(lines, login_lines(login, true));
    if (lines.empty() || files.empty()) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "there is no login '{}': name admin, backup, an application, a gateway, an operator or a reader",
                login));
    }
    FULMAR_TRY_VOID(begin_step(*folder_));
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
