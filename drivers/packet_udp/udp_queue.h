/// Sends and receives on kernel UDP sockets in batches, one system call per burst and socket.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "drivers/packet_udp/rx_burst.h"
#include "drivers/packet_udp/tx_burst.h"
#include "drivers/packet_udp/udp_binding.h"
#include "port/packet_port.h"

namespace fulmar::drivers {

/// threads: one owner; stats and tx_errors may be read by any.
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
    std::size_t send(Instant now, std::span<const port::TxPacket> packets) override;
    [[nodiscard]] bool is_costly_to_poll() const override { return true; }
    [[nodiscard]] int descriptor() const override { return epoll_fd_; }
    [[nodiscard]] const port::QueueStats& stats() const override { return stats_; }

    /// Packets the kernel refused for good (no route, too long for the path, filtered): taken and lost.
    [[nodiscard]] const std::uint64_t& tx_errors() const { return tx_errors_; }

  private:
    void receive_from_ready(std::size_t wanted);
    void receive_in_turn(std::size_t wanted);

    RxBurst rx_burst_;
    std::size_t lent_ = 0;
    TxBurst tx_burst_;

    std::vector<UdpBinding*> bindings_;
    std::size_t turn_ = 0;
    int epoll_fd_;
    port::QueueStats stats_;
    std::uint64_t tx_errors_ = 0;
};

}  // namespace fulmar::drivers
