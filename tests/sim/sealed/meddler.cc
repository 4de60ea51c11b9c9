#include "tests/sim/sealed/meddler.h"

#include <utility>

#include "secure/format.h"
#include "tests/stand_in/crypto.h"

namespace fulmar::sim {
namespace {

constexpr std::size_t kDatagramsRemembered = 64;
/// Packets without a seal are few, so so many times more of them are copied.
constexpr double kLinkPacketBias = 5;

}  // namespace

Meddler::Meddler(std::uint64_t seed, SimNet& net, SealedCounts& counts, bool may_spoil_handshakes)
    : draws_(seed, 43),
      net_(net),
      counts_(counts),
      share_(draws_.chance(0.2) ? 0 : draws_.unit() * 0.06),
      spoils_handshakes_(draws_.chance(0.3) && may_spoil_handshakes) {}

bool Meddler::meddle(
    const port::Endpoint& source, const port::Endpoint& to, std::span<const std::byte> bytes) {
    const auto link_packet = secure::LinkPacket::read(bytes);
    if (!draws_.chance(link_packet ? share_ * kLinkPacketBias : share_)) {
        return false;
    }
    Datagram copy{source, to, {bytes.begin(), bytes.end()}};
    remember(copy);
    const bool is_piece = link_packet && bytes.size() >= secure::LinkPacket::kPieceHeaderBytes;
    const double draw = draws_.unit();
    const bool damages = draw < 0.3 && (!is_piece || spoils_handshakes_);
    if (damages) {
        ++counts_[damage(copy)];
    } else if (draw < 0.45) {
        copy = remembered_[draws_.below(remembered_.size())];
        ++counts_[SealedCount::packet_replayed];
    } else if (draw < 0.9) {
        ++counts_[misdirect(copy)];
    } else {
        forge_link_packet(copy);
        ++counts_[SealedCount::link_packet_forged];
    }
    net_.inject(copy.source, copy.to, copy.bytes);
    counts_[SealedCount::handshake_spoilt] += damages && is_piece ? 1 : 0;
    return damages && is_piece;
}

void Meddler::remember(Datagram datagram) {
    if (remembered_.size() < kDatagramsRemembered) {
        remembered_.push_back(std::move(datagram));
    } else {
        remembered_[draws_.below(remembered_.size())] = std::move(datagram);
    }
}

SealedCount Meddler::damage(Datagram& datagram) {
    std::vector<std::byte>& bytes = datagram.bytes;
    if (draws_.chance(0.3)) {
        bytes.resize(1 + draws_.below(bytes.size() - 1));
        return SealedCount::packet_cut;
    }
    const std::size_t reach = draws_.chance(0.4) ? secure::kSealedHeaderBytes : bytes.size();
    std::byte& changed = bytes[draws_.below(reach)];
    changed ^= std::byte{1} << draws_.below(8);
    return SealedCount::packet_changed;
}

SealedCount Meddler::misdirect(Datagram& datagram) {
    const Datagram& other = remembered_[draws_.below(remembered_.size())];
    const double draw = draws_.unit();
    if (draw < 0.3 && other.source != datagram.source) {
        // Half keep their port, as the answer of a host with two addresses does.
        datagram.source = {other.source.ip, draw < 0.15 ? other.source.port : datagram.source.port};
        return SealedCount::source_forged;
    }
    if (draw < 0.8 && other.to != datagram.to) {
        const bool is_same_host = other.to.ip == datagram.to.ip;
        datagram.to = other.to;
        return is_same_host ? SealedCount::sent_to_other_port : SealedCount::sent_to_other_host;
    }
    std::swap(datagram.source, datagram.to);
    return SealedCount::packet_reflected;
}

/// It answers the datagram. "Unknown key" names the key that is in use.
void Meddler::forge_link_packet(Datagram& datagram) {
    using Type = secure::LinkPacket::Type;
    secure::LinkPacket packet{
        .type = static_cast<Type>(draws_.between(1, static_cast<int>(Type::kLinksOnly))),
        .number = draws_.next(),
        .run = {draws_.next(), draws_.next()}};
    stand_in::expand(draws_.next(), packet.cookie);
    if (draws_.chance(0.4)) {
        packet.type = Type::kUnknownKey;
        packet.number = base::load_le<std::uint32_t>(datagram.bytes.data(), 0) & secure::word::kKeyNumber;
    } else if (packet.type == Type::kToServer || packet.type == Type::kToClient) {
        packet.data = packet.cookie;
    }
    secure::LinkPacket::Buffer buffer;
    const secure::Bytes bytes = packet.write(buffer);
    datagram = {datagram.to, datagram.source, {bytes.begin(), bytes.end()}};
}

}  // namespace fulmar::sim
