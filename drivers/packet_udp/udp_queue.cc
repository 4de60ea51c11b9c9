#include "drivers/packet_udp/udp_queue.h"

#include <algorithm>
#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/statistic.h"

namespace fulmar::drivers {

namespace {

constexpr std::size_t kBindingsExpected = 64;
constexpr int kEventsMax = 16;
constexpr Duration kNetworkLookInterval = milliseconds(250);
/// So many bindings follow a change of the network between two reads.
constexpr std::size_t kFollowedAtOnce = 64;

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
    watch(*udp);
}

void UdpQueue::watch(UdpBinding& binding) {
    rx_burst_.prepare(binding);
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.ptr = &binding;
    if (epoll_fd_ >= 0 && ::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, binding.fd(), &event) != 0) {
        // Out of watches or memory: asking every socket in turn is slower and still right.
        (void)::close(epoll_fd_);
        epoll_fd_ = -1;
    }
}

void UdpQueue::remove(port::Binding& binding) {
    auto* udp = static_cast<UdpBinding*>(&binding);
    std::erase(bindings_, udp);
    rx_burst_.forget(*udp);
    outdated_ = std::min(outdated_, bindings_.size());
    unwatch(udp->fd());
    unwatch(udp->retired().fd());
}

void UdpQueue::unwatch(int fd) const {
    if (epoll_fd_ >= 0 && fd >= 0) {
        (void)::epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, fd, nullptr);
    }
}

void UdpQueue::close_retired_if_empty(UdpBinding& binding) const {
    pollfd retired{binding.retired().fd(), POLLIN, 0};
    if (retired.fd >= 0 && ::poll(&retired, 1, 0) == 0) [[unlikely]] {
        unwatch(retired.fd);
        binding.close_retired();
    }
}

bool UdpQueue::renew(UdpBinding& binding) {
    if (binding.retired().is_open() || !binding.renew(interfaces())) {
        return false;
    }
    watch(binding);
    close_retired_if_empty(binding);
    return true;
}

void UdpQueue::follow_network(Instant now) {
    if (outdated_ == 0) {
        tx_burst_.failures().expire(now);
        const auto on_link = [this](int interface, bool is_up) {
            for (UdpBinding* binding : bindings_) {
                binding->on_link(interface, is_up);
            }
        };
        if (rx_burst_.size() == 0) {
            std::ranges::for_each(bindings_, &UdpBinding::look_for_drops);
        }
        if (routing_.has_changed(on_link) || has_renewal_failed_) {
            interfaces_.reset();
            outdated_ = bindings_.size();
            has_renewal_failed_ = false;
        }
    }
    for (std::size_t i = 0; i < kFollowedAtOnce && outdated_ > 0; ++i) {
        UdpBinding& binding = *bindings_[--outdated_];
        if (binding.on_network_change() &&
            (!interfaces().is_known() || (binding.follow(interfaces()) && !renew(binding)))) {
            has_renewal_failed_ = true;
        }
    }
    next_network_look_ = outdated_ > 0 ? now : now + kNetworkLookInterval;
}

std::size_t UdpQueue::receive(Instant now, std::span<port::RxPacket> out) {
    FULMAR_ASSERT(lent_ == 0, "receive before the last burst was released");
    if (now >= next_network_look_) [[unlikely]] {
        follow_network(now);
    }
    if (rx_burst_.size() == 0) {
        rx_burst_.clear();
        const std::uint64_t truncated = rx_burst_.truncated();
        if (bindings_.size() <= kPolledDirectlyMax || epoll_fd_ < 0) {
            receive_in_turn(now, out.size());
        } else {
            receive_from_ready(now, out.size());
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
void UdpQueue::receive_in_turn(Instant now, std::size_t wanted) {
    const auto total = bindings_.size();
    for (std::size_t i = 0; i < total && rx_burst_.size() == 0; ++i) {
        turn_ = (turn_ + 1) % total;
        if (!read(now, *bindings_[turn_], wanted)) {
            return;
        }
    }
}

/// Level-triggered: a socket we did not empty is reported again, behind the others.
void UdpQueue::receive_from_ready(Instant now, std::size_t wanted) {
    std::array<epoll_event, kEventsMax> events;
    const int ready = ::epoll_wait(epoll_fd_, events.data(), kEventsMax, 0);
    for (int i = 0; i < ready; ++i) {
        if (!read(now, *static_cast<UdpBinding*>(events[static_cast<std::size_t>(i)].data.ptr), wanted)) {
            return;
        }
    }
}

bool UdpQueue::read(Instant now, UdpBinding& binding, std::size_t wanted) {
    const bool has_room = rx_burst_.read(now, binding, wanted);
    close_retired_if_empty(binding);
    return has_room;
}

/// No call takes packets back from the kernel, so those for dead machines stay behind with the old socket. A
/// socket that a slow link has filled stays full, and so does one that has no other peer to serve.
bool UdpQueue::make_room(Instant now, UdpBinding& binding) {
    const std::size_t held = binding.peers().find_dead(now, routing_, binding.source());
    return 2 * held > static_cast<std::size_t>(binding.sndbuf_length()) && !binding.remote().valid() &&
           renew(binding);
}

std::size_t UdpQueue::send(Instant now, std::span<const port::TxPacket> packets) {
    std::size_t taken = 0;
    while (taken < packets.size()) {
        const auto rest = packets.subspan(taken);
        auto& binding = *static_cast<UdpBinding*>(rest.front().binding);
        if (binding.has_stale_source(now)) [[unlikely]] {
            (void)renew(binding);
        }
        binding.peers().review_dead(now, routing_, binding.source());
        const TxBurst::Sent sent = tx_burst_.send(now, rest);
        taken += sent.taken;
        base::count(stats_.tx_packets, sent.packets);
        base::count(stats_.tx_bytes, sent.bytes);
        base::count(tx_errors_, sent.errors);
        binding.unsent += sent.errors;
        base::count(stats_.neighbour_misses, sent.dropped);
        if (sent.is_full && !make_room(now, binding)) {
            base::count(stats_.tx_rejected, packets.size() - taken);
            break;
        }
    }
    return taken;
}

}  // namespace fulmar::drivers
