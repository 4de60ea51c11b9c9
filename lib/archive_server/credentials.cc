#include "archive_server/credentials.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

namespace fulmar::archive {
namespace {

constexpr Duration kRefusalWarningInterval = seconds(10);

/// Takes the same time wherever they differ, so that a secret cannot be guessed letter by letter.
bool is_same(std::string_view known, std::span<const std::byte> shown) {
    unsigned difference = known.size() == shown.size() ? 0 : 1;
    for (std::size_t i = 0; i < known.size(); ++i) {
        const auto theirs = i < shown.size() ? static_cast<unsigned>(shown[i]) : 0U;
        difference |= static_cast<unsigned char>(known[i]) ^ theirs;
    }
    return difference == 0;
}

std::vector<std::byte> bytes_of(std::string_view text) {
    std::vector<std::byte> bytes(text.size());
    std::memcpy(bytes.data(), text.data(), text.size());
    return bytes;
}

}  // namespace

Credentials::Credentials(std::vector<CredentialLine> lines, OnWarning on_warning)
    : entries_(std::move(lines)), on_warning_(std::move(on_warning)) {
    if (entries_.empty() && on_warning_) {
        on_warning_("no line names a client, so nobody can log in; write a line of PRINCIPAL SECRET");
    }
}

Result<std::unique_ptr<Credentials>> Credentials::parse(std::string_view text, OnWarning on_warning) {
    FULMAR_TRY(lines, parse_credential_lines(text));
    return std::make_unique<Credentials>(std::move(lines), std::move(on_warning));
}

bool Credentials::has(const CredentialLine& line) const {
    return std::ranges::any_of(entries_, [&line](const CredentialLine& each) {
        return each.shown == line.shown && each.answered == line.answered;
    });
}

bool Credentials::knows(std::span<const std::byte> principal) const {
    return std::ranges::any_of(
        entries_, [principal](const CredentialLine& each) { return is_same(each.principal, principal); });
}

bool Credentials::replace(std::vector<CredentialLine> lines) {
    const std::vector<CredentialLine> former = std::exchange(entries_, std::move(lines));
    std::erase_if(challenged_, [this](const auto& each) { return !has(each.second); });
    return !std::ranges::all_of(former, [this](const CredentialLine& each) { return has(each); });
}

/// An unknown name is not shown, since it may be a secret in the wrong place.
Authenticator::Decision Credentials::reject(std::span<const std::byte> shown, Instant now) {
    if (!shown.empty() && on_warning_ && now >= warn_at_) {
        warn_at_ = now + kRefusalWarningInterval;
        const std::span name(shown.begin(), std::ranges::find(shown, std::byte{':'}));
        const std::string whose =
            knows(name) ? "a wrong secret of '" +
                              std::string(reinterpret_cast<const char*>(name.data()), name.size()) + "'"
                        : "a login with an unknown name";
        on_warning_(
            "refused " + whose + ": correct that client's login; refusals of the next 10 s get no line");
    }
    return {Decision::Kind::kReject, {}};
}

Authenticator::Decision Credentials::on_connect(
    std::int64_t session_id, std::span<const std::byte> credentials, Instant now) {
    std::optional<std::size_t> found;
    for (std::size_t i = 0; i < entries_.size(); ++i) {
        if (is_same(entries_[i].shown, credentials)) {
            found = i;
        }
    }
    if (!found) {
        return reject(credentials, now);
    }
    const CredentialLine& entry = entries_[*found];
    if (entry.answered.empty()) {
        return {Decision::Kind::kAccept, bytes_of(entry.principal)};
    }
    challenged_[session_id] = entry;
    return {Decision::Kind::kChallenge, bytes_of("response of " + entry.principal)};
}

Authenticator::Decision Credentials::on_challenge_response(
    std::int64_t session_id, std::span<const std::byte> credentials, Instant now) {
    const auto found = challenged_.find(session_id);
    if (found == challenged_.end()) {
        return {Decision::Kind::kReject, {}};
    }
    const CredentialLine entry = std::move(found->second);
    challenged_.erase(found);
    if (is_same(entry.answered, credentials)) {
        return {Decision::Kind::kAccept, bytes_of(entry.principal)};
    }
    return reject(credentials, now);
}

}  // namespace fulmar::archive
