#include "tests/sim/raw/raw_wire.h"

#include <algorithm>

namespace fulmar::sim::raw {
namespace {

bool is_of_aeron(const port::Endpoint& source, const port::Endpoint& to) {
    return source.port == kAeronPort || to.port == kAeronPort;
}

}  // namespace

bool Wire::has_sent_all() const {
    return std::ranges::all_of(unsent_, [](const auto& entry) { return entry.second.empty(); });
}

void Wire::on_sent(
    int host, const port::Endpoint& source, const port::Endpoint& to, std::span<const std::byte> bytes) {
    if (host >= kDrivers || is_of_aeron(source, to)) {
        return;
    }
    std::deque<Offered>& offered = unsent(source);
    if (offered.empty() || offered.front().to != to || !std::ranges::equal(offered.front().bytes, bytes)) {
        stage_.verdict.fail(port::to_string(source) + " has sent " + std::to_string(bytes.size()) +
                            " bytes to " + port::to_string(to) + ", which are not its next offered message");
        return;
    }
    offered.pop_front();
    stage_.count(Seen::sent);
}

void Wire::on_arrived(int host, port::PacketQueue& queue, std::span<const std::byte> /*bytes*/) {
    wake(host, queue);
}

void Wire::on_reached(const Arrival& arrival) {
    if (is_of_aeron(arrival.source, arrival.to)) {
        return;
    }
    Datagrams& all = reached(arrival.host, arrival.to);
    all.push_back({arrival.source, Bytes(arrival.bytes.begin(), arrival.bytes.end()), arrival.copies,
        arrival.is_dropped});
    if (arrival.copies > 0) {
        waiting_[arrival.id] = &all.back();
    }
}

void Wire::on_handed(int host, std::uint64_t id) {
    const auto found = waiting_.find(id);
    if (found == waiting_.end()) {
        return;
    }
    Datagram& datagram = *found->second;
    datagram.first_handed = earlier(datagram.first_handed, stage_.time.now);
    datagram.last_handed = stage_.time.now;
    if (--datagram.waiting == 0) {
        waiting_.erase(found);
    }
    during_burst(host);
}

}  // namespace fulmar::sim::raw
