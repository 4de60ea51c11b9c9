/// The bytes of sealed links. apps/manual/reference/link-format.md describes them for a reviewer.
/// threads: pure functions.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/bytes.h"
#include "port/packet_port.h"
#include "secure/crypto.h"

namespace fulmar::secure {

inline constexpr std::string_view kAlpnName = "fulmar-link/1";
inline constexpr std::string_view kExporterLabel = "EXPERIMENTAL-fulmar-link-1";

/// The agent that a binding belongs to. Each has keys of its own.
using Side = port::PacketPort::Role;
inline constexpr std::array kSides{Side::kSender, Side::kReceiver};
[[nodiscard]] constexpr std::size_t index_of(Side side) {
    return static_cast<std::size_t>(side);
}

/// A handshake exports one secret for each direction and each pair of sides.
inline constexpr std::size_t kSecretsPerHandshake = 8;
[[nodiscard]] constexpr std::size_t secret_index(bool is_from_server, Side from, Side to) {
    return (is_from_server ? 4 : 0) + 2 * index_of(from) + index_of(to);
}

/// One run of one driver. It includes a hash of the driver's name, so that no other peer can claim it.
struct RunId {
    std::uint64_t random = 0;
    std::uint64_t name_hash = 0;

    auto operator<=>(const RunId&) const = default;
};
[[nodiscard]] std::uint64_t name_hash(Crypto& crypto, std::string_view name);

inline constexpr std::size_t kCookieBytes = sizeof(std::uint64_t) + kTagBytes;
using Cookie = std::array<std::byte, kCookieBytes>;

// ---- sealed datagrams ------------------------------------------------------------------------------

inline constexpr std::size_t kSealedHeaderBytes = 8;
inline constexpr std::size_t kSealingBytes = kSealedHeaderBytes + kTagBytes;

/// The bits of a datagram's first word.
namespace word {
inline constexpr std::uint32_t kMark = 1U << 31;          ///< A plain driver reads a negative frame length.
inline constexpr std::uint32_t kAnswers = 1U << 30;       ///< The tag covers the source's port.
inline constexpr std::uint32_t kFromReceiver = 1U << 29;  ///< the side that has sealed it
inline constexpr std::uint32_t kSignal = 1U << 28;        ///< It holds a Signal, and no frames.
inline constexpr std::uint32_t kKeyNumber = kSignal - 1;  ///< chosen by who opens it; never 0
}  // namespace word

enum class DatagramKind : std::uint8_t { kPlain, kSealed, kLinkPacket };

[[nodiscard]] inline DatagramKind kind_of(Bytes datagram) {
    const std::uint32_t first =
        datagram.size() < sizeof first ? 0 : base::load_le<std::uint32_t>(datagram.data(), 0);
    return first < word::kMark    ? DatagramKind::kPlain
           : first == word::kMark ? DatagramKind::kLinkPacket
                                  : DatagramKind::kSealed;
}

/// What the tag covers beside the content: the header, and the port that the channel dials.
using Covered = std::array<std::byte, kSealedHeaderBytes + sizeof(std::uint16_t)>;

[[nodiscard]] inline Covered covered_bytes(std::uint32_t first, std::uint32_t counter, std::uint16_t port) {
    Covered covered;
    base::store_le(covered.data(), 0, first);
    base::store_le(covered.data(), sizeof first, counter);
    base::store_le(covered.data(), kSealedHeaderBytes, port);
    return covered;
}

/// What two ports tell each other under a link's keys, about one address.
struct Signal {
    enum class Type : std::uint8_t {
        kChallenge = 1,  ///< "Return this cookie if you are at this address."
        kProof,          ///< returns the cookie of a challenge or an answer
        kWrongPeer,      ///< "This channel is not for you."
    };
    static constexpr std::size_t kBytes = 1 + kCookieBytes;

    Type type = Type::kChallenge;
    Cookie cookie{};

    [[nodiscard]] static std::optional<Signal> read(Bytes bytes);
    [[nodiscard]] std::array<std::byte, kBytes> write() const;
};

// ---- packets without a seal ------------------------------------------------------------------------

/// Nothing in these is trusted.
struct LinkPacket {
    enum class Type : std::uint8_t {
        kQuestion = 1,  ///< number
        kAnswer,        ///< the question's number, side, run, cookie
        kToServer,      ///< the handshake's number, run, the server's cookie, index, acknowledged, data
        kToClient,      ///< the handshake's number, index, acknowledged, data
        kUnknownKey,    ///< the key's number
        kNoLinks,       ///< the question's number; from a plain driver
        kLinksOnly,     ///< to the source of a plain packet
    };
    static constexpr std::size_t kShortBytes = 16;
    static constexpr std::size_t kAnswerBytes = 56;  ///< A question is as long.
    static constexpr std::size_t kPieceHeaderBytes = 60;
    static constexpr std::size_t kBytesMax = 1200;
    static constexpr std::size_t kDataMax = kBytesMax - kPieceHeaderBytes;
    using Buffer = std::array<std::byte, kBytesMax>;

    Type type = Type::kQuestion;
    Side side = Side::kSender;
    std::uint64_t number = 0;
    RunId run{};
    Cookie cookie{};
    std::uint16_t index = 0;
    std::uint16_t acknowledged = 0;  ///< so many pieces have arrived
    Bytes data{};                    ///< A piece without any only acknowledges.

    [[nodiscard]] static std::optional<LinkPacket> read(Bytes datagram);
    [[nodiscard]] Bytes write(Buffer& buffer) const;
};

// ---- inside TLS ------------------------------------------------------------------------------------

/// The one message of each end. The client's comes first, unless the server refuses.
struct Greeting {
    static constexpr std::size_t kBytes = 32;
    static constexpr std::uint64_t kGenerationMax = std::uint64_t{1} << 62;

    std::optional<LinkRefusal> refusal{};
    std::uint32_t key_number = 0;
    std::uint64_t generation = 0;  ///< one more than of any keys that this end has with the other
    RunId run{};
    std::uint8_t notice_length = 0;  ///< So many bytes follow a denial.

    [[nodiscard]] static std::optional<Greeting> read(Bytes bytes);
    [[nodiscard]] std::array<std::byte, kBytes> write() const;
};

}  // namespace fulmar::secure
