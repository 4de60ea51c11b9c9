// What goes out: headers before datagrams, parked datagrams, ARP requests.
#include <algorithm>
#include <cstring>

#include "base/assert.h"
#include "net/ip_stack.h"

namespace fulmar::net {

namespace {

constexpr std::uint8_t kGroupTtl = 1;

std::uint64_t key_of(std::uint16_t source_port, const port::Endpoint& destination) {
    return std::uint64_t{destination.ip.to_v4()} << 32 | std::uint64_t{destination.port} << 16 | source_port;
}

}  // namespace

IpStack::Route IpStack::route(const port::Endpoint& destination) const {
    if (!destination.ip.is_v4()) {
        return {};
    }
    const auto ip = destination.ip.to_v4();
    if (ip == options_.ip) {
        return {TxOutcome::kLocal, 0};
    }
    if (destination.ip.is_multicast()) {
        return {TxOutcome::kReady, 0};
    }
    if (!may_be_source(ip)) {
        return {};  // no unicast address
    }
    if (is_on_link(ip)) {
        return {TxOutcome::kReady, ip};
    }
    if (options_.gateway != 0) {
        return {TxOutcome::kReady, options_.gateway};
    }
    return {};
}

TxOutcome IpStack::resolve_route(Instant now, const Route& route, std::uint32_t& neighbour) {
    // Any datagram would make its receiver take us for the address's owner.
    if (route.outcome == TxOutcome::kReady && !claim_.is_claimed()) {
        return TxOutcome::kUnresolved;
    }
    if (route.outcome != TxOutcome::kReady || route.next_hop == 0) {
        return route.outcome;
    }
    neighbour = neighbours_.need(now, route.next_hop);
    if (neighbour == NeighbourTable::kNone || !neighbours_.usable(neighbour)) {
        if (neighbour != NeighbourTable::kNone && !neighbours_.is_silent(neighbour)) {
            heard_ip_ = 0;  // the next datagram from there may be the answer
            forget_flows();
        }
        return TxOutcome::kUnresolved;
    }
    neighbours_.mark_used(neighbour);
    return TxOutcome::kReady;
}

TxOutcome IpStack::resolve(Instant now, const port::Endpoint& destination) {
    std::uint32_t neighbour = NeighbourTable::kNone;
    return resolve_route(now, route(destination), neighbour);
}

IpStack::Template& IpStack::template_for(std::uint64_t key) {
    const auto mixed = key * 0x9E3779B97F4A7C15ULL;
    return templates_[(mixed >> 48) & (kTemplates - 1)];
}

TxOutcome IpStack::fill_template(
    Instant now, TxSource source, const port::Endpoint& destination, std::uint64_t key, Template& t) {
    std::uint32_t neighbour = NeighbourTable::kNone;
    const auto outcome = resolve_route(now, route(destination), neighbour);
    if (outcome != TxOutcome::kReady) {
        return outcome;
    }
    auto* bytes = t.bytes.data();
    const bool is_group = neighbour == NeighbourTable::kNone;
    const auto mac =
        is_group ? wire::MacAddress::of_group(destination.ip.to_v4()) : neighbours_.mac(neighbour);
    wire::write_ethernet({mac, options_.mac, wire::kEtherTypeIpv4}, bytes);
    // Never fragmented, so the identification may stay 0 (RFC 6864) and only lengths vary.
    wire::Ipv4Header ip;
    ip.type_of_service = source.tos();
    ip.ttl = source.ttl() != 0 ? source.ttl() : is_group ? kGroupTtl : options_.ttl;
    ip.source = options_.ip;
    ip.destination = destination.ip.to_v4();
    wire::write_ipv4(ip, bytes + kIpOffset);
    wire::store_be16(bytes + kIpOffset + wire::kIpv4ChecksumOffset, 0);
    wire::write_udp({source.port, destination.port, 0, 0}, bytes + kUdpOffset);
    t.ip_sum = wire::fold(wire::sum_of({bytes + kIpOffset, wire::kIpv4HeaderLength}));
    t.pseudo_sum = wire::pseudo_header_sum(ip.source, ip.destination, wire::kProtocolUdp, 0);
    t.ports_sum = wire::sum_of_be16(source.port) + wire::sum_of_be16(destination.port);
    t.neighbour = neighbour;
    t.marks = source.marks;
    t.key = key;
    t.version = neighbours_.version();
    return TxOutcome::kReady;
}

TxOutcome IpStack::build_headers(Instant now, TxSource source, const port::Endpoint& destination,
    std::span<const std::byte> payload, std::byte* out) {
    if (payload.size() > payload_max()) {
        return TxOutcome::kTooLong;
    }
    const auto key = key_of(source.port, destination);
    auto& t = template_for(key);
    if (t.key != key || t.version != neighbours_.version() || t.marks != source.marks) [[unlikely]] {
        const auto outcome = fill_template(now, source, destination, key, t);
        if (outcome != TxOutcome::kReady) {
            base::count(stats_.neighbour_misses, outcome == TxOutcome::kUnresolved ? 1 : 0);
            return outcome;
        }
    }
    if (t.neighbour != NeighbourTable::kNone) {
        neighbours_.mark_used(t.neighbour);
    }
    write_headers(t, payload, options_.tx_checksum, out);
    return TxOutcome::kReady;
}

bool IpStack::keep_headers(
    TxSource source, const port::Endpoint& destination, KeptHeaders& kept, std::byte* out) {
    const auto key = key_of(source.port, destination);
    const auto& t = template_for(key);
    if (t.key != key || t.version != neighbours_.version() || t.marks != source.marks ||
        t.neighbour == NeighbourTable::kNone) {
        return false;
    }
    static_cast<Template&>(kept) = t;
    std::memcpy(out, t.bytes.data(), kHeadersLength);
    return true;
}

inline void IpStack::write_headers(
    const Template& t, std::span<const std::byte> payload, TxChecksum checksum, std::byte* out) {
    std::memcpy(out, t.bytes.data(), kHeadersLength);
    write_lengths_and_sums(t, payload, checksum, out);
}

void IpStack::write_udp_checksum(
    const Template& t, std::span<const std::byte> payload, TxChecksum checksum, std::byte* out) {
    const auto length =
        wire::sum_of_be16(static_cast<std::uint16_t>(wire::kUdpHeaderLength + payload.size()));
    const auto pseudo = t.pseudo_sum + length;
    wire::store_be16(out + kUdpOffset + wire::kUdpChecksumOffset,
        checksum == TxChecksum::kPartial
            ? wire::fold(pseudo)
            : wire::finish_udp_checksum(pseudo + t.ports_sum + length + wire::sum_of(payload)));
}

void IpStack::park(
    Instant now, TxSource source, const port::Endpoint& destination, std::span<const std::byte> payload) {
    const auto to = route(destination);
    std::uint32_t neighbour = NeighbourTable::kNone;
    if (payload.size() > payload_max() || resolve_route(now, to, neighbour) > TxOutcome::kUnresolved) {
        return;  // not a matter of waiting
    }
    if (neighbour == NeighbourTable::kNone || neighbours_.state(neighbour) == NeighbourState::kFailed) {
        base::count(stats_.parked_dropped);
        return;
    }
    auto& parked = pick_parking(to.next_hop);
    if (parked.used) {
        base::count(stats_.parked_dropped);
        if (parked.next_hop != to.next_hop && neighbours_.is_silent(neighbour)) {
            return;
        }
    } else {
        ++parked_count_;
    }
    parked.used = true;
    parked.next_hop = to.next_hop;
    parked.source = source;
    parked.destination = destination;
    parked.length = static_cast<std::uint32_t>(payload.size());
    parked.order = ++parked_order_;
    std::copy(payload.begin(), payload.end(), parked_bytes(parked).begin());
    parked_version_ = 0;  // look at it even if the answer came meanwhile
    base::count(stats_.parked);
}

std::span<std::byte> IpStack::parked_bytes(const Parked& parked) {
    const auto index = static_cast<std::size_t>(&parked - parked_.data());
    return {parked_memory_.get() + index * options_.mtu, parked.length};
}

/// A free place, or the oldest of this neighbour if it has its share, or the oldest of all.
IpStack::Parked& IpStack::pick_parking(std::uint32_t next_hop) {
    Parked* free = nullptr;
    Parked* oldest = nullptr;
    Parked* oldest_here = nullptr;
    std::size_t here = 0;
    for (auto& parked : parked_) {
        if (!parked.used) {
            free = &parked;
            continue;
        }
        if (oldest == nullptr || parked.order < oldest->order) {
            oldest = &parked;
        }
        if (parked.next_hop == next_hop) {
            ++here;
            if (oldest_here == nullptr || parked.order < oldest_here->order) {
                oldest_here = &parked;
            }
        }
    }
    if (here >= options_.parked_per_neighbour_max) {
        return *oldest_here;
    }
    return free != nullptr ? *free : *oldest;
}

/// Turns parked datagrams whose neighbour has answered into frames, oldest first, as far as there is room.
void IpStack::release_parked(Instant now) {
    if (parked_version_ == neighbours_.version()) {
        return;
    }
    for (;;) {
        Parked* next = nullptr;
        for (auto& parked : parked_) {
            const auto neighbour = parked.used ? neighbours_.find(parked.next_hop) : NeighbourTable::kNone;
            if (neighbour != NeighbourTable::kNone && neighbours_.usable(neighbour) &&
                (next == nullptr || parked.order < next->order)) {
                next = &parked;
            }
        }
        if (next == nullptr) {
            parked_version_ = neighbours_.version();
            return;
        }
        auto* frame = output_.push(kHeadersLength + next->length);
        if (frame == nullptr) {
            return;  // again at the next poll
        }
        Template t;
        const auto key = key_of(next->source.port, next->destination);
        const auto outcome = fill_template(now, next->source, next->destination, key, t);
        FULMAR_ASSERT(outcome == TxOutcome::kReady, "the neighbour was usable");
        const auto payload = parked_bytes(*next);
        const auto checksum =
            options_.tx_checksum == TxChecksum::kNone ? TxChecksum::kNone : TxChecksum::kFull;
        write_headers(t, payload, checksum, frame);
        std::memcpy(frame + kHeadersLength, payload.data(), payload.size());
        next->used = false;
        --parked_count_;
    }
}

void IpStack::drop_parked(std::uint32_t next_hop) {
    for (auto& parked : parked_) {
        if (parked.used && parked.next_hop == next_hop) {
            parked.used = false;
            --parked_count_;
            base::count(stats_.parked_dropped);
        }
    }
}

bool IpStack::ask(const NeighbourQuestion& question) {
    if (!claim_.is_claimed()) {
        return false;
    }
    // Half of the room stays for replies and for datagrams that have waited.
    if (output_.room() <= options_.output_max / 2) {
        base::count(stats_.tx_output_full);
        return false;
    }
    // The target's MAC is what we ask for; unicast questions carry it, as RFC 1122 has it.
    const auto target = question.destination.is_group() ? wire::MacAddress{} : question.destination;
    send_arp({wire::ArpOperation::kRequest, options_.mac, options_.ip, target, question.ip},
        question.destination, stats_.tx_arp_requests);
    return true;
}

void IpStack::tend_address(Instant now, bool may_claim) {
    const AddressClaim::Step step = claim_.next_round(now, may_claim);
    if (step == AddressClaim::Step::kProbe) {
        send_arp({wire::ArpOperation::kRequest, options_.mac, 0, {}, options_.ip},
            wire::MacAddress::broadcast(), stats_.tx_arp_requests);
        // A broadcast would look like a conflict to the owner of the second address.
        if (const auto& suspect = claim_.suspect()) {
            send_arp({wire::ArpOperation::kRequest, options_.mac, 0, {}, second_address()}, *suspect,
                stats_.tx_arp_requests);
        }
    } else if (step == AddressClaim::Step::kAnnounce) {
        announce();
    }
    std::uint64_t rival = 0;
    if (const auto mac = claim_.rival()) {
        std::memcpy(&rival, mac->bytes.data(), mac->bytes.size());
        rival |= claim_.is_claimed() ? 0 : NetStats::kRivalWasFirst;
    }
    base::count(stats_.rival, rival - stats_.rival);
}

void IpStack::announce() {
    if (!claim_.is_claimed()) {
        return;
    }
    // Sender and target are both us: a request, which more hosts heed than a reply (RFC 5227, 3).
    send_arp({wire::ArpOperation::kRequest, options_.mac, options_.ip, {}, options_.ip},
        wire::MacAddress::broadcast(), stats_.tx_arp_requests);
    igmp_.announce();
}

void IpStack::set_mac(const wire::MacAddress& mac) {
    options_.mac = mac;
    std::ranges::fill(templates_, Template{});
    forget_flows();
}

std::span<const OutputFrame> IpStack::pending(Instant now) {
    neighbours_.poll(
        now, [this](const NeighbourQuestion& question) { return ask(question); },
        [this](std::uint32_t ip) { drop_parked(ip); });
    if (parked_count_ != 0) {
        release_parked(now);
    }
    if (now >= igmp_.next_due()) [[unlikely]] {
        send_igmp(now);
    }
    return output_.front();
}

}  // namespace fulmar::net
