// What each packet passes, and the keys that it needs.
#include "secure/sealer.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"

namespace fulmar::secure {
namespace {

/// The keeper hears of one refusal of each reason in this time.
constexpr Duration kTellingInterval = milliseconds(100);
/// It hears of one plain packet in this time, so that the log names who has missed a round.
constexpr Duration kPlainTellingInterval = seconds(10);
/// A station takes a server's pieces for so long after it has sent a client's.
constexpr Duration kClientTime = seconds(10);

[[gnu::noinline]] Bytes with_zeros(const port::TxPacket& packet, std::byte* out) {
    std::memcpy(out, packet.bytes, packet.length);
    std::memset(out + packet.length, 0, packet.zeros);
    return {out, std::size_t{packet.length} + packet.zeros};
}

}  // namespace

Sealer::Sealer(
    Side side, const LinkOptions& options, const RunId& run, Cookies cookies, Post& post, Journal& journal)
    : side_(side),
      options_(options),
      run_(run),
      cookies_(std::move(cookies)),
      post_(post),
      journal_(journal) {}

void Sealer::add(Station& station, port::PacketQueue& queue) {
    FULMAR_SIM_ASSERT(&station.sealer == this && !stations_.contains(station.number),
        "a station is added once, to its own agent's sealer");
    station.number = ++last_station_;
    station.queue = &queue;
    stations_[station.number] = &station;
}

/// Another thread destroys the station, so it must not keep a link.
void Sealer::remove(Station& station) {
    FULMAR_SIM_ASSERT(stations_.contains(station.number), "only a station that was added is removed");
    stations_.erase(station.number);
    station.recent = nullptr;
    station.paths.clear();
}

[[gnu::flatten]] port::TxPacket Sealer::seal(
    Instant now, Station& station, const port::TxPacket& packet, std::byte* out) {
    Path* path = station.find(packet.destination);
    Keys* keys = path != nullptr ? path->keys() : nullptr;
    if (keys == nullptr) [[unlikely]] {
        return send_without_keys(now, station, packet);
    }
    FULMAR_SIM_ASSERT(keys->is_confirmed && keys->link == path->link,
        "a path seals with keys of its link that the peer has too");
    path->idle_sweeps = 0;
    if (path->link->wants_keys || (station.request.dials && now - path->heard > kSilence)) [[unlikely]] {
        ask(now, station, packet.destination, *path);
    }
    const std::size_t length = seal_with(*keys, path->far_side, 0, station, packet.destination,
        packet.zeros == 0 ? Bytes(packet.bytes, packet.length) : with_zeros(packet, out + kSealedHeaderBytes),
        out);
    if (length == 0) [[unlikely]] {
        refuse(now, LinkRefusal::kKeyLimit, packet.destination, path->link->facts->peer);
    }
    return {
        out, static_cast<std::uint32_t>(length), packet.binding, packet.destination, 0, packet.is_to_socket};
}

/// Returns the datagram's length, or 0 if the key may seal no more. No counter is used twice, whatever
/// becomes of the datagram.
std::size_t Sealer::seal_with(Keys& keys, Side to, std::uint32_t flags, const Station& station,
    const port::Endpoint& address, Bytes plain, std::byte* out) {
    Keys::Outgoing& key = keys.outgoing[index_of(to)];
    if (key.counter >= options_.key_packets_max / 2 || key.bytes >= options_.key_bytes_max / 2) [[unlikely]] {
        keys.link->wants_keys = keys.link->wants_keys || keys.link->sealing == &keys;
        if (key.counter >= options_.key_packets_max || key.bytes + plain.size() > options_.key_bytes_max) {
            return 0;
        }
    }
    if (owner_.is_ancestor()) [[unlikely]] {
        return 0;  // A forked child would use its parent's next counters.
    }
    FULMAR_SIM_ASSERT(keys.peer_number != 0 && keys.peer_number <= word::kKeyNumber,
        "a key's number sets none of the header's flags");
    const bool dials = station.request.dials;
    const std::uint32_t first = word::kMark | flags | keys.peer_number | (dials ? 0 : word::kAnswers) |
                                (side_ == Side::kReceiver ? word::kFromReceiver : 0);
    const std::uint32_t counter = key.counter++;
    FULMAR_SIM_ASSERT(counter < key.counter && key.counter <= options_.key_packets_max,
        "a counter never wraps, so no nonce is used twice");
    key.bytes += plain.size();
    last_sealed_ = &key;
    const Covered covered = covered_bytes(first, counter, dials ? address.port : station.port);
    std::memcpy(out, covered.data(), kSealedHeaderBytes);
    return key.cipher->seal(counter, covered, plain, out + kSealedHeaderBytes) ? plain.size() + kSealingBytes
                                                                               : 0;
}

bool Sealer::open(Instant now, Station& station, port::RxPacket& packet, std::byte* out) {
    const DatagramKind kind = kind_of({packet.bytes, packet.length});
    if (station.request.is_plain || kind == DatagramKind::kPlain) [[unlikely]] {
        return take_plain(now, station, packet, out);
    }
    if (kind == DatagramKind::kLinkPacket) [[unlikely]] {
        on_link_packet(now, station, packet);
        return false;
    }
    return open_sealed(now, station, packet, out);
}

inline bool Sealer::open_sealed(Instant now, Station& station, port::RxPacket& packet, std::byte* out) {
    if (packet.length <= kSealingBytes) [[unlikely]] {
        refuse(now, LinkRefusal::kMalformed, packet.source);
        return false;
    }
    const auto first = base::load_le<std::uint32_t>(packet.bytes, 0);
    const auto counter = base::load_le<std::uint32_t>(packet.bytes, sizeof first);
    Keys* keys = find_keys(first & word::kKeyNumber);
    if (keys == nullptr) [[unlikely]] {
        refuse(now, LinkRefusal::kUnknownKey, packet.source);
        send(now, station, packet.source,
            LinkPacket{.type = LinkPacket::Type::kUnknownKey, .number = first & word::kKeyNumber});
        return false;
    }
    const LinkPeer* peer = keys->link->facts->peer;
    const Side side = (first & word::kFromReceiver) != 0 ? Side::kReceiver : Side::kSender;
    Keys::Incoming& key = keys->incoming[index_of(side)];
    const bool answers = (first & word::kAnswers) != 0;
    const bool is_unasked = answers && !station.request.dials;
    if (is_unasked || !key.window.is_fresh(counter)) [[unlikely]] {
        refuse(now, is_unasked ? LinkRefusal::kWrongAddress : LinkRefusal::kRepeated, packet.source, peer);
        return false;
    }
    if (FULMAR_PLANTED(kWindowMovedEarly)) {
        key.window.add(counter);
    }
    const Covered covered = covered_bytes(first, counter, answers ? packet.source.port : station.port);
    const Bytes sealed = Bytes(packet.bytes, packet.length).subspan(kSealedHeaderBytes);
    if (!key.cipher->open(counter, covered, sealed, out)) [[unlikely]] {
        refuse(now, LinkRefusal::kBadTag, packet.source, peer);
        return false;
    }
    last_opened_ = &key;
    if (!keys->is_confirmed) [[unlikely]] {
        post_.to_keeper.offer(Confirm{keys->own_number});
        confirm(now, *keys);
    }
    FULMAR_SIM_ASSERT(
        FULMAR_PLANTED(kWindowMovedEarly) || key.window.is_fresh(counter), "a packet is accepted once");
    const std::size_t length = sealed.size() - kTagBytes;
    if ((first & word::kSignal) != 0) [[unlikely]] {
        key.window.add(counter);
        on_signal(now, station, packet.source, *keys, side, {out, length});
        return false;
    }
    auto* path = station.find_if(
        packet.source, [&](const Path& each) { return each.link == keys->link; }, answers);
    if (path == nullptr) [[unlikely]] {
        challenge(now, station, packet, *keys, side);
        return false;
    }
    FULMAR_SIM_ASSERT(
        admits(station, *keys->link->facts), "a path leads only to a peer that its channel admits");
    key.window.add(counter);  // Only now, or a copy from another address would spoil its original.
    path->second.heard = now;
    path->second.idle_sweeps = 0;
    packet.bytes = out;
    packet.length = static_cast<std::uint32_t>(length);
    packet.peer = peer;
    return true;
}

bool Sealer::take_plain(Instant now, Station& station, port::RxPacket& packet, std::byte* out) {
    if (!station.request.is_plain) {
        if (options_.mode == LinkMode::kRequire) {
            refuse(now, LinkRefusal::kPlain, packet.source);
            if (packet.length >= LinkPacket::kShortBytes && may_answer_plain(now)) {
                send(now, station, packet.source, LinkPacket{.type = LinkPacket::Type::kLinksOnly});
            }
            return false;
        }
        base::count(plain_packets_);
        if (options_.mode == LinkMode::kSend && now >= next_plain_telling_) {
            next_plain_telling_ = now + kPlainTellingInterval;
            post_.to_keeper.offer(TookPlain{packet.source});
        }
        // The peer at this address has gone back a round.
        const Path* path = station.request.dials ? nullptr : station.find(packet.source);
        if (path != nullptr && now - path->heard > kSilence) {
            station.recent = nullptr;
            station.paths.erase(packet.source);
        }
    }
    packet.bytes = static_cast<std::byte*>(std::memcpy(out, packet.bytes, packet.length));
    packet.peer = nullptr;
    return true;
}

bool Sealer::may_answer_plain(Instant now) {
    if (now >= next_plain_answers_) {
        next_plain_answers_ = now + kTellingInterval;
        plain_answers_left_ = kPlainAnswersMax;
    }
    if (plain_answers_left_ == 0) {
        return false;
    }
    --plain_answers_left_;
    return true;
}

inline Keys* Sealer::find_keys(std::uint32_t number) {
    if (recent_keys_ == nullptr || recent_keys_->own_number != number) {
        const auto found = keys_.find(number);
        recent_keys_ = found == keys_.end() ? nullptr : found->second.get();
    }
    return recent_keys_;
}

[[gnu::noinline]] void Sealer::refuse(Instant now, LinkRefusal reason, const port::Endpoint& address,
    const LinkPeer* peer, std::string_view detail) {
    journal_.count(reason);
    Instant& next = next_telling_[static_cast<std::size_t>(reason)];
    if (now >= next && !layout::words_of(reason).remedy.empty()) {
        next = now + kTellingInterval;
        post_.to_keeper.offer(
            Refused{address, {reason, peer != nullptr ? peer->name : "", std::string(detail)}});
    }
}

// ---- letters ---------------------------------------------------------------------------------------

void Sealer::do_chores(Instant now) {
    while (const auto letter = post_.to_sealer.take()) {
        std::visit([&](auto& each) { read(now, each); }, *letter);
    }
    if (now >= next_sweep_) {
        post_.to_keeper.flush();
        sweep(now);
    }
}

void Sealer::read(Instant now, Piece& piece) {
    if (const auto found = stations_.find(piece.place.station); found != stations_.end()) {
        found->second->is_client_until = now + kClientTime;
        send(now, *found->second, piece.place.address, piece.bytes);
    }
}

void Sealer::read(Instant /*now*/, AddKeys& added) {
    std::shared_ptr<Link>& link = links_[added.link->run];
    FULMAR_SIM_ASSERT(link == nullptr || link->facts == added.link, "a run has one link at a time");
    if (link == nullptr) {
        link = std::make_shared<Link>(Link{.facts = std::move(added.link)});
    }
    ++link->keys;
    added.keys->link = link;
    const std::uint32_t number = added.keys->own_number;
    FULMAR_ASSERT(!keys_.contains(number), "the keeper drops keys before it gives their number to others");
    keys_[number] = std::move(added.keys);
}

void Sealer::read(Instant now, Confirm& confirmed) {
    if (Keys* keys = find_keys(confirmed.key_number)) {
        confirm(now, *keys);
    }
}

void Sealer::confirm(Instant now, Keys& keys) {
    keys.is_confirmed = true;
    Link& link = *keys.link;
    if (link.sealing == nullptr || link.sealing->rank < keys.rank) {
        link.sealing = &keys;
        link.wants_keys = false;
        join_awaiting(now);
    }
}

void Sealer::read(Instant /*now*/, DropKeys& dropped) {
    const Keys* keys = find_keys(dropped.key_number);
    if (keys == nullptr) {
        return;
    }
    Link& link = *keys->link;
    link.sealing = link.sealing == keys ? nullptr : link.sealing;
    FULMAR_SIM_ASSERT(link.keys > (link.sealing != nullptr ? 1 : 0), "a link counts all its keys");
    if (--link.keys == 0) {
        links_.erase(link.facts->run);
    }
    recent_keys_ = nullptr;
    last_sealed_ = nullptr;
    last_opened_ = nullptr;
    keys_.erase(dropped.key_number);
}

void Sealer::read(Instant /*now*/, Renew& renew) {
    if (const auto link = find_link(renew.run)) {
        link->wants_keys = true;
    }
}

std::shared_ptr<Link> Sealer::find_link(const RunId& run) const {
    const auto found = links_.find(run);
    return found != links_.end() && found->second->sealing != nullptr ? found->second : nullptr;
}

}  // namespace fulmar::secure
