// source: intel-ipsec-mb.h, "Direct GCM API", and the library's README, "Self-Test".
#include "drivers/secure_dir/ipsec_mb.h"

#if FULMAR_HAS_IPSEC_MB

#include <algorithm>
#include <array>
#include <dlfcn.h>
#include <intel-ipsec-mb.h>
#include <memory>
#include <openssl/crypto.h>

#include "drivers/secure_dir/nonce.h"

namespace fulmar::drivers {
namespace {

class IpsecMbCipher final : public secure::Cipher {
  public:
    IpsecMbCipher(const IMB_MGR& manager, std::span<const std::byte, secure::kSecretBytes> secret)
        : manager_(&manager) {
        std::ranges::copy(secret.last<secure::kIvBytes>(), secrets_.iv.begin());
        IMB_AES256_GCM_PRE(manager_, secret.data(), &secrets_.key);
    }
    ~IpsecMbCipher() override { OPENSSL_cleanse(&secrets_, sizeof secrets_); }
    IpsecMbCipher(const IpsecMbCipher&) = delete;
    IpsecMbCipher& operator=(const IpsecMbCipher&) = delete;

    bool seal(std::uint64_t counter, secure::Bytes covered, secure::Bytes plain, std::byte* out) override {
        IMB_AES256_GCM_ENC(manager_, &secrets_.key, &secrets_.context, as_output(out), as_input(plain.data()),
            plain.size(), as_input(nonce_of(secrets_.iv, counter).data()), as_input(covered.data()),
            covered.size(), as_output(out + plain.size()), secure::kTagBytes);
        return true;
    }

    bool open(std::uint64_t counter, secure::Bytes covered, secure::Bytes sealed, std::byte* out) override {
        if (sealed.size() < secure::kTagBytes) {
            return false;
        }
        const auto given = sealed.last<secure::kTagBytes>();
        // If the library refuses the call, it writes no tag, and this one must not match.
        auto& tag = secrets_.tag;
        tag[0] = ~given[0];
        IMB_AES256_GCM_DEC(manager_, &secrets_.key, &secrets_.context, as_output(out),
            as_input(sealed.data()), sealed.size() - secure::kTagBytes,
            as_input(nonce_of(secrets_.iv, counter).data()), as_input(covered.data()), covered.size(),
            as_output(tag.data()), tag.size());
        return CRYPTO_memcmp(tag.data(), given.data(), tag.size()) == 0;
    }

  private:
    struct Secrets {
        alignas(64) gcm_key_data key;  // The header aligns it only if LINUX is defined.
        gcm_context_data context;
        std::array<std::byte, secure::kTagBytes> tag;  // It would make a forged datagram valid.
        Iv iv;
    };

    Secrets secrets_{};
    const IMB_MGR* manager_;  // These calls only read its table of functions.
};

class IpsecMbCrypto final : public secure::Crypto {
  public:
    IpsecMbCrypto(const IMB_MGR& manager, secure::Crypto& others) : manager_(manager), others_(others) {}

    std::unique_ptr<secure::Cipher> cipher(std::span<const std::byte, secure::kSecretBytes> secret) override {
        return std::make_unique<IpsecMbCipher>(manager_, secret);
    }
    void random(std::span<std::byte> out) override { others_.random(out); }
    std::array<std::byte, 32> sha256(secure::Bytes bytes) override { return others_.sha256(bytes); }
    void wipe(std::span<std::byte> secret) override { others_.wipe(secret); }

  private:
    const IMB_MGR& manager_;
    secure::Crypto& others_;
};

template <class Function>
Function* find_function(void* library, const char* name) {
    return reinterpret_cast<Function*>(::dlsym(library, name));
}

std::string minor_version_text(unsigned version) {
    return std::to_string(version >> 16) + "." + std::to_string(version >> 8 & 0xff);
}

}  // namespace

Result<IpsecMb> load_ipsec_mb(secure::Crypto& others) {
    const std::string major = std::to_string(IMB_VERSION_NUM >> 16);
    const std::string file = "libIPSec_MB.so." + major;
    void* library = ::dlopen(file.c_str(), RTLD_NOW | RTLD_LOCAL);
    auto* version =
        library != nullptr ? find_function<decltype(imb_get_version)>(library, "imb_get_version") : nullptr;
    if (version == nullptr) {
        return fail(ErrorCode::kGeneric, file + " cannot be loaded: install libipsec-mb" + major);
    }
    // Expanded keys have grown within one major version, so the library must be that of the header.
    if (version() >> 8 != IMB_VERSION_NUM >> 8) {
        return fail(ErrorCode::kGeneric,
            "intel-ipsec-mb is " + minor_version_text(version()) + ", and this build is for " +
                minor_version_text(IMB_VERSION_NUM) + ": build Fulmar on this system");
    }
    auto* allocate = find_function<decltype(alloc_mb_mgr)>(library, "alloc_mb_mgr");
    auto* initialize = find_function<decltype(init_mb_mgr_auto)>(library, "init_mb_mgr_auto");
    auto* error_of = find_function<decltype(imb_get_errno)>(library, "imb_get_errno");
    const bool is_whole = allocate != nullptr && initialize != nullptr && error_of != nullptr;
    // Nothing here is ever freed, because a driver's threads may run while the process exits.
    static IMB_MGR* const manager = is_whole ? allocate(0) : nullptr;
    IMB_ARCH architecture = IMB_ARCH_NONE;
    if (manager != nullptr) {
        initialize(manager, &architecture);
    }
    if (architecture < IMB_ARCH_SSE || error_of(manager) != 0) {
        return fail(ErrorCode::kGeneric, "intel-ipsec-mb does not start on this processor");
    }
    static auto* const crypto = new IpsecMbCrypto(*manager, others);
    return IpsecMb{crypto, minor_version_text(IMB_VERSION_NUM)};
}

}  // namespace fulmar::drivers

#else

namespace fulmar::drivers {

Result<IpsecMb> load_ipsec_mb(secure::Crypto& /*others*/) {
    return fail(ErrorCode::kGeneric,
        "this build lacks intel-ipsec-mb: on x86, install libipsec-mb-dev and configure the build again");
}

}  // namespace fulmar::drivers

#endif
