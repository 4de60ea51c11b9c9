#include "archive_server/credentials.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

namespace fulmar::archive {
namespace {

/// Takes the same time wherever they differ, so that a secret cannot be guessed letter by letter.
bool is_same(std::string_view known, std::span<const std::byte> shown) {
    unsigned difference = known.size() == shown.size() ? 0 : 1;
    for (std::size_t i = 0; i < known.size(); ++i) {
        const auto theirs = i < shown.size() ? static_cast<unsigned>(shown[i]) : 0U;
        difference |= static_cast<unsigned char>(known[i]) ^ theirs;
    }
    return difference == 0;
}

/// Older clients send the mark of their file as a part of the principal.
std::span<const std::byte> without_byte_order_mark(std::span<const std::byte> shown) {
    constexpr std::string_view kMark = "\xEF\xBB\xBF";
    const bool has_mark = shown.size() >= kMark.size() && is_same(kMark, shown.first(kMark.size()));
    return shown.subspan(has_mark ? kMark.size() : 0);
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
    explained_.clear();
    std::erase_if(challenged_, [this](const auto& each) { return !has(each.second); });
    return !std::ranges::all_of(former, [this](const CredentialLine& each) { return has(each); });
}

void Credentials::explain_if_cut(
    const CredentialLine& entry, std::string_view known, std::span<const std::byte> shown) {
    const std::size_t hash = known.find('#');
    if (hash != std::string_view::npos && is_same(known.substr(0, hash), shown) && on_warning_ &&
        explained_.insert(entry.number).second) {
        on_warning_(
            "line " + std::to_string(entry.number) + ": refused a client of '" + entry.principal +
            "' that sent the secret only up to its #, as older clients do; update the client, or choose a secret without #");
    }
}

Authenticator::Decision Credentials::on_connect(
    std::int64_t session_id, std::span<const std::byte> credentials, Instant /*now*/) {
    credentials = without_byte_order_mark(credentials);
    std::optional<std::size_t> found;
    for (std::size_t i = 0; i < entries_.size(); ++i) {
        if (is_same(entries_[i].shown, credentials)) {
            found = i;
        }
    }
    if (!found) {
        for (const CredentialLine& entry : entries_) {
            explain_if_cut(entry, entry.shown, credentials);
        }
        return {Decision::Kind::kReject, {}};
    }
    const CredentialLine& entry = entries_[*found];
    if (entry.answered.empty()) {
        return {Decision::Kind::kAccept, bytes_of(entry.principal)};
    }
    challenged_[session_id] = entry;
    return {Decision::Kind::kChallenge, bytes_of("response of " + entry.principal)};
}

Authenticator::Decision Credentials::on_challenge_response(
    std::int64_t session_id, std::span<const std::byte> credentials, Instant /*now*/) {
    const auto found = challenged_.find(session_id);
    if (found == challenged_.end()) {
        return {Decision::Kind::kReject, {}};
    }
    const CredentialLine entry = std::move(found->second);
    challenged_.erase(found);
    credentials = without_byte_order_mark(credentials);
    if (is_same(entry.answered, credentials)) {
        return {Decision::Kind::kAccept, bytes_of(entry.principal)};
    }
    explain_if_cut(entry, entry.answered, credentials);
    return {Decision::Kind::kReject, {}};
}

}  // namespace fulmar::archive
