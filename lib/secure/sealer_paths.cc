// How a binding finds out who is at an address, and when it forgets that.
#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "base/plant.h"
#include "secure/sealer.h"

namespace fulmar::secure {
namespace {

using PacketType = LinkPacket::Type;

/// Packets that are offered prompt a path's questions, but no more often than this.
constexpr Duration kQuestionInterval = milliseconds(20);
/// A path that has keys goes on meanwhile, so it asks less often.
constexpr Duration kDoubtInterval = milliseconds(80);
/// A held frame is repeated by its stream before this time is over.
constexpr Duration kHeldTime = milliseconds(150);
constexpr Duration kSweepInterval = seconds(1);
/// A path is forgotten after so many sweeps without a packet. Streams forget a silent address earlier.
constexpr std::uint8_t kIdleSweepsMax = 6;
constexpr std::size_t kStationsPerSweep = 64;

bool has_same_name(const Link& a, const Link& b) {
    return a.facts->peer->name == b.facts->peer->name;
}

/// Half of a binding's paths are kept for peers that have few.
bool has_room_for(const Station& station, const LinkPeer* peer) {
    constexpr std::ptrdiff_t kFew = 256;
    const auto is_its = [peer](const auto& each) { return each.second.link->facts->peer == peer; };
    return station.paths.size() < Sealer::kPathsMax / 2 ||
           (station.paths.size() < Sealer::kPathsMax && std::ranges::count_if(station.paths, is_its) < kFew);
}

}  // namespace

void Sealer::send(Instant now, Station& station, const port::Endpoint& address, Bytes bytes) {
    const port::TxPacket packet{
        bytes.data(), static_cast<std::uint32_t>(bytes.size()), &station.binding, address};
    (void)station.queue->send(now, {&packet, 1});  // Everything here is repeated.
}

void Sealer::send(Instant now, Station& station, const port::Endpoint& address, const LinkPacket& packet) {
    LinkPacket::Buffer buffer;
    send(now, station, address, packet.write(buffer));
}

void Sealer::signal(Instant now, Station& station, const port::Endpoint& address, Keys& keys, Side side,
    const Signal& signal) {
    std::array<std::byte, Signal::kBytes + kSealingBytes> sealed;
    if (seal_with(keys, side, word::kSignal, station, address, signal.write(), sealed.data()) != 0) {
        send(now, station, address, sealed);
    }
}

// ---- dialling --------------------------------------------------------------------------------------

/// A packet that cannot be sealed counts as sent, so that it holds up no other destination.
[[gnu::noinline]] port::TxPacket Sealer::send_without_keys(
    Instant now, Station& station, const port::TxPacket& packet) {
    if (station.request.is_plain) {
        return packet;
    }
    Path* path = station.find(packet.destination);
    if (path == nullptr && !station.request.dials && options_.mode != LinkMode::kRequire) {
        base::count(plain_packets_);
        return packet;
    }
    if (path == nullptr && station.request.dials) {
        path = &station.paths[packet.destination];
    }
    if (path == nullptr) {
        return {};
    }
    path->idle_sweeps = 0;
    if (!station.request.dials) {
        return {};
    }
    ask(now, station, packet.destination, *path);
    while (!held_.empty() && (held_.size() >= kHeldMax || now - held_.front().since > kHeldTime)) {
        held_.pop_front();
    }
    if (packet.length <= kHeldBytesMax) {
        Held& held = held_.emplace_back(Held{station.number, packet.destination, now, packet.length});
        FULMAR_SIM_ASSERT(held_.size() <= kHeldMax, "old packets make room for new ones");
        std::memcpy(held.bytes.data(), packet.bytes, packet.length);
    }
    return {};
}

[[gnu::noinline]] void Sealer::ask(Instant now, Station& station, const port::Endpoint& address, Path& path) {
    if (now < path.next_question) {
        return;
    }
    path.next_question = now + (path.keys() != nullptr ? kDoubtInterval : kQuestionInterval);
    if (path.question == 0) {
        path.question = cookies_.random(now) | 1;
        path.asked = now;
    }
    send(now, station, address, LinkPacket{.type = PacketType::kQuestion, .number = path.question});
}

void Sealer::on_link_packet(Instant now, Station& station, const port::RxPacket& packet) {
    const Bytes bytes(packet.bytes, packet.length);
    const auto read = LinkPacket::read(bytes);
    if (!read) {
        return refuse(now, LinkRefusal::kMalformed, packet.source);
    }
    const auto pass_to_keeper = [&](bool is_expected) {
        if (!is_expected) {
            return refuse(now, LinkRefusal::kWrongAddress, packet.source);
        }
        post_.to_keeper.offer(Piece{{side_, station.number, packet.source}, {bytes.begin(), bytes.end()}});
    };
    const auto has_asked = [&](const Path& path) {
        return path.question != 0 && path.question == read->number;
    };
    switch (read->type) {
        case PacketType::kQuestion:
            return send(now, station, packet.source,
                LinkPacket{PacketType::kAnswer, side_, read->number, run_,
                    cookies_.make(now, station.number, packet.source)});
        case PacketType::kAnswer: return on_answer(now, station, packet.source, *read);
        case PacketType::kToServer:
            return pass_to_keeper(cookies_.is_valid(now, station.number, packet.source, read->cookie));
        case PacketType::kToClient: return pass_to_keeper(now < station.is_client_until);
        case PacketType::kUnknownKey: return on_unknown_key(now, station, packet.source, read->number);
        case PacketType::kNoLinks:
            if (!station.is_tentative && station.find_if(packet.source, has_asked) != nullptr) {
                refuse(now, LinkRefusal::kPeerIsPlain, packet.source);
            }
            return;
        case PacketType::kLinksOnly:
            if (options_.mode != LinkMode::kRequire) {
                refuse(now, LinkRefusal::kByPeer, packet.source, nullptr, peers_reason(LinkRefusal::kPlain));
            }
            return;
    }
}

/// Anybody can forge this packet, so it only prompts a question.
void Sealer::on_unknown_key(
    Instant now, Station& station, const port::Endpoint& source, std::uint64_t number) {
    auto* found = station.find_if(source,
        [&](const Path& path) { return path.keys() != nullptr && path.keys()->peer_number == number; });
    if (found != nullptr && station.request.dials) {
        found->second.lost_key = found->second.keys()->peer_number;
        ask(now, station, found->first, found->second);
    }
}

/// The answer is a hint. It moves no path whose peer has been heard since the question.
void Sealer::on_answer(
    Instant now, Station& station, const port::Endpoint& source, const LinkPacket& answer) {
    auto* found = station.find_if(
        source, [&](const Path& path) { return path.question != 0 && path.question == answer.number; });
    if (found == nullptr) {
        return;
    }
    auto& [address, path] = *found;
    path.question = 0;
    const Place place{side_, station.number, address};
    const bool is_silent = path.keys() == nullptr || path.heard < path.asked;
    const auto link = find_link(answer.run);
    const bool has_lost_keys = link != nullptr &&
                               std::exchange(path.lost_key, 0) == link->sealing->peer_number && is_silent &&
                               now >= link->next_lost_keys;
    if (has_lost_keys) {
        link->next_lost_keys = now + kSilence;
    }
    const bool may_move = station.request.dials && is_silent;
    if (link == nullptr ? may_move : (link->wants_keys && link == path.link) || has_lost_keys) {
        post_.to_keeper.offer(
            Reach{place, answer.run, answer.cookie, link != nullptr ? link->sealing->rank.generation : 0});
    }
    if (!may_move) {
        return;
    }
    const Path::Answer heard{answer.run, answer.side, answer.cookie};
    if (link != nullptr && !has_lost_keys) {
        return join(now, station, address, path, heard);
    }
    if (!std::exchange(path.awaited, heard)) {
        awaiting_.push_back(place);
    }
}

/// A reader's driver takes its own programs' streams, which could use shared memory instead.
bool Sealer::admits(const Station& station, const LinkFacts& link) const {
    const port::PeerRule& rule = station.request.peer;
    return rule.admits(*link.peer) || (rule.text == port::kNoReader && link.run == run_);
}

void Sealer::refuse_peer(
    Instant now, const Station& station, const port::Endpoint& source, const LinkPeer* peer) {
    const std::string& rule = station.request.peer.text;
    refuse(now, LinkRefusal::kWrongPeer, source, peer,
        "peer=" + rule +
            (rule == port::kNoReader && peer->role == LinkRole::kReader
                    ? "; see \"A reader only receives\" in CHANGELOG.md"
                    : ""));
}

/// Gives a dialled path the link of the run that has answered.
void Sealer::join(
    Instant now, Station& station, const port::Endpoint& address, Path& path, const Path::Answer& answer) {
    const auto link = find_link(answer.run);
    FULMAR_SIM_ASSERT(station.request.dials, "an answering binding knows an address only from a proof");
    if (!admits(station, *link->facts)) {
        if (!station.is_tentative) {
            refuse_peer(now, station, address, link->facts->peer);
        }
        return;
    }
    if (path.keys() != nullptr && (path.link != link || path.far_side != answer.side)) {
        const bool has_restarted = path.link != link && has_same_name(*path.link, *link);
        if (path.heard >= path.asked || (!has_restarted && now - path.heard <= kSilence)) {
            return;
        }
    }
    path.link = link;
    path.far_side = answer.side;
    signal(now, station, address, *link->sealing, answer.side, {Signal::Type::kProof, answer.cookie});
    send_held(now, station, address);
}

void Sealer::join_awaiting(Instant now) {
    std::erase_if(awaiting_, [&](const Place& place) {
        const auto station = stations_.find(place.station);
        Path* path = station != stations_.end() ? station->second->find(place.address) : nullptr;
        if (path == nullptr || !path->awaited) {
            return true;
        }
        if (find_link(path->awaited->run) == nullptr) {
            return false;
        }
        join(now, *station->second, place.address, *path, *std::exchange(path->awaited, std::nullopt));
        return true;
    });
}

void Sealer::send_held(Instant now, Station& station, const port::Endpoint& address) {
    const Path& path = *station.find(address);
    FULMAR_SIM_ASSERT(path.keys() != nullptr, "held packets wait until their path has keys");
    std::erase_if(held_, [&](const Held& held) {
        if (held.station != station.number || held.address != address) {
            return false;
        }
        std::array<std::byte, kHeldBytesMax + kSealingBytes> sealed;
        const Bytes plain = Bytes(held.bytes).first(held.length);
        if (now - held.since <= kHeldTime &&
            seal_with(*path.keys(), path.far_side, 0, station, address, plain, sealed.data()) != 0) {
            send(now, station, address, Bytes(sealed).first(held.length + kSealingBytes));
        }
        return true;
    });
}

// ---- answering -------------------------------------------------------------------------------------

/// A packet with a right tag has come from an address that is not known to be its sealer's.
void Sealer::challenge(Instant now, Station& station, const port::RxPacket& packet, Keys& keys, Side side) {
    const LinkPeer* peer = keys.link->facts->peer;
    const bool is_admitted = admits(station, *keys.link->facts);
    if (is_admitted) {
        refuse(now, LinkRefusal::kWrongAddress, packet.source, peer);
    } else {
        refuse_peer(now, station, packet.source, peer);
    }
    if (packet.length >= Signal::kBytes + kSealingBytes && (!station.request.dials || !is_admitted)) {
        signal(now, station, packet.source, keys, side,
            is_admitted ? Signal{Signal::Type::kChallenge, cookies_.make(now, station.number, packet.source)}
                        : Signal{Signal::Type::kWrongPeer});
    }
}

void Sealer::on_signal(
    Instant now, Station& station, const port::Endpoint& source, Keys& keys, Side side, Bytes bytes) {
    const LinkPeer* peer = keys.link->facts->peer;
    const auto read = Signal::read(bytes);
    if (!read) {
        return refuse(now, LinkRefusal::kMalformed, source, peer);
    }
    if (read->type == Signal::Type::kProof) {
        return cookies_.is_valid(now, station.number, source, read->cookie)
                   ? on_proof(now, station, source, keys, side)
                   : refuse(now, LinkRefusal::kWrongAddress, source, peer);
    }
    const auto* path = station.find_if(source, [&](const Path& each) { return each.link == keys.link; });
    if (path == nullptr || !station.request.dials) {
        return;
    }
    if (read->type == Signal::Type::kChallenge) {
        signal(now, station, path->first, keys, side, {Signal::Type::kProof, read->cookie});
    } else if (!station.is_tentative) {
        refuse(now, LinkRefusal::kByPeer, source, peer, peers_reason(LinkRefusal::kWrongPeer));
    }
}

/// An address keeps its peer's name for as long as anything is sent there. Else whoever takes the address
/// over would get the rest of another peer's answers.
void Sealer::on_proof(Instant now, Station& station, const port::Endpoint& source, Keys& keys, Side side) {
    const LinkPeer* peer = keys.link->facts->peer;
    if (!admits(station, *keys.link->facts)) {
        refuse_peer(now, station, source, peer);
        return signal(now, station, source, keys, side, {Signal::Type::kWrongPeer});
    }
    Path* path = station.find(source);
    if (path == nullptr && !station.request.dials) {
        if (!has_room_for(station, peer)) {
            return refuse(now, LinkRefusal::kBusy, source, peer);
        }
        path = &station.paths[source];
        FULMAR_SIM_ASSERT(station.paths.size() <= kPathsMax, "peers cannot make the table of paths grow");
    }
    if (path == nullptr || (path->link != nullptr && !has_same_name(*path->link, *keys.link))) {
        return refuse(now, LinkRefusal::kWrongAddress, source, peer);
    }
    path->link = keys.link;
    path->far_side = side;
    path->heard = now;
    path->idle_sweeps = 0;
    if (station.request.dials && path->keys() != nullptr) {
        send_held(now, station, source);
    }
}

/// Idleness is counted in sweeps, so a thread that has stood still forgets nothing.
void Sealer::sweep(Instant now) {
    auto next = stations_.upper_bound(swept_);
    for (std::size_t i = 0; i < kStationsPerSweep && next != stations_.end(); ++i, ++next) {
        swept_ = next->first;
        Station& station = *next->second;
        station.recent = nullptr;
        for (auto each = station.paths.begin(); each != station.paths.end();) {
            Path& path = each->second;
            if (path.link != nullptr) {
                path.link->facts->is_used.store(true, std::memory_order_relaxed);
            }
            each = ++path.idle_sweeps > kIdleSweepsMax ? station.paths.erase(each) : std::next(each);
        }
    }
    if (next == stations_.end()) {
        swept_ = 0;
        next_sweep_ = now + kSweepInterval;
        std::erase_if(awaiting_, [&](const Place& place) {
            const auto station = stations_.find(place.station);
            return station == stations_.end() || station->second->find(place.address) == nullptr;
        });
    }
}

}  // namespace fulmar::secure
