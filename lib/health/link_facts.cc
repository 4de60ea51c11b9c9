#include "health/link_facts.h"

#include <algorithm>

#include "base/units.h"
#include "observe/counters.h"

namespace fulmar::health {
namespace {

constexpr std::int64_t kDay_s = std::int64_t{24} * 60 * 60;
/// Even an idle stream sends several packets a second.
constexpr std::int64_t kPlainFlowsFor_ms = 5'000;
constexpr std::int64_t kRefusalShownFor_ms = 60'000;

std::string next_word(std::string_view& text) {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(text.size(), word.size() + 1));
    return std::string(word);
}

}  // namespace

std::string_view link_text(std::string_view label) {
    return label.substr(label.starts_with(layout::kLinkLabelStart) ? layout::kLinkLabelStart.size() : 0);
}

std::string refused_address(const observe::CounterView& counter) {
    const std::string_view key(reinterpret_cast<const char*>(counter.key.data()), counter.key.size());
    return std::string(key.substr(0, key.find('\0')));
}

std::optional<Trouble> expiry_trouble(std::int64_t expires_at, std::int64_t due_at, std::int64_t now) {
    if (expires_at <= now) {
        return Trouble{Kind::kCertificateExpired};
    }
    const std::int64_t left = expires_at - now;
    if (due_at != 0 ? now < due_at : left > layout::kExpiryWarnedMax_s) {
        return std::nullopt;
    }
    return Trouble{Kind::kCertificateExpiring}.with(
        "time", left < kDay_s ? "less than a day" : base::count_text(left / kDay_s, "day"));
}

void LinkFacts::read(const observe::CounterView& counter, std::int64_t now_ms) {
    namespace type = layout::counter_type;
    if (counter.value <= 0) {
        return;
    }
    std::string_view text = link_text(counter.label);
    switch (counter.type_id) {
        case type::kLinkMode:
            mode = static_cast<layout::LinkMode>(std::min<std::int64_t>(counter.value, UINT8_MAX));
            name = next_word(text);
            role = next_word(text);
            if (role == "none") {
                found.push_back(Trouble{Kind::kRoleLost}.with("name", name));
            }
            break;
        case type::kLinksUp: links = counter.value; break;
        case type::kLinkPlainPackets: plain_packets = counter.value; break;
        case type::kLinkLastPlainPacket: last_plain_packet_ms = counter.value; break;
        case type::kLinkCertificateExpiry:
            expires_at = counter.value;
            if (expires_at <= now_ms / 1000) {
                found.push_back(Trouble{Kind::kCertificateExpired});
            }
            break;
        case type::kLinkCertificateDue: due_at = counter.value; break;
        case type::kLinkPeerCertificateExpiry:
            peer_name = text;
            peer_expires_at = counter.value;
            break;
        case type::kLinkPeerCertificateDue: peer_due_at = counter.value; break;
        case type::kLinkFilesRejected:
            found.push_back(Trouble{Kind::kSecureFilesRejected}.with("reason", text));
            break;
        case type::kLinkLastRefusal:
            // An older tool takes an unknown kind for a warning, unless it is mild.
            if (counter.value > now_ms - kRefusalShownFor_ms) {
                found.push_back(Trouble{Kind::kPeersRefused}.with("reason", text).when("mild", true));
            }
            break;
        case type::kLinkRefusedAddress:
            refused[refused_address(counter)] = {counter.id, std::string(text)};
            break;
        default: break;
    }
}

Troubles troubles_of(const LinkFacts& of, std::int64_t now_ms, std::string_view member) {
    using layout::LinkMode;
    Troubles all = of.found;
    if (const auto own = expiry_trouble(of.expires_at, of.due_at, now_ms / 1000);
        own && own->kind == Kind::kCertificateExpiring) {
        all.push_back(*own);
    }
    if (auto peers = expiry_trouble(of.peer_expires_at, of.peer_due_at, now_ms / 1000);
        peers && of.peer_expires_at > 0) {
        peers->kind = Kind::kPeerCertificateExpiring;
        all.push_back(peers->with("name", of.peer_name));
    }
    if (of.mode == LinkMode::kAccept || of.mode == LinkMode::kSend) {
        all.push_back(Trouble{Kind::kLinksNotRequired}
                          .with("mode", layout::link_mode_name(of.mode))
                          .when("accepts", of.mode == LinkMode::kAccept)
                          .when("flows", of.last_plain_packet_ms > now_ms - kPlainFlowsFor_ms));
    }
    for (const auto& [address, refusal] : of.refused) {
        all.push_back(Trouble{Kind::kLinkRefused}
                          .with("address", address)
                          .with("reason", refusal.line)
                          .when("mild", !member.empty()));
    }
    for (Trouble& each : all) {
        each.subject = member;
    }
    std::ranges::stable_sort(all, {}, &Trouble::kind);
    return all;
}

}  // namespace fulmar::health
