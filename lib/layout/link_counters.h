/// A driver's counters of sealed links. All have the registration id 0, unless they say otherwise. A driver
/// without `secure-dir` has none of them, but makes kLinkLastRefusal when a peer first refuses it.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace fulmar::layout {

namespace counter_type {
/// A LinkMode. The label is `links: NAME ROLE MODE`, and ROLE is `none` for a driver that has lost its role.
inline constexpr std::int32_t kLinkMode = 7500;
inline constexpr std::int32_t kLinksUp = 7501;
inline constexpr std::int32_t kLinkHandshakes = 7502;  ///< that have given keys
/// One for each LinkRefusal, which is its registration id. The label is `links: refused NAME`.
inline constexpr std::int32_t kLinkRefusals = 7503;
/// Milliseconds since 1970, or 0. The label is `links: ` and the refusal's line.
inline constexpr std::int32_t kLinkLastRefusal = 7504;
/// When this driver's certificate or one above it expires first, in seconds since 1970.
inline constexpr std::int32_t kLinkCertificateExpiry = 7505;
/// 1 while changed files are not in force. The label is then `links: ` and the reason.
inline constexpr std::int32_t kLinkFilesRejected = 7506;
/// Packets that were sent or taken in the clear because the mode is not `require`.
inline constexpr std::int32_t kLinkPlainPackets = 7507;
/// When the last of those passed, in milliseconds since 1970, or 0.
inline constexpr std::int32_t kLinkLastPlainPacket = 7508;
/// It is 1, and exists only while an address that a channel names gets no link, because either end refuses.
/// The key is `host:port`, and the label is `links: ` and the refusal's line. A plain driver has these too.
inline constexpr std::int32_t kLinkRefusedAddress = 7509;
/// The label is `links: ` and the driver's `secure-dir`.
inline constexpr std::int32_t kLinkFolder = 7510;
/// When the certificate of the linked gateway or reader that is due first expires, in seconds since 1970. It
/// is 0 unless that one is due before this driver's own. The label is then `links: ` and that peer's name.
inline constexpr std::int32_t kLinkPeerCertificateExpiry = 7511;
/// Counts the times that a peer has told this driver that it is denied. Older drivers lack it.
inline constexpr std::int32_t kLinkDenials = 7512;
/// Handshakes that this driver has begun, and that have not ended. Older drivers lack it.
inline constexpr std::int32_t kLinkHandshakesOpen = 7513;
/// A client adds this one. From then on the driver tells its label to each peer that it denies.
inline constexpr std::int32_t kLinkOwnNotice = 7514;
/// It is 1 once a member that denies this driver has told it a notice.
inline constexpr std::int32_t kLinkHeardNotice = 7515;
/// One for each history in that notice. Its key is a NoticedHistory (link_notice.h).
inline constexpr std::int32_t kLinkHeardHistory = 7516;
/// The renewal_due_at() of those two, in seconds since 1970. Older drivers lack both.
inline constexpr std::int32_t kLinkCertificateDue = 7518;
inline constexpr std::int32_t kLinkPeerCertificateDue = 7519;
}  // namespace counter_type

inline constexpr std::int64_t kExpiryWarnedMax_s = std::int64_t{30} * 24 * 60 * 60;
/// Returns from when on a certificate's end is a trouble: in the last fifth of its life, and for at most 30
/// days. An authority that renews by itself has done so by then.  units: seconds since 1970
[[nodiscard]] constexpr std::int64_t renewal_due_at(std::int64_t begins_at, std::int64_t expires_at) {
    return expires_at - std::clamp<std::int64_t>((expires_at - begins_at) / 5, 0, kExpiryWarnedMax_s);
}

inline constexpr std::size_t kLinkNoticeMax = 255;
inline constexpr std::string_view kLinkLabelStart = "links: ";
/// The labels of a sealed image's counters end with this and its peer's name.
inline constexpr std::string_view kImagePeerMark = " link-peer=";

enum class LinkMode : std::uint8_t {
    kOff,
    kAccept,   ///< It takes both kinds of packets, answers in kind, and begins in the clear.
    kSend,     ///< It takes both kinds, answers in kind, and begins sealed.
    kRequire,  ///< It takes and sends only sealed packets.
};

[[nodiscard]] constexpr std::string_view link_mode_name(LinkMode mode) {
    constexpr std::array<std::string_view, 4> kNames{"off", "accept", "send", "require"};
    return static_cast<std::size_t>(mode) < kNames.size() ? kNames[static_cast<std::size_t>(mode)]
                                                          : "unknown";
}

/// The numbers travel in handshakes and name counters, so they never change.
enum class LinkRefusal : std::uint8_t {
    kPlain,
    kNoCertificate,
    kForeign,
    kExpired,
    kBadCertificate,
    kNoRole,
    kDenied,
    kWrongPeer,
    kNotOwner,
    kByPeer,
    kPeerIsPlain,
    kHandshake,
    kAbandoned,
    kBusy,
    kKeyLimit,
    kMalformed,
    kBadTag,
    kRepeated,
    kUnknownKey,
    kWrongAddress,
    kCount,
};
inline constexpr auto kLinkRefusalCount = static_cast<std::size_t>(LinkRefusal::kCount);

struct LinkRefusalWords {
    std::string_view name;
    std::string_view reason;  ///< about the other driver
    /// It is empty for what restarts and networks cause every day. Those refusals are only counted.
    std::string_view remedy;
};

inline constexpr std::array<LinkRefusalWords, kLinkRefusalCount> kLinkRefusalWords{{
    {"plain", "its packets are not sealed", "give it a `secure-dir`, with `secure` at send or require"},
    {"no-certificate", "it has no certificate", "give it a folder from `fulmar secure add`"},
    {"foreign", "its certificate is from another authority",
        "give both drivers folders of one deployment, or add that authority to authority.pem"},
    {"expired", "its certificate has expired or is not valid yet",
        "compare the clocks, and renew it with `fulmar secure renew` or your own authority"},
    {"bad-certificate", "its certificate is not usable",
        "issue one with a single DNS name, for both TLS clients and servers"},
    {"no-role", "its name has no role", "add the name to the file `roles`"},
    {"denied", "it is denied", "remove its `deny` line from the file `roles` if that is a mistake"},
    {"wrong-peer", "the channel is not for this peer",
        "compare its name and role with the channel's `peer=` and the setting `secure-peer`"},
    {"not-owner", "the stream belongs to another peer", "find out why it uses that stream's session id"},
    {"by-peer", "it has refused this driver", "look at its log"},
    {"peer-is-plain", "it has no sealed links", "give it a `secure-dir`"},
    {"handshake", "the handshake has failed", "check that both run Fulmar with TLS 1.3"},
    {"abandoned", "the handshake has stopped halfway", ""},
    {"busy", "this driver has its maximum of links or handshakes", "let programs share drivers"},
    {"key-limit", "its keys are used up and were not renewed", "look for the handshake that fails"},
    {"malformed", "a packet is malformed", ""},
    {"bad-tag", "a packet was changed, or its port was translated",
        "keep the number of a forwarded port, and check the network"},
    {"repeated", "a packet came twice or too late", ""},
    {"unknown-key", "a packet has an unknown key", ""},
    {"wrong-address", "a packet came from an address that it has not proven", ""},
}};

[[nodiscard]] constexpr const LinkRefusalWords& words_of(LinkRefusal refusal) {
    return kLinkRefusalWords[static_cast<std::size_t>(refusal)];
}

}  // namespace fulmar::layout
