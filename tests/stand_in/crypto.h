/// Stands in for OpenSSL in simulations, unit tests and fuzzers. It is fast, a seed decides all that it does,
/// and it notices any accidental change. It protects nothing.
/// threads: one. All drivers of a test share one Crypto, which must outlive them.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/prng.h"
#include "secure/links.h"

namespace fulmar::stand_in {

inline constexpr std::string_view kRoles =
    "member *.member.test\ngateway *.gateway.test\noperator *.operator.test\nreader *.reader.test\n";

/// What a driver's `secure-dir` would hold. Authorities are numbers.
struct Identity {
    std::string name;
    std::uint8_t authority = 0;
    std::vector<std::uint8_t> trusted{0};
    std::uint32_t serial = 0;  ///< A renewed certificate has another.
    bool is_expired = false;
    std::size_t chain_bytes = 0;                ///< of intermediate certificates
    std::vector<std::byte> greeting_changes{};  ///< bits that a liar flips in what it writes inside TLS
};

/// Each argument changes the result, whatever the other is.
[[nodiscard]] constexpr std::uint64_t stir(std::uint64_t state, std::uint64_t word) {
    return std::rotl((state ^ word) * 0x9e3779b97f4a7c15ULL, 29) + 0x2545f4914f6cdd1dULL;
}
[[nodiscard]] std::uint64_t stir(std::uint64_t state, secure::Bytes bytes);
/// Fills the bytes with what follows from the seed.
void expand(std::uint64_t seed, std::span<std::byte> out);

class Crypto final : public secure::Crypto {
  public:
    explicit Crypto(std::uint64_t seed = 1) : prng_(seed, 41) {}

    void random(std::span<std::byte> out) override { expand(prng_.next(), out); }
    [[nodiscard]] std::array<std::byte, 32> sha256(secure::Bytes bytes) override;
    [[nodiscard]] std::unique_ptr<secure::Cipher> cipher(
        std::span<const std::byte, secure::kSecretBytes> secret) override;
    void wipe(std::span<std::byte> secret) override;

    /// Their flights are as long as those of TLS 1.3 with P-256.
    [[nodiscard]] std::shared_ptr<const secure::Credentials> credentials(Identity identity);
    [[nodiscard]] std::unique_ptr<secure::Links> links(
        Identity identity, const secure::LinkOptions& options = {}, std::string_view roles = kRoles);

    /// Counts the sealings whose counter was not above all earlier ones of the same secret, in any cipher.
    [[nodiscard]] std::uint64_t repeated_nonces() const { return repeated_nonces_; }
    /// Returns another cipher with the secret of the last sealing, for a peer that lies.
    [[nodiscard]] std::unique_ptr<secure::Cipher> last_sealer();

  private:
    class WordCipher;

    base::Prng prng_;
    std::map<std::uint64_t, std::uint64_t> next_counters_;  ///< by key
    std::uint64_t repeated_nonces_ = 0;
    std::uint64_t last_key_ = 0;
};

}  // namespace fulmar::stand_in
