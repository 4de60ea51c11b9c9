/// Sends and receives on kernel UDP sockets in batches, one system call per burst and socket.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "drivers/packet_udp/rx_burst.h"
#include "drivers/packet_udp/tx_burst.h"
#include "drivers/packet_udp/udp_binding.h"
#include "port/packet_port.h"

namespace fulmar::drivers {

/// threads: one owner; stats, tx_errors and send_failure may be read by any.
class UdpQueue final : public port::PacketQueue {
  public:
    /// Up to this many sockets are asked one by one; beyond, epoll says which have something.
    static constexpr std::size_t kPolledDirectlyMax = 2;

    explicit UdpQueue(std::int32_t payload_max);
    ~UdpQueue() override;
    UdpQueue(const UdpQueue&) = delete;
    UdpQueue& operator=(const UdpQueue&) = delete;

    void add(port::Binding& binding) override;
    void remove(port::Binding& binding) override;
    [[nodiscard]] std::size_t receive(Instant now, std::span<port::RxPacket> out) override;
    void release(std::span<const port::RxPacket> packets) override;
    [[nodiscard]] std::int64_t received_at(const port::RxPacket& packet) const override {
        return RxBurst::received_at(packet);
    }
    std::size_t send(Instant now, std::span<const port::TxPacket> packets) override;
    [[nodiscard]] bool is_costly_to_poll() const override { return true; }
    [[nodiscard]] int descriptor() const override { return epoll_fd_; }
    [[nodiscard]] const port::QueueStats& stats() const override { return stats_; }

    /// Packets the kernel refused for good (no route, too long for the path, filtered): taken and lost.
    [[nodiscard]] const std::uint64_t& tx_errors() const { return tx_errors_; }
    [[nodiscard]] SendFailure send_failure() const { return tx_burst_.failures().lasting(); }

  private:
    void receive_from_ready(Instant now, std::size_t wanted);
    void receive_in_turn(Instant now, std::size_t wanted);
    bool read(Instant now, UdpBinding& binding, std::size_t wanted);
    void watch(UdpBinding& binding);
    void unwatch(int fd) const;
    void close_retired_if_empty(UdpBinding& binding) const;
    bool renew(UdpBinding& binding);
    bool make_room(Instant now, UdpBinding& binding);
    void follow_network(Instant now);
    Interfaces& interfaces() { return interfaces_ ? *interfaces_ : interfaces_.emplace(); }

    RxBurst rx_burst_;
    std::size_t lent_ = 0;
    TxBurst tx_burst_;

    std::vector<UdpBinding*> bindings_;
    std::size_t turn_ = 0;
    int epoll_fd_;
    port::QueueStats stats_;
    std::uint64_t tx_errors_ = 0;

    Routing routing_;
    std::optional<Interfaces> interfaces_;  // since the last change
    Instant next_network_look_;
    std::size_t outdated_ = 0;  // So many bindings, from the front, have yet to follow a change.
    bool has_renewal_failed_ = false;
};

}  // namespace fulmar::drivers
