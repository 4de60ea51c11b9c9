#include "secure/sealed_port.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"

namespace fulmar::secure {
namespace {

/// Programs may rely on the alignment that frames have in a log.
constexpr std::size_t kOpenedAlignment = 32;
/// It holds a full burst of usual packets, and the longest datagram.
constexpr std::size_t kSealedBytes = 128 * 1024;
/// One call reads so many bursts that hold nothing for the agent.
constexpr int kEmptyBurstsMax = 4;

std::byte* align_opened(std::byte* at) {
    return at + (-reinterpret_cast<std::uintptr_t>(at) & (kOpenedAlignment - 1));
}

/// The sealer sends such a packet later, so the caller must not be told that it was left.
bool is_to_be_held(Station& station, const port::TxPacket& packet) {
    if (packet.length > Sealer::kHeldBytesMax || !station.request.dials || station.request.is_plain) {
        return false;
    }
    const Path* path = station.find(packet.destination);
    return path == nullptr || path->keys() == nullptr;
}

}  // namespace

SealedQueue::SealedQueue(port::PacketQueue& inner, std::vector<Sealer*> sealers, std::size_t payload_max)
    : inner_(inner), sealers_(std::move(sealers)), payload_max_(payload_max), sealed_(kSealedBytes) {
    for (Burst& burst : bursts_) {
        burst.bytes.resize(port::kBurstMax * (payload_max + kOpenedAlignment));
        burst.notes.fill({&burst});
    }
}

void SealedQueue::add(port::Binding& binding) {
    Station& station = Station::of(binding);
    station.sealer.add(station, inner_);
    inner_.add(binding);
}

void SealedQueue::remove(port::Binding& binding) {
    Station& station = Station::of(binding);
    release_below();
    station.sealer.remove(station);
    inner_.remove(binding);
}

/// An agent that was woken for a letter must not skip this queue.
bool SealedQueue::is_costly_to_poll() const {
    return inner_.is_costly_to_poll() && std::ranges::none_of(sealers_, &Sealer::has_letters);
}

std::size_t SealedQueue::receive(Instant now, std::span<port::RxPacket> out) {
    const auto room = std::span(received_).first(std::min(out.size(), received_.size()));
    may_have_more_ = false;
    release_below();
    for (int i = 0; i < kEmptyBurstsMax; ++i) {
        const std::size_t count = inner_.receive(now, room);
        for (Sealer* sealer : sealers_) {
            sealer->poll(now);
        }
        if (count == 0) {
            std::ranges::for_each(sealers_, &Sealer::prepare);
            return 0;
        }
        unreleased_ = count;
        if (const std::size_t opened = open_all(now, count, out); opened > 0) [[likely]] {
            return opened;
        }
        release_below();
    }
    may_have_more_ = true;
    return 0;
}

inline std::size_t SealedQueue::open_all(Instant now, std::size_t count, std::span<port::RxPacket> out) {
    Burst& burst = bursts_[bursts_[0].lent == 0 ? 0 : 1];
    FULMAR_ASSERT(burst.lent == 0, "receive before the last burst was released");
    std::byte* next = align_opened(burst.bytes.data());
    for (const port::RxPacket& arrived : std::span(received_).first(count)) {
        FULMAR_SIM_ASSERT(
            burst.lent < out.size() && next + payload_max_ <= burst.bytes.data() + burst.bytes.size(),
            "a burst has room for each packet that it opens");
        Station& station = Station::of(*arrived.binding);
        port::RxPacket& packet = out[burst.lent];
        packet = arrived;
        if (packet.length > payload_max_) [[unlikely]] {
            station.sealer.refuse(now, LinkRefusal::kMalformed, packet.source);
        } else if (station.sealer.open(now, station, packet, next)) {
            Burst::Note& note = burst.notes[burst.lent++];
            note.received_at = station.is_timed ? inner_.received_at(arrived) : 0;
            packet.handle = &note;
            next = align_opened(next + packet.length);
        }
    }
    return burst.lent;
}

void SealedQueue::release(std::span<const port::RxPacket> packets) {
    for (const port::RxPacket& packet : packets) {
        FULMAR_SIM_ASSERT(
            static_cast<Burst::Note*>(packet.handle)->burst->lent > 0, "a packet is released once");
        --static_cast<Burst::Note*>(packet.handle)->burst->lent;
    }
    release_below();
}

std::int64_t SealedQueue::received_at(const port::RxPacket& packet) const {
    return static_cast<const Burst::Note*>(packet.handle)->received_at;
}

/// A packet that finds no room is sealed again when it is offered again. So after that a single one goes
/// first.
std::size_t SealedQueue::send(Instant now, std::span<const port::TxPacket> packets) {
    for (std::size_t next = 0; next < packets.size();) {
        const std::size_t wanted = was_full_ ? 1 : outgoing_.size();
        std::size_t count = 0;
        for (std::size_t used = 0; next < packets.size() && count < wanted; ++next) {
            const std::size_t length = packets[next].length + packets[next].zeros + kSealingBytes;
            if (length > sealed_.size() - used) {
                FULMAR_ASSERT(used > 0, "no datagram is that long");
                break;
            }
            Station& station = Station::of(*packets[next].binding);
            if (count > 0 && is_to_be_held(station, packets[next])) [[unlikely]] {
                break;
            }
            outgoing_[count] = station.sealer.seal(now, station, packets[next], sealed_.data() + used);
            if (outgoing_[count].length != 0 || station.request.is_plain) {
                origins_[count++] = next;
                used += length;
            }
        }
        const std::size_t taken = count == 0 ? 0 : inner_.send(now, {outgoing_.data(), count});
        was_full_ = taken < count;
        if (was_full_) {
            return origins_[taken];
        }
    }
    return packets.size();
}

SealedPort::SealedPort(port::PacketPort& inner, Sealer& sender, Sealer& receiver, LinkMode mode)
    : inner_(inner), sender_(sender), receiver_(receiver), mode_(mode) {
    const auto make = [&](Role role, std::vector<Sealer*> sealers) {
        return std::make_unique<SealedQueue>(
            inner.queue(role), std::move(sealers), static_cast<std::size_t>(inner.payload_max()));
    };
    if (&inner.queue(Role::kSender) == &inner.queue(Role::kReceiver)) {
        sender_queue_ = make(Role::kSender, {&sender, &receiver});
    } else {
        sender_queue_ = make(Role::kSender, {&sender});
        receiver_queue_ = make(Role::kReceiver, {&receiver});
    }
}

port::PacketQueue& SealedPort::queue(Role role) {
    return role == Role::kReceiver && receiver_queue_ != nullptr ? *receiver_queue_ : *sender_queue_;
}

Result<std::unique_ptr<port::Binding>> SealedPort::open(const port::BindRequest& request) {
    FULMAR_TRY(binding, inner_.open(request));
    port::BindRequest adjusted = request;
    adjusted.link.dials = request.link.dials && mode_ != LinkMode::kAccept;
    binding->attachment =
        std::make_unique<Station>(request.is_for_sender ? sender_ : receiver_, *binding, adjusted);
    return binding;
}

}  // namespace fulmar::secure
