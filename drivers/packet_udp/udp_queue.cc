#include "drivers/packet_udp/udp_queue.h"

#include <algorithm>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/statistic.h"

namespace fulmar::drivers {

namespace {

constexpr std::size_t kBindingsExpected = 64;
constexpr int kEventsMax = 16;

}  // namespace

UdpQueue::UdpQueue(std::int32_t payload_max)
    : rx_burst_(static_cast<std::size_t>(payload_max)), epoll_fd_(::epoll_create1(EPOLL_CLOEXEC)) {
    bindings_.reserve(kBindingsExpected);
}

UdpQueue::~UdpQueue() {
    if (epoll_fd_ >= 0) {
        (void)::close(epoll_fd_);
    }
}

void UdpQueue::add(port::Binding& binding) {
    auto* udp = static_cast<UdpBinding*>(&binding);
    bindings_.push_back(udp);
    rx_burst_.prepare(*udp);
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.ptr = udp;
    if (epoll_fd_ >= 0 && ::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, udp->fd(), &event) != 0) {
        // Out of watches or memory: asking every socket in turn is slower and still right.
        (void)::close(epoll_fd_);
        epoll_fd_ = -1;
    }
}

void UdpQueue::remove(port::Binding& binding) {
    auto* udp = static_cast<UdpBinding*>(&binding);
    std::erase(bindings_, udp);
    rx_burst_.forget(*udp);
    if (epoll_fd_ >= 0) {
        (void)::epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, udp->fd(), nullptr);
    }
}

std::size_t UdpQueue::receive(Instant /*now*/, std::span<port::RxPacket> out) {
    FULMAR_ASSERT(lent_ == 0, "receive before the last burst was released");
    if (rx_burst_.size() == 0) {
        rx_burst_.clear();
        const std::uint64_t truncated = rx_burst_.truncated();
        if (bindings_.size() <= kPolledDirectlyMax || epoll_fd_ < 0) {
            receive_in_turn(out.size());
        } else {
            receive_from_ready(out.size());
        }
        base::count(stats_.rx_malformed, rx_burst_.truncated() - truncated);
    }
    lent_ = rx_burst_.take(out);
    std::uint64_t bytes = 0;
    for (const port::RxPacket& packet : out.first(lent_)) {
        bytes += packet.length;
    }
    base::count(stats_.rx_packets, lent_);
    base::count(stats_.rx_bytes, bytes);
    return lent_;
}

void UdpQueue::release(std::span<const port::RxPacket> packets) {
    FULMAR_ASSERT(packets.size() <= lent_, "packets released twice");
    lent_ -= packets.size();
}

/// A poll ends at the first socket that has packets, so they do not wait for system calls that find nothing.
/// The next poll begins behind that socket, so a busy one cannot starve the others.
void UdpQueue::receive_in_turn(std::size_t wanted) {
    const auto total = bindings_.size();
    for (std::size_t i = 0; i < total && rx_burst_.size() == 0; ++i) {
        turn_ = (turn_ + 1) % total;
        if (!rx_burst_.read(*bindings_[turn_], wanted)) {
            return;
        }
    }
}

/// Level-triggered: a socket we did not empty is reported again, behind the others.
void UdpQueue::receive_from_ready(std::size_t wanted) {
    std::array<epoll_event, kEventsMax> events;
    const int ready = ::epoll_wait(epoll_fd_, events.data(), kEventsMax, 0);
    for (int i = 0; i < ready; ++i) {
        if (!rx_burst_.read(
                *static_cast<UdpBinding*>(events[static_cast<std::size_t>(i)].data.ptr), wanted)) {
            return;
        }
    }
}

std::size_t UdpQueue::send(Instant /*now*/, std::span<const port::TxPacket> packets) {
    std::size_t taken = 0;
    while (taken < packets.size()) {
        const auto rest = packets.subspan(taken);
        const TxBurst::Sent sent = tx_burst_.send(rest);
        taken += sent.taken;
        base::count(stats_.tx_packets, sent.packets);
        base::count(stats_.tx_bytes, sent.bytes);
        base::count(tx_errors_, sent.errors);
        if (sent.is_full) {
            base::count(stats_.tx_rejected, packets.size() - taken);
            break;
        }
    }
    return taken;
}

}  // namespace fulmar::drivers
