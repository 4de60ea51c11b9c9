#include "secure/links.h"

#include <utility>

#include "secure/sealed_port.h"

namespace fulmar::secure {

Result<std::unique_ptr<Links>> Links::create(
    const LinkOptions& options, Crypto& crypto, std::shared_ptr<const Credentials> credentials, Roles roles) {
    CookieCiphers ciphers;
    for (auto& cipher : ciphers) {
        std::array<std::byte, kSecretBytes> secret{};
        crypto.random(secret);
        cipher = crypto.cipher(secret);
        crypto.wipe(secret);
        if (cipher == nullptr) {
            return fail(
                ErrorCode::kGeneric, "OpenSSL offers no AES-256-GCM: check the providers in openssl.cnf");
        }
    }
    RunId run{.name_hash = name_hash(crypto, credentials->own().name)};
    crypto.random(std::as_writable_bytes(std::span(&run.random, 1)));
    return std::unique_ptr<Links>(
        new Links(options, run, crypto, std::move(credentials), std::move(roles), std::move(ciphers)));
}

Links::Links(const LinkOptions& options, const RunId& run, Crypto& crypto,
    std::shared_ptr<const Credentials> credentials, Roles roles, CookieCiphers ciphers)
    : mode_(options.mode),
      keeper_(options, run, crypto, std::move(credentials), std::move(roles), posts_, journal_),
      sender_(Side::kSender, options, run, Cookies(std::move(ciphers[0])), posts_[0], journal_),
      receiver_(Side::kReceiver, options, run, Cookies(std::move(ciphers[1])), posts_[1], journal_) {}

std::unique_ptr<port::PacketPort> Links::seal(port::PacketPort& inner) {
    return std::make_unique<SealedPort>(inner, sender_, receiver_, mode_);
}

void Links::wake_keeper_by(const std::function<void()>& wake) {
    for (Post& post : posts_) {
        post.to_keeper.wake_reader = wake;
    }
}

void Links::wake_agent_by(Side side, std::function<void()> wake) {
    posts_[index_of(side)].to_sealer.wake_reader = std::move(wake);
}

}  // namespace fulmar::secure
