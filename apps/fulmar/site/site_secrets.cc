// A site's key and logins, and how they change while the cluster runs.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/fulmar/site/site.h"
#include "config/credential_lines.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::site {
namespace {

constexpr std::size_t kKeyBytes = 32;
constexpr std::size_t kLoginBytes = 16;
/// The second key of a file has one of these comments.
constexpr std::string_view kNextKey = " # the next key";
constexpr std::string_view kFormerKey = " # the former key";

Result<std::string> draw_login(const std::string& login) {
    FULMAR_TRY(secret, draw(kLoginBytes));
    return login + " " + secret + "\n";
}

}  // namespace

Status Site::draw_members_key() {
    FULMAR_TRY(key, draw(kKeyBytes));
    folder_->write(kMembersKeyFile, key + "\n");
    return Done{};
}

Words Site::login_lines(const std::string& login, bool are_its_own) const {
    Words lines;
    for (const std::string& line : lines_of(folder_->text_of(kLoginsFile))) {
        const auto parsed = config::parse_credential_lines(line);
        if ((parsed && !parsed->empty() && parsed->front().principal == login) == are_its_own) {
            lines.push_back(line + "\n");
        }
    }
    return lines;
}

void Site::set_login_lines(const std::string& login, const Words& lines) {
    folder_->write(
        kLoginsFile, fmt::format("{}{}", fmt::join(login_lines(login, false), ""), fmt::join(lines, "")));
}

Status Site::check_login_is_free(const std::string& login) const {
    if (!login_lines(login, true).empty() && !folder_->has(login_file(login))) {
        return fail(
            ErrorCode::kGeneric, fmt::format("there is a login '{}' already: choose another name", login));
    }
    return Done{};
}

Status Site::complete_logins() {
    if (const auto all = folder_->blob(kLoginsFile); !all) {
        return fail(ErrorCode::kGeneric,
            fmt::format("{}: copy a host's etc/{}/logins there", all.error().message, name()));
    }
    for (const std::string& login : site_.logins()) {
        const Words lines = login_lines(login, true);
        if (!folder_->has(login_file(login))) {
            FULMAR_TRY(line, lines.empty() ? draw_login(login) : Result<std::string>(lines.front()));
            folder_->write(login_file(login), std::move(line));
        }
        if (lines.empty()) {
            FULMAR_TRY(line, folder_->read(login_file(login)));
            set_login_lines(login, {line});
        }
    }
    return Done{};
}

Result<Rotation> Site::rotate_key() {
    if (!folder_->has(kMembersKeyFile)) {
        return fail(ErrorCode::kGeneric,
            "these members know each other by certificates, and have no key: use `fulmar secure renew`");
    }
    FULMAR_TRY_VOID(begin_step(*folder_));
    FULMAR_TRY(text, folder_->read(kMembersKeyFile));
    const Words keys = lines_of(text);
    if (keys.size() == 1) {
        FULMAR_TRY(next, draw(kKeyBytes));
        folder_->write(kMembersKeyFile, fmt::format("{}\n{}{}\n", keys[0], next, kNextKey));
        return Rotation::kAccepted;
    }
    if (keys.size() == 2 && keys[1].ends_with(kNextKey)) {
        folder_->write(kMembersKeyFile,
            fmt::format("{}\n{}{}\n", keys[1].substr(0, keys[1].find(' ')), keys[0], kFormerKey));
        return Rotation::kUsed;
    }
    if (keys.size() == 2 && keys[1].ends_with(kFormerKey)) {
        folder_->write(kMembersKeyFile, keys[0] + "\n");
        return Rotation::kFormerDropped;
    }
    return fail(ErrorCode::kGeneric,
        folder_->shown(kMembersKeyFile) +
            " was changed by hand: leave one line in it, with the key that the members use");
}

Result<Rotation> Site::rotate_login(const std::string& login) {
    FULMAR_TRY_VOID(drivers::check_name("a login's name", login));
    const Words lines = login_lines(login, true);
    if (lines.empty() || !folder_->has(login_file(login))) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "there is no login '{}': name admin, backup, an application, a gateway, an operator or a reader",
                login));
    }
    FULMAR_TRY_VOID(begin_step(*folder_));
    if (lines.size() == 1) {
        FULMAR_TRY(next, draw_login(login));
        set_login_lines(login, {lines[0], next});
        return Rotation::kAccepted;
    }
    FULMAR_TRY(used, folder_->read(login_file(login)));
    if (used != lines.back()) {
        folder_->write(login_file(login), lines.back());
        return Rotation::kUsed;
    }
    set_login_lines(login, {used});
    return Rotation::kFormerDropped;
}

}  // namespace fulmar::site
