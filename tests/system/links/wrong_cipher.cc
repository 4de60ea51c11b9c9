// Stands in for intel-ipsec-mb. It starts well, and then encrypts nothing. WRONG_CIPHER_VERSION gives it
// another version.
#include <cstdlib>
#include <cstring>
#include <intel-ipsec-mb.h>

unsigned imb_get_version() {
    const char* version = std::getenv("WRONG_CIPHER_VERSION");  // NOLINT(concurrency-mt-unsafe)
    return version != nullptr ? static_cast<unsigned>(std::strtoul(version, nullptr, 16)) : IMB_VERSION_NUM;
}

IMB_MGR* alloc_mb_mgr(uint64_t /*flags*/) {
    static IMB_MGR manager;
    return &manager;
}

int imb_get_errno(IMB_MGR* /*mb_mgr*/) {
    return 0;
}

void init_mb_mgr_auto(IMB_MGR* state, IMB_ARCH* arch) {
    *arch = IMB_ARCH_SSE;
    state->gcm256_pre = [](auto...) {};
    state->gcm256_enc = state->gcm256_dec = [](auto, auto, uint8_t* out, const uint8_t* in, uint64_t length,
                                                auto...) { std::memcpy(out, in, length); };
}
