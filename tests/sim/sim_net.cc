#include "tests/sim/sim_net.h"

#include <algorithm>

#include "base/assert.h"
#include "base/bytes.h"
#include "tests/sim/sim_port.h"

namespace fulmar::sim {

namespace {
/// A packet that is overtaken comes this much later, so that those behind it arrive first.
constexpr Duration kReorderDelayMin = microseconds(5);
constexpr Duration kReorderDelayMax = milliseconds(1);
/// Within a host.
constexpr Duration kLoopbackDelay = microseconds(1);
}  // namespace

SimNet::SimNet(
    const Options& options, std::uint64_t seed, const WorldTime& time, Trace& trace, Counts& counts)
    : options_(options),
      time_(time),
      trace_(trace),
      counts_(counts),
      prng_(seed, 1),
      stride_(base::align_up<std::size_t>(static_cast<std::size_t>(options.payload_max), 64)) {
    const auto links = static_cast<std::size_t>(options.hosts * options.hosts);
    links_.reserve(links);
    for (std::size_t i = 0; i < links; ++i) {
        links_.emplace_back(prng_.next());
    }
    ports_.resize(static_cast<std::size_t>(options.hosts));
    inlets_.resize(ports_.size());
}

SimNet::~SimNet() = default;

void SimNet::bring_up(int host, SimPort& port) {
    ports_[static_cast<std::size_t>(host)] = &port;
}

void SimNet::bring_down(int host) {
    if (SimPort*& port = ports_[static_cast<std::size_t>(host)]) {
        port->disconnect();
        port = nullptr;
    }
}

SimNet::Link& SimNet::link(int from, int to) {
    return links_[static_cast<std::size_t>(from * options_.hosts + to)];
}

int SimNet::host_of(const port::IpAddress& ip) const {
    if (!ip.is_v4() || ip.bytes[0] != 10 || ip.bytes[1] != 0 || ip.bytes[2] != 0 || ip.bytes[3] == 0 ||
        ip.bytes[3] > options_.hosts) {
        return -1;
    }
    return ip.bytes[3] - 1;
}

void SimNet::set_faults(int from, int to, const LinkFaults& faults) {
    Link& one = link(from, to);
    one.spike = faults.spike;
    one.spike_max = faults.spike_max;
    one.distance = faults.distance;
    one.late = faults.late;
    one.late_by = faults.late_by;
    net::FaultSpec spec;
    spec.loss = faults.loss;
    spec.duplicate = faults.duplicate;
    spec.reorder = faults.reorder;
    spec.corrupt = faults.corrupt;
    spec.seed = ++one.fault_seed;
    one.model.set_spec(spec);
}

void SimNet::cut(int from, int to, Instant until, std::uint16_t only_port) {
    link(from, to).cut_until = until;
    link(from, to).cut_port = only_port;
    link(from, to).is_source_cut = false;
}

void SimNet::cut_replies(int from, int to, Instant until, std::uint16_t source_port) {
    cut(from, to, until, source_port);
    link(from, to).is_source_cut = true;
}

void SimNet::hold(int from, int to, Instant until) {
    Instant& held_until = link(from, to).held_until;
    held_until = std::max(held_until, until);
}

void SimNet::switch_off(int host, Instant until) {
    for (int other = 0; other < options_.hosts; ++other) {
        cut(host, other, until);
        cut(other, host, until);
    }
}

void SimNet::mend() {
    std::ranges::fill(inlets_, Bottleneck{});
    for (Link& one : links_) {
        one.cut_until = time_.now;
        one.held_until = time_.now;
        one.last_arrival = time_.now;
    }
    for (Flight& flight : flights_) {
        flight.at = std::min(flight.at, time_.now);
    }
    std::make_heap(flights_.begin(), flights_.end(), Later{});
}

void SimNet::inject(
    const port::Endpoint& source, const port::Endpoint& to, std::span<const std::byte> bytes) {
    const auto length = std::min(bytes.size(), static_cast<std::size_t>(options_.payload_max));
    fly(time_.now + options_.delay, host_of(to.ip), source,
        {bytes.data(), static_cast<std::uint32_t>(length), nullptr, to});
}

std::uint32_t SimNet::take_buffer() {
    if (free_buffers_.empty()) {
        const auto first = static_cast<std::uint32_t>(chunks_.size()) * kChunkBuffers;
        chunks_.push_back(std::make_unique_for_overwrite<std::byte[]>(stride_ * kChunkBuffers));
        for (std::uint32_t i = kChunkBuffers; i > 0; --i) {
            free_buffers_.push_back(first + i - 1);
        }
    }
    const auto buffer = free_buffers_.back();
    free_buffers_.pop_back();
    return buffer;
}

void SimNet::fly(Instant at, int host, const port::Endpoint& source, const port::TxPacket& packet) {
    const auto buffer = take_buffer();
    std::copy_n(packet.bytes, packet.length, bytes_of(buffer));
    flights_.push_back({at, next_order_++, host, source, packet.destination, buffer, packet.length});
    std::push_heap(flights_.begin(), flights_.end(), Later{});
}

void SimNet::transmit(int from, const port::TxPacket& packet, const port::Endpoint& source) {
    const std::span<const std::byte> bytes{packet.bytes, packet.length};
    trace_.add(
        TraceKind::kSend, static_cast<std::uint64_t>(time_.now.ns), digest(bytes), packet.destination.port);
    if (observer_ != nullptr) {
        observer_->on_sent(from, source, packet.destination, bytes);
    }
    if (options_.has_groups && packet.destination.ip.is_multicast()) {
        for (int to = 0; to < options_.hosts; ++to) {
            carry(from, to, packet, source);
        }
    } else if (const int to = host_of(packet.destination.ip); to >= 0) {
        carry(from, to, packet, source);
    }
}

void SimNet::carry(int from, int to, const port::TxPacket& packet, const port::Endpoint& source) {
    if (to == from) {
        fly(time_.now + kLoopbackDelay, to, source, packet);
        return;
    }
    Link& path = link(from, to);
    const std::uint16_t judged_port = path.is_source_cut ? source.port : packet.destination.port;
    if (time_.now < path.cut_until && (path.cut_port == 0 || path.cut_port == judged_port)) {
        ++counts_[Count::lost];
        return;
    }
    const auto corrupted_before = path.model.counts().corrupted;
    const net::FaultDecision decision = path.model.decide();
    if (decision.drop) {
        ++counts_[path.model.counts().corrupted != corrupted_before ? Count::corrupted : Count::lost];
        return;
    }
    const std::optional<Instant> passed =
        inlets_[static_cast<std::size_t>(to)].pass(time_.now, packet.length);
    if (!passed) {
        ++counts_[Count::congested];
        return;
    }
    const auto jitter = [&] {
        return Duration{
            static_cast<std::int64_t>(path.prng.below(static_cast<std::uint64_t>(options_.jitter.ns) + 1))};
    };
    Instant at = *passed + options_.delay + path.distance + jitter();
    if (path.spike > 0 && path.prng.chance(path.spike)) {
        ++counts_[Count::delayed];
        at = at + Duration{static_cast<std::int64_t>(
                      path.prng.below(static_cast<std::uint64_t>(path.spike_max.ns) + 1))};
    } else if (path.late > 0 && path.prng.chance(path.late)) {
        ++counts_[Count::delayed];
        at = at + path.late_by;
    } else if (decision.overtaken_by > 0) {
        ++counts_[Count::reordered];
        at = at + Duration{path.prng.between(kReorderDelayMin.ns, kReorderDelayMax.ns)};
    } else {
        // A wire keeps order unless something went wrong on it.
        at = std::max({at, path.last_arrival, path.held_until});
        path.last_arrival = at;
    }
    at = std::max(at, path.held_until);
    fly(at, to, source, packet);
    if (decision.duplicate) {
        ++counts_[Count::duplicated];
        fly(at + jitter(), to, source, packet);
    }
}

void SimNet::run() {
    while (!flights_.empty() && flights_.front().at <= time_.now) {
        std::pop_heap(flights_.begin(), flights_.end(), Later{});
        const Flight flight = flights_.back();
        flights_.pop_back();
        if (SimPort* port = flight.host < 0 ? nullptr : ports_[static_cast<std::size_t>(flight.host)]) {
            land(*port, flight);
        } else {
            give_back(flight.buffer);
        }
    }
}

/// A group's packet reaches all its members on a host, or none of them.
void SimNet::land(SimPort& port, const Flight& flight) {
    port.find(flight.source, flight.to, takers_);
    if (!std::ranges::all_of(
            takers_, [this](const SimBinding* taker) { return taker->queue->has_room(takers_.size()); })) {
        ++counts_[Count::queue_full];
        std::erase_if(takers_, [](const SimBinding* taker) { return !taker->is_raw; });
        if (observer_ != nullptr && !takers_.empty()) {
            observer_->on_reached(
                {flight.host, flight.order, flight.source, flight.to, {}, takers_.size(), true});
        }
        for (SimBinding* taker : takers_) {
            taker->queue->deliver({taker, flight.source, 0, 0, flight.order, true});
        }
        give_back(flight.buffer);
        return;
    }
    const std::span<const std::byte> bytes{bytes_of(flight.buffer), flight.length};
    if (observer_ != nullptr) {
        observer_->on_reached({flight.host, flight.order, flight.source, flight.to, bytes, takers_.size()});
    }
    if (takers_.empty()) {
        static_cast<SimQueue&>(port.queue(port::PacketPort::Role::kReceiver)).count_no_binding();
        give_back(flight.buffer);
    }
    for (SimBinding* taker : takers_) {
        std::uint32_t buffer = flight.buffer;
        if (taker != takers_.front()) {
            buffer = take_buffer();
            std::ranges::copy(bytes, bytes_of(buffer));
        }
        taker->queue->deliver({taker, flight.source, buffer, flight.length, flight.order});
        trace_.add(
            TraceKind::kArrive, static_cast<std::uint64_t>(time_.now.ns), flight.length, flight.to.port);
        if (observer_ != nullptr) {
            observer_->on_arrived(flight.host, *taker->queue, bytes);
        }
    }
}

}  // namespace fulmar::sim
