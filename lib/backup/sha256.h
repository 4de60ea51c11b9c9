/// SHA-256, in the form that `sha256sum` prints.
/// threads: values.  source: FIPS 180-4.
#pragma once

#include <array>
#include <cstddef>
#include <openssl/sha.h>
#include <optional>
#include <span>
#include <string_view>

namespace fulmar::backup {

using Hash = std::array<std::byte, SHA256_DIGEST_LENGTH>;

class Sha256 {
  public:
    Sha256();

    void add(std::span<const std::byte> bytes);
    /// Returns the hash of all that was added so far.
    [[nodiscard]] Hash value() const;

  private:
    SHA256_CTX state_{};
};

[[nodiscard]] Hash sha256(std::span<const std::byte> bytes);

/// Returns nothing unless `text` is 64 hexadecimal digits.
[[nodiscard]] std::optional<Hash> parse_hash(std::string_view text);

}  // namespace fulmar::backup
