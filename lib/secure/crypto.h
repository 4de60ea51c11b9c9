/// All that sealed links need of a cryptographic library. OpenSSL provides it, and the simulator has a
/// stand-in.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "layout/link_counters.h"

namespace fulmar::secure {

using Bytes = std::span<const std::byte>;
using layout::LinkRefusal;

inline constexpr std::size_t kKeyBytes = 32;
inline constexpr std::size_t kIvBytes = 12;
inline constexpr std::size_t kTagBytes = 16;
/// A key, and then its IV.
inline constexpr std::size_t kSecretBytes = kKeyBytes + kIvBytes;

/// AES-256-GCM under one key. The nonce is the IV xor the counter, which is big-endian and padded on the
/// left. Neither call allocates. threads: one at a time.
class Cipher {
  public:
    virtual ~Cipher() = default;

    /// Writes the encrypted bytes and then the tag. `out` may be where `plain` begins. Returns false if the
    /// library has failed.
    [[nodiscard]] virtual bool seal(std::uint64_t counter, Bytes covered, Bytes plain, std::byte* out) = 0;
    /// `sealed` ends with its tag. Returns false if the tag is wrong, and `out` must then not be read.
    [[nodiscard]] virtual bool open(std::uint64_t counter, Bytes covered, Bytes sealed, std::byte* out) = 0;
    /// The next call will probably seal, or open, with this counter. The cipher may begin that now.
    virtual void expect(bool /*seals*/, std::uint64_t /*counter*/) {}
};

/// threads: one at a time.
class Crypto {
  public:
    virtual ~Crypto() = default;

    /// Fills the bytes in a way that nobody can predict. It ends the process if it cannot.
    virtual void random(std::span<std::byte> out) = 0;
    [[nodiscard]] virtual std::array<std::byte, 32> sha256(Bytes bytes) = 0;
    /// Returns null if the library has failed.
    [[nodiscard]] virtual std::unique_ptr<Cipher> cipher(std::span<const std::byte, kSecretBytes> secret) = 0;
    /// Overwrites a secret in a way that no compiler removes.
    virtual void wipe(std::span<std::byte> secret) = 0;
};

struct Certificate {
    std::string name;         ///< its one DNS name, which passes port::is_peer_name
    std::string fingerprint;  ///< SHA-256 of its DER, as 64 hexadecimal digits in lower case
    /// Further ones that deny it: of the authorities above it, and of each one's twin. Anybody can make the
    /// twin of an ECDSA signature, and so of its certificate.
    std::vector<std::string> other_fingerprints{};
    /// When it or one above it expires first.  units: seconds since 1970
    std::int64_t expires_at = INT64_MAX;
    /// When it or one above it is first overdue for renewal.  units: seconds since 1970
    std::int64_t due_at = INT64_MAX;
};

struct Refusal {
    LinkRefusal reason = LinkRefusal::kHandshake;
    std::string name{};      ///< of the peer, as far as it is known; it may be unverified
    std::string detail{};    ///< such as a date, or the peer's own reason
    bool is_denial = false;  ///< A verified peer that this driver has called says that it is denied.
};

/// Returns the detail of kByPeer, if the peer has had this reason.
[[nodiscard]] inline std::string peers_reason(LinkRefusal reason) {
    const layout::LinkRefusalWords& words = layout::words_of(reason);
    return std::string(words.reason) + (words.remedy.empty() ? "" : "; ") + std::string(words.remedy);
}

/// One end of a TLS 1.3 connection whose bytes the caller carries. Both ends show certificates. There is no
/// resumption and no early data. threads: one at a time.
class TlsSession {
  public:
    virtual ~TlsSession() = default;

    /// Takes bytes from the wire, and does all that they allow. A client begins with an empty call.
    virtual void receive(Bytes bytes) = 0;
    /// Appends what is to go to the wire. After a failure that is the alert.
    virtual void take_output(std::vector<std::byte>& out) = 0;
    /// It is set when this end has given up, or has got an alert (kByPeer, with peers_reason).
    [[nodiscard]] virtual const std::optional<Refusal>& failure() const = 0;
    /// It is set once this end's handshake is complete. A client's is complete before the server has judged
    /// its certificate.
    [[nodiscard]] virtual const std::optional<Certificate>& peer() const = 0;

    // These three need peer().
    virtual void write(Bytes bytes) = 0;
    /// Appends what the peer has written.
    virtual void take_input(std::vector<std::byte>& out) = 0;
    /// The exporter of RFC 8446, 7.5, with an empty context. Returns false if the library has failed.
    [[nodiscard]] virtual bool export_secrets(std::string_view label, std::span<std::byte> out) = 0;
};

/// A driver's key and certificate, and the authorities that it trusts. They never change. A session may
/// outlive them. threads: one at a time.
class Credentials {
  public:
    virtual ~Credentials() = default;

    [[nodiscard]] virtual const Certificate& own() const = 0;
    /// The fingerprints of the trusted authorities, in ascending order.
    [[nodiscard]] virtual const std::vector<std::string>& authorities() const = 0;
    /// Returns null if the library has failed.
    [[nodiscard]] virtual std::unique_ptr<TlsSession> begin(bool is_server) const = 0;
};

}  // namespace fulmar::secure
