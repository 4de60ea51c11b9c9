#include "tests/sim/sim_port.h"

#include <algorithm>

#include "base/assert.h"

namespace fulmar::sim {

SimBinding::~SimBinding() {
    port_.close(*this);
}

bool SimBinding::accepts(const port::Endpoint& source) const {
    const bool is_filtered =
        port_.net().options().filters_sources && source_ != port::IpAddress{} && source_ != source.ip;
    return !is_filtered && (!remote_.valid() || remote_ == source);
}

SimQueue::~SimQueue() {
    for (const Waiting& packet : waiting_) {
        discard(packet);
    }
    for (const std::uint32_t buffer : lent_) {
        port_.net().give_back(buffer);
    }
}

void SimQueue::discard(const Waiting& packet) {
    packet.is_dropped ? (void)--dropped_ : port_.net().give_back(packet.buffer);
}

void SimQueue::add(port::Binding& binding) {
    static_cast<SimBinding&>(binding).queue = this;
}

void SimQueue::remove(port::Binding& binding) {
    forget(static_cast<SimBinding&>(binding));
    static_cast<SimBinding&>(binding).queue = nullptr;
}

void SimQueue::forget(const SimBinding& binding) {
    std::erase_if(waiting_, [&](const Waiting& packet) {
        if (packet.binding != &binding) {
            return false;
        }
        discard(packet);
        return true;
    });
}

std::size_t SimQueue::receive(Instant /*now*/, std::span<port::RxPacket> out) {
    FULMAR_ASSERT(lent_.size() <= 1, "a burst is handed back before more is asked for");
    std::size_t filled = 0;
    while (filled < out.size() && !waiting_.empty()) {
        const Waiting& packet = waiting_.front();
        if (!packet.is_dropped) {
            out[filled++] = {
                port_.net().bytes_of(packet.buffer), packet.length, packet.source, packet.binding, nullptr};
            lent_.push_back(packet.buffer);
            stats_.rx_bytes += packet.length;
        } else if (filled == 0) {
            ++packet.binding->dropped;
            discard(packet);
        } else {
            break;
        }
        if (PacketObserver* observer = port_.net().observer_) {
            observer->on_handed(port_.host(), packet.id);
        }
        waiting_.pop_front();
    }
    stats_.rx_packets += filled;
    return filled;
}

void SimQueue::release(std::span<const port::RxPacket> packets) {
    for (const port::RxPacket& packet : packets) {
        const auto lent = std::ranges::find_if(
            lent_, [&](std::uint32_t buffer) { return port_.net().bytes_of(buffer) == packet.bytes; });
        FULMAR_ASSERT(lent != lent_.end(), "what was received is released once");
        port_.net().give_back(*lent);
        lent_.erase(lent);
    }
}

bool SimQueue::has_room(std::size_t packets) const {
    return waiting_.size() - dropped_ + lent_.size() + packets <= port_.net().options().queue_capacity;
}

std::size_t SimQueue::send(Instant /*now*/, std::span<const port::TxPacket> packets) {
    SimNet& net = port_.net();
    std::size_t taken = packets.size();
    if (!port_.is_connected()) {
        return taken;
    }
    if (net.options().short_send > 0 && net.prng_.chance(net.options().short_send)) {
        taken = static_cast<std::size_t>(net.prng_.below(packets.size()));
        ++net.counts_[Count::short_send];
        stats_.tx_rejected += packets.size() - taken;
    }
    taken = std::min(taken, net.options().room);
    std::vector<std::byte> filled;
    for (port::TxPacket packet : packets.first(taken)) {
        if (packet.zeros > 0) {
            filled.assign(packet.bytes, packet.bytes + packet.length);
            packet.length += packet.zeros;
            filled.resize(packet.length);
            packet.bytes = filled.data();
            ++net.counts_[Count::filled];
        }
        FULMAR_ASSERT(packet.length <= static_cast<std::uint32_t>(net.options().payload_max),
            "datagram longer than payload_max");
        net.transmit(port_.host(), packet, packet.binding->local());
        stats_.tx_bytes += packet.length;
    }
    stats_.tx_packets += taken;
    return taken;
}

SimPort::SimPort(SimNet& net, int host)
    : net_(net), host_(host), name_("sim:" + std::to_string(host)), queues_{} {
    for (auto& queue : queues_) {
        queue = std::make_unique<SimQueue>(*this);
    }
}

port::PacketQueue& SimPort::queue(Role role) {
    return *queues_[has_separate_queues() && role == Role::kReceiver ? 1 : 0];
}

Result<std::unique_ptr<port::Binding>> SimPort::open(const port::BindRequest& request) {
    const auto& wanted = request.local;
    const port::IpAddress own = SimNet::address_of(host_);
    if (wanted.ip.is_multicast()) {
        if (!net_.options().has_groups) {
            return fail(ErrorCode::kNotSupported, "multicast is not supported on port " + name_);
        }
        auto member = std::make_unique<SimBinding>(*this, request, wanted);
        member->is_socket = net_.options().has_sockets;
        members_.push_back(member.get());
        return std::unique_ptr<port::Binding>(std::move(member));
    }
    if (wanted.valid() && !wanted.ip.is_any() && wanted.ip != own) {
        return fail(ErrorCode::kInvalidChannel, "address is not one of port " + name_);
    }
    std::uint16_t udp_port = wanted.port;
    while (udp_port == 0 || (wanted.port == 0 && bindings_.count(udp_port) != 0)) {
        udp_port = next_ephemeral_++;
        next_ephemeral_ = std::max<std::uint16_t>(next_ephemeral_, 49152);
    }
    if (bindings_.count(udp_port) != 0) {
        return fail(ErrorCode::kGeneric, "address in use: UDP port " + std::to_string(udp_port));
    }
    auto binding = std::make_unique<SimBinding>(*this, request, port::Endpoint{own, udp_port});
    binding->is_socket = net_.options().has_sockets;
    bindings_[udp_port] = binding.get();
    return std::unique_ptr<port::Binding>(std::move(binding));
}

void SimPort::find(
    const port::Endpoint& source, const port::Endpoint& to, std::vector<SimBinding*>& takers) const {
    takers.clear();
    const auto offer = [&](SimBinding* binding) {
        if (binding->queue != nullptr && binding->accepts(source)) {
            takers.push_back(binding);
        }
    };
    if (to.ip.is_multicast()) {
        for (SimBinding* member : members_) {
            if (member->local() == to) {
                offer(member);
            }
        }
    } else if (const auto found = bindings_.find(to.port); found != bindings_.end()) {
        offer(found->second);
    }
}

void SimPort::close(SimBinding& binding) {
    if (binding.queue != nullptr) {
        binding.queue->forget(binding);
    }
    if (std::erase(members_, &binding) == 0) {
        bindings_.erase(binding.local().port);
    }
}

}  // namespace fulmar::sim
