// AES-256-GCM, SHA-256 and random bytes. source: OpenSSL's EVP_EncryptInit(3), "AEAD interface".
#include <algorithm>
#include <array>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <optional>
#include <utility>

#include "base/assert.h"
#include "drivers/secure_dir/nonce.h"
#include "drivers/secure_dir/openssl.h"
#include "drivers/secure_dir/openssl_handles.h"

namespace fulmar::drivers {
namespace {

using secure::Bytes;
using secure::kTagBytes;

/// A driver's threads may run while the process exits, so OpenSSL must not clean up then.
[[maybe_unused]] const int kept_at_exit = OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);

class GcmCipher final : public secure::Cipher {
  public:
    GcmCipher() = default;
    ~GcmCipher() override { OPENSSL_cleanse(iv_.data(), iv_.size()); }
    GcmCipher(const GcmCipher&) = delete;
    GcmCipher& operator=(const GcmCipher&) = delete;

    [[nodiscard]] bool set(std::span<const std::byte, secure::kSecretBytes> secret) {
        std::ranges::copy(secret.last<secure::kIvBytes>(), iv_.begin());
        const std::unique_ptr<EVP_CIPHER, openssl::Free<EVP_CIPHER_free>> gcm(
            EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr));
        return context_ != nullptr && gcm != nullptr &&
               EVP_CipherInit_ex2(context_.get(), gcm.get(), as_input(secret.data()), nullptr, 1, nullptr) ==
                   1;
    }

    bool seal(std::uint64_t counter, Bytes covered, Bytes plain, std::byte* out) override {
        return begin(true, counter) && finish(covered, plain, out) &&
               EVP_CIPHER_CTX_get_params(context_.get(), tag_at(out + plain.size()).data()) == 1;
    }

    bool open(std::uint64_t counter, Bytes covered, Bytes sealed, std::byte* out) override {
        if (sealed.size() < kTagBytes) {
            return false;
        }
        std::array<std::byte, kTagBytes> expected;
        std::ranges::copy(sealed.last<kTagBytes>(), expected.begin());
        return begin(false, counter) &&
               EVP_CIPHER_CTX_set_params(context_.get(), tag_at(expected.data()).data()) == 1 &&
               finish(covered, sealed.first(sealed.size() - kTagBytes), out);
    }

    /// Setting the nonce is a third of a short packet's work.
    void expect(bool seals, std::uint64_t counter) override {
        if (begin(seals, counter)) {
            begun_ = {seals, counter};
        }
    }

  private:
    static std::array<OSSL_PARAM, 2> tag_at(std::byte* tag) {
        return {OSSL_PARAM{OSSL_CIPHER_PARAM_AEAD_TAG, OSSL_PARAM_OCTET_STRING, tag, kTagBytes,
                    OSSL_PARAM_UNMODIFIED},
            OSSL_PARAM{}};
    }

    bool begin(bool seals, std::uint64_t counter) {
        if (std::exchange(begun_, std::nullopt) == std::pair(seals, counter)) {
            return true;
        }
        const Iv nonce = nonce_of(iv_, counter);
        return EVP_CipherInit_ex2(
                   context_.get(), nullptr, nullptr, as_input(nonce.data()), seals ? 1 : 0, nullptr) == 1;
    }

    bool finish(Bytes covered, Bytes in, std::byte* out) {
        int length = 0;
        const auto update = [&](std::byte* to, Bytes from) {
            return from.empty() || EVP_CipherUpdate(context_.get(), as_output(to), &length,
                                       as_input(from.data()), static_cast<int>(from.size())) == 1;
        };
        return update(nullptr, covered) && update(out, in) &&
               EVP_CipherFinal_ex(context_.get(), as_output(out + in.size()), &length) == 1;
    }

    std::optional<std::pair<bool, std::uint64_t>> begun_;
    std::unique_ptr<EVP_CIPHER_CTX, openssl::Free<EVP_CIPHER_CTX_free>> context_{EVP_CIPHER_CTX_new()};
    Iv iv_{};
};

class OpensslCrypto final : public secure::Crypto {
  public:
    void random(std::span<std::byte> out) override {
        const int filled = RAND_priv_bytes(as_output(out.data()), static_cast<int>(out.size()));
        FULMAR_ASSERT(filled == 1, "OpenSSL gives no random bytes");
    }
    std::array<std::byte, 32> sha256(Bytes bytes) override {
        std::array<std::byte, 32> hash{};
        const int hashed =
            EVP_Digest(bytes.data(), bytes.size(), as_output(hash.data()), nullptr, EVP_sha256(), nullptr);
        FULMAR_ASSERT(hashed == 1, "OpenSSL gives no SHA-256");
        return hash;
    }
    std::unique_ptr<secure::Cipher> cipher(std::span<const std::byte, secure::kSecretBytes> secret) override {
        auto made = std::make_unique<GcmCipher>();
        return made->set(secret) ? std::move(made) : nullptr;
    }
    void wipe(std::span<std::byte> secret) override { OPENSSL_cleanse(secret.data(), secret.size()); }
};

}  // namespace

secure::Crypto& openssl_crypto() {
    static auto* const crypto = new OpensslCrypto;  // It is never destroyed, for the same reason.
    return *crypto;
}

}  // namespace fulmar::drivers
