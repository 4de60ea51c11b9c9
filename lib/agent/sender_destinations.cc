// Publications that send to several: their destinations, and the ports these are reached by.
#include <algorithm>
#include <utility>

#include "agent/sender.h"
#include "base/plant.h"
#include "transport/filling.h"
#include "transport/network_publication.h"

namespace fulmar::agent {

namespace {
/// How long a port may take nothing before the other ports of a publication go on without it: more than a
/// running peer needs to empty its queue.
constexpr Duration kPortPatience = milliseconds(1);
}  // namespace

void Sender::add_destination(Instant now, const SenderCommand& command) {
    FULMAR_SIM_ASSERT(
        command.endpoint->destinations != nullptr, "only a multi-destination endpoint gets destinations");
    port::Binding* binding = nullptr;
    if (command.transport != nullptr) {
        binding = command.transport->binding.get();
        command.transport->queue->add(*binding);
    }
    command.endpoint->destinations->add(
        now, command.address, binding, command.destination_id, command.has_name);
    greet(now, command);
}

void Sender::remove_destination(const SenderCommand& command) {
    command.endpoint->destinations->remove(command.destination_id);
    if (command.transport != nullptr) {
        command.transport->queue->remove(*command.transport->binding);
        // SYNC(transport.released): release; the conductor may free it from here on.
        command.transport->released.store(true, std::memory_order_release);
    }
}

void Sender::move_destination(Instant now, const SenderCommand& command) {
    SendChannelEndpoint& endpoint = *command.endpoint;
    if (endpoint.destinations != nullptr) {
        endpoint.destinations->move(command.destination_id, command.address);
    } else {
        endpoint.destination = command.address;
        endpoint.transport.binding->move_remote(command.address);
        endpoint.publications.for_each([&command](std::uint64_t, transport::NetworkPublication* publication) {
            publication->move_to(command.address);
        });
    }
    greet(now, command);
}

/// The next setup to all may be an interval away, and none comes at all where others listen already. What the
/// port has no room for is left to them.
void Sender::greet(Instant now, const SenderCommand& command) {
    Transport& transport = command.transport != nullptr ? *command.transport : command.endpoint->transport;
    command.endpoint->publications.for_each([&](std::uint64_t, transport::NetworkPublication* publication) {
        replies_.clear();
        publication->greet(transport.binding.get(), command.address, replies_);
        (void)transport.queue->send(now, replies_.packets());
    });
}

/// All packets by one port after the other. They count as sent when the slowest took them, so that the others
/// may get some twice. One that has taken nothing for a while has nobody at its other end: it holds up
/// nobody, and what it does not take is lost, until it takes something again.
std::size_t Sender::send_to_all(
    Instant now, SendChannelEndpoint& endpoint, std::span<const port::TxPacket> packets) {
    const transport::DestinationTracker& destinations = *endpoint.destinations;
    if (destinations.with_binding().empty()) {
        return send_copies(now, endpoint.transport, destinations.sharing(), packets);
    }
    std::size_t least = packets.size();
    std::size_t most = 0;
    const auto send = [&](Transport& transport, Destinations some) {
        const std::size_t taken = send_copies(now, transport, some, packets);
        transport.progress = taken > 0 ? now : transport.progress;
        least = now - transport.progress < kPortPatience ? std::min(least, taken) : least;
        most = std::max(most, taken);
    };
    if (!destinations.sharing().empty()) {
        send(endpoint.transport, destinations.sharing());
    }
    for (const auto& destination : destinations.with_binding()) {
        send(Transport::of(*destination.binding), {&destination, 1});
    }
    return std::min(least, most);
}

/// Each packet to every destination, before the next packet. One counts as sent when its last copy was: where
/// the port had no room, some receivers get it twice. Whoever comes first changes, so that a full queue does
/// not always fail the same ones.
std::size_t Sender::send_copies(
    Instant now, Transport& transport, Destinations destinations, std::span<const port::TxPacket> packets) {
    if (destinations.empty()) {
        return packets.size();  // Sent to all there are.
    }
    if (transport.binding->is_socket) {
        return send_row(now, transport, destinations, packets);
    }
    const std::size_t first = destination_turn_++ % destinations.size();
    const std::size_t total = packets.size() * destinations.size();
    std::size_t sent = 0;
    std::size_t packet = 0;
    std::size_t destination = first;
    while (sent < total) {
        copies_.clear();
        for (std::size_t next = sent; next < total && copies_.size() < port::kBurstMax; ++next) {
            copies_.push_back({packets[packet].bytes, packets[packet].length, transport.binding.get(),
                destinations[destination].address});
            destination = destination + 1 < destinations.size() ? destination + 1 : 0;
            packet += destination == first ? 1 : 0;
        }
        const std::size_t taken = flush_copies(now, transport);
        sent += taken;
        if (taken < copies_.size()) {
            break;
        }
    }
    return sent / destinations.size();
}

/// All packets to one destination, before the next destination, so that the kernel joins them. A full socket
/// has room for only a part of that at a time, so the next call goes on there if it has the same packets. If
/// it has others, it sends only one.
std::size_t Sender::send_row(
    Instant now, Transport& transport, Destinations destinations, std::span<const port::TxPacket> packets) {
    Transport::Row& row = transport.row;
    if (row.copies_sent == 0 || row.first_packet != packets.front().bytes || row.packets > packets.size() ||
        row.last_packet.data() != packets[row.packets - 1].bytes || row.destinations != destinations.size()) {
        packets = row.copies_sent == 0 ? packets : packets.first(1);
        row = {packets.front().bytes, {packets.back().bytes, packets.back().length}, packets.size(),
            destinations.size(), destination_turn_++};
    }
    while (row.copies_sent < row.packets * row.destinations) {
        copies_.clear();
        std::size_t skipped = row.copies_sent % row.packets;
        for (std::size_t next = row.copies_sent / row.packets;
             next < row.destinations && copies_.size() + row.packets <= port::kBurstMax; ++next) {
            const auto& to = destinations[(row.first_destination + next) % row.destinations];
            for (const port::TxPacket& packet :
                packets.first(row.packets).subspan(std::exchange(skipped, 0))) {
                copies_.push_back(
                    {packet.bytes, packet.length, transport.binding.get(), to.address, packet.zeros});
                transport::fit_to_offers(copies_.back(), to.offers);
            }
        }
        const std::size_t taken = flush_copies(now, transport);
        row.copies_sent += taken;
        transport.progress = taken > 0 ? now : transport.progress;
        if (taken < copies_.size()) {
            return 0;
        }
    }
    row.copies_sent = 0;
    // The last packet may have grown since the first destinations got it.
    return row.packets - (packets[row.packets - 1].length == row.last_packet.size() ? 0 : 1);
}

inline std::size_t Sender::flush_copies(Instant now, Transport& transport) {
    const std::size_t taken = transport.queue->send(now, copies_);
    const std::int64_t bytes = bytes_of(std::span(copies_).first(taken));
    context_.system[layout::SystemCounter::kBytesSent].increment_relaxed(bytes);
    copied_bytes_ += bytes;
    return taken;
}

}  // namespace fulmar::agent
