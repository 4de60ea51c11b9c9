#include "secure/roles.h"

#include <algorithm>
#include <utility>

#include "base/hex.h"
#include "config/text.h"
#include "port/peer_rule.h"

namespace fulmar::secure {
namespace {

constexpr std::string_view kFingerprintStart = "sha256:";
constexpr std::size_t kFingerprintDigits = 64;

/// Removes the first word from the text, and returns it. It is empty at the end.
std::string_view take_role_word(std::string_view& text) {
    constexpr std::string_view kBlanks = " \t\r";
    text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
    const std::string_view word = text.substr(0, text.find_first_of(kBlanks));
    text.remove_prefix(word.size());
    return word;
}

/// A denial errs towards denying. Its leading star covers any number of parts, and a word without a dot
/// covers every name whose first part it matches.
bool is_denied_by(std::string_view pattern, std::string_view name) {
    if (pattern.find('.') == std::string_view::npos) {
        name = name.substr(0, name.find('.'));
    }
    while (!port::matches_peer_pattern(pattern, name)) {
        if (!pattern.starts_with("*.") || name.find('.') == std::string_view::npos) {
            return false;
        }
        name.remove_prefix(name.find('.') + 1);
    }
    return true;
}

/// A serial number, another kind of fingerprint or an address would look like a name, and match nobody.
bool is_number(std::string_view word) {
    constexpr std::size_t kSerialDigitsMin = 16;
    return word.find_first_not_of("0123456789.") == std::string_view::npos ||
           (word.size() >= kSerialDigitsMin && base::is_lower_hex(word));
}

}  // namespace

Result<Roles> Roles::parse(std::string_view text) {
    if (constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF"; text.starts_with(kByteOrderMark)) {
        text.remove_prefix(kByteOrderMark.size());
    }
    Roles roles;
    for (std::size_t number = 1; !text.empty(); ++number) {
        const std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        if (const Status added = roles.add_line(line.substr(0, line.find('#'))); !added) {
            return fail(ErrorCode::kGeneric, "line " + std::to_string(number) + ": " + added.error().message);
        }
    }
    if (roles.grants_.empty()) {
        return fail(ErrorCode::kGeneric, "no line gives a role: add one such as `member *.member.orders`");
    }
    return roles;
}

Status Roles::add_line(std::string_view line) {
    const std::string first = config::to_lower(take_role_word(line));
    if (first.empty()) {
        return Done{};
    }
    const auto role = find_link_role(first);
    if (!role && first != "deny") {
        return fail(ErrorCode::kGeneric,
            config::quoted(first) +
                " is no role: begin with reader, gateway, operator, member, tenant or deny");
    }
    std::string_view word = take_role_word(line);
    if (word.empty()) {
        return fail(ErrorCode::kGeneric, first + " names nobody: add a name or a pattern");
    }
    for (; !word.empty(); word = take_role_word(line)) {
        FULMAR_TRY_VOID(add(role, config::to_lower(word)));
    }
    return Done{};
}

/// Without a role it is a denial.
Status Roles::add(std::optional<LinkRole> role, std::string word) {
    const bool has_start = word.starts_with(kFingerprintStart);
    std::string digits = word.substr(has_start ? kFingerprintStart.size() : 0);
    std::erase(digits, ':');
    const bool is_fingerprint = digits.size() == kFingerprintDigits && base::is_lower_hex(digits);
    if (is_fingerprint && !role) {
        denied_fingerprints_.push_back(std::move(digits));
    } else if (is_fingerprint || is_number(word) || !port::is_peer_pattern(word)) {
        return fail(ErrorCode::kGeneric, config::quoted(word) +
                                             " is no name: write a DNS name, in which * stands for a part" +
                                             (role ? "" : ", or sha256: and 64 hexadecimal digits"));
    } else if (role) {
        grants_.push_back({std::move(word), *role});
    } else {
        denied_patterns_.push_back(std::move(word));
    }
    return Done{};
}

Result<LinkRole, LinkRefusal> Roles::judge(const Certificate& certificate) const {
    const auto matches = [&](const std::string& pattern) {
        return port::matches_peer_pattern(pattern, certificate.name);
    };
    const auto denies = [&](const std::string& pattern) { return is_denied_by(pattern, certificate.name); };
    const auto identifies = [&](const std::string& fingerprint) {
        return fingerprint == certificate.fingerprint ||
               std::ranges::count(certificate.other_fingerprints, fingerprint) > 0;
    };
    if (std::ranges::any_of(denied_patterns_, denies) ||
        std::ranges::any_of(denied_fingerprints_, identifies)) {
        return Unexpected{LinkRefusal::kDenied};
    }
    const auto grant = std::ranges::find_if(grants_, matches, &Grant::pattern);
    if (grant == grants_.end()) {
        return Unexpected{LinkRefusal::kNoRole};
    }
    return grant->role;
}

}  // namespace fulmar::secure
