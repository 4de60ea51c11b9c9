#include "drivers/node_runtime/secrets.h"

#include <algorithm>
#include <cerrno>
#include <ranges>
#include <set>
#include <sys/random.h>
#include <system_error>
#include <utility>

#include "drivers/secret_file/secret_file.h"

namespace fulmar::drivers {
namespace {

/// A name that no line accepts would be a typing error that shows only when its client is refused.
Status check_roles(const NodeOptions& options, const Logins& lines) {
    const std::set<std::string_view> known(
        std::from_range, lines | std::views::transform(&config::CredentialLine::principal));
    const auto check = [&known](const std::string& role, const std::string& name) -> Status {
        if (!known.contains(name)) {
            return fail(ErrorCode::kGeneric, "no line accepts the " + role + " '" + name + "'");
        }
        return Done{};
    };
    for (const std::string& name : options.member.admins) {
        FULMAR_TRY_VOID(check("admin", name));
    }
    for (const std::string& name : options.member.backup_clients) {
        FULMAR_TRY_VOID(check("backup client", name));
    }
    for (const auto& [application, login] : options.sequencer.logins) {
        FULMAR_TRY_VOID(check("application's login", login));
    }
    return Done{};
}

Result<NodeSecrets> read_with(const NodeOptions& options, decltype(read_logins)& read_lines) {
    NodeSecrets secrets{.keys = {options.member.key}};
    if (!options.key_file.empty()) {
        FULMAR_TRY(text, read_key_file(options.key_file, Readers::kOwner));
        const auto keys = cluster::parse_member_keys(text);
        if (!keys) {
            return fail(ErrorCode::kGeneric, options.key_file + ": " + keys.error().message);
        }
        secrets.keys = *keys;
    }
    if (!options.credentials_file.empty()) {
        FULMAR_TRY(logins, read_lines(options.credentials_file));
        if (const Status known = check_roles(options, logins); !known) {
            return fail(ErrorCode::kGeneric, options.credentials_file + ": " + known.error().message);
        }
        secrets.logins = std::move(logins);
    }
    return secrets;
}

}  // namespace

Result<NodeSecrets> read_node_secrets(const NodeOptions& options) {
    return read_with(options, read_logins);
}

Result<NodeReload> prepare_reload(NodeOptions options) {
    FULMAR_TRY_VOID(check_rereadable(options.key_file));
    FULMAR_TRY(secrets, read_with(options, read_logins_again));
    return NodeReload{std::move(options), std::move(secrets)};
}

cluster::MemberOptions::LoginDigests digests_of(const Logins& logins) {
    const auto digest = [&logins](auto text_of) {
        std::set<std::string> texts;
        std::ranges::transform(logins, std::inserter(texts, texts.end()), text_of);
        std::uint64_t sum = 0;
        for (const std::string& text : texts) {
            sum += base::load_le<std::uint64_t>(
                cluster::MacKey(cluster::Secret{}).sign(std::as_bytes(std::span(text))).data(), 0);
        }
        constexpr int kHashBits = cluster::MemberOptions::LoginDigests::kHashBits;
        return texts.size() << kHashBits | sum >> (64 - kHashBits);
    };
    return {digest([](const auto& line) { return line.principal; }),
        digest([](const auto& line) { return line.principal + "\n" + line.shown + "\n" + line.answered; })};
}

Result<cluster::Secret> draw_secret() {
    cluster::Secret secret;
    if (::getrandom(secret.data(), secret.size(), 0) != static_cast<ssize_t>(secret.size())) {
        return fail(
            ErrorCode::kGeneric, "the system gives no randomness: " + std::generic_category().message(errno));
    }
    return secret;
}

}  // namespace fulmar::drivers
