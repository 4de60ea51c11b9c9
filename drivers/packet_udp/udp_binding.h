/// A kernel UDP socket as a Binding. A fresh socket with the same port takes over when the machine's network
/// has changed, or when packets for dead machines fill the send buffer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>

#include "base/statistic.h"
#include "drivers/packet_udp/interfaces.h"
#include "drivers/packet_udp/socket.h"
#include "drivers/packet_udp/socket_peers.h"
#include "fulmar/result.h"
#include "port/packet_port.h"

namespace fulmar::drivers {

/// threads: the socket may be opened by one thread and used by another; one user at a time.
class UdpBinding final : public port::Binding {
  public:
    /// A local multicast address is a group to join: the binding then gets what comes for the group, like
    /// every other binding of it, and sends to groups from the same interface.
    /// errors: kInvalidChannel (not an address of this machine), kGeneric (in use, no permission, out of
    /// descriptors).
    [[nodiscard]] static Result<std::unique_ptr<UdpBinding>> create(const port::BindRequest& request);

    /// As it was opened. threads: any.
    [[nodiscard]] port::Endpoint local() const override { return local_; }
    /// As the kernel reports them, which on Linux is twice what was granted, bookkeeping included.
    [[nodiscard]] std::int32_t rcvbuf_length() const override { return rcvbuf_length_; }
    [[nodiscard]] std::int32_t sndbuf_length() const override { return sndbuf_length_; }
    [[nodiscard]] std::int32_t rcvbuf_length_default() const override { return rcvbuf_length_default_; }
    [[nodiscard]] std::int32_t sndbuf_length_default() const override { return sndbuf_length_default_; }

    [[nodiscard]] Losses losses() const override {
        return {.too_long = base::read_count(too_long_), .outages = base::read_count(outages_)};
    }
    /// Takes the socket's total of drops, as SO_RXQ_OVFL gives it, and returns how many of them are new.
    [[nodiscard]] std::uint32_t count_drops(std::uint32_t total);
    /// Adds the drops that no datagram has followed to `dropped`. All that was read must be handed out.
    void look_for_drops();
    /// The binding counts the outages of the interface that has its address, or else that has last had a
    /// packet.
    void set_link(int interface) {
        is_link_up_ = is_link_up_ || (interface != 0 && interface != link_);
        link_ = interface != 0 ? interface : link_;
    }
    void on_link(int interface, bool is_up);
    void count_too_long(std::uint64_t packets) { base::count(too_long_, packets); }
    void move_remote(const port::Endpoint& remote) override;

    [[nodiscard]] int fd() const { return socket_.fd(); }
    /// The address that the socket has now.
    [[nodiscard]] const port::IpAddress& source() const { return source_; }
    [[nodiscard]] bool is_tentative() const { return request_.is_tentative; }
    [[nodiscard]] bool is_raw() const { return request_.is_raw; }
    [[nodiscard]] SocketPeers& peers() { return peers_; }
    /// The peer it was connected to; invalid if none.
    [[nodiscard]] const port::Endpoint& remote() const { return request_.remote; }

    /// Whether packets of this length may go where `packet` goes as one message, which is cut at the end of
    /// the kernel's path.
    [[nodiscard]] bool cuts(Instant now, const port::TxPacket& packet, std::size_t length) {
        return length < cut_below_ && (packet.is_to_socket || is_cut_on_way(now, packet.destination));
    }
    /// The kernel refused to cut packets of this length.
    void cut_only_below(std::size_t length) { cut_below_ = length; }

    /// Whether the last message had several datagrams.
    [[nodiscard]] bool has_joined() const { return has_joined_; }
    void set_joined(bool has_joined) { has_joined_ = has_joined; }

    // udp_binding_move.cc:
    /// Lets a fresh socket take over. False: the old one stays.
    [[nodiscard]] bool renew(Interfaces& interfaces);
    /// The socket before renew(). The queue reads it to its end, and closes it.
    [[nodiscard]] KernelSocket& retired() { return retired_; }
    void close_retired();
    /// The machine's network has changed. Returns whether the binding must follow() its interface.
    [[nodiscard]] bool on_network_change();
    /// Returns whether that takes a fresh socket.
    [[nodiscard]] bool follow(Interfaces& interfaces);
    /// Returns whether the only peer is silent, and a fresh socket would reach it from another address.
    [[nodiscard]] bool has_stale_source(Instant now) {
        return doubts_source_ && now - heard_ > kSourceSilence && check_source(now);
    }
    void on_heard(Instant now) { heard_ = now; }

  private:
    static constexpr Duration kSourceSilence = seconds(1);

    explicit UdpBinding(port::BindRequest request) : request_(std::move(request)) { is_socket = true; }
    [[nodiscard]] bool is_cut_on_way(Instant now, const port::Endpoint& destination);
    [[nodiscard]] Status configure(const KernelSocket& socket) const;
    void adopt(KernelSocket socket, Interfaces& interfaces);
    void choose_interface(const Interfaces& interfaces);
    [[nodiscard]] bool check_source(Instant now);

    KernelSocket socket_;
    KernelSocket retired_;
    std::uint32_t drops_ = 0;  // the part of the socket's total that was counted
    std::uint64_t too_long_ = 0;
    std::uint64_t outages_ = 0;
    int link_ = 0;
    bool is_link_up_ = true;
    port::BindRequest request_;  // for the next socket
    port::Endpoint local_;
    port::IpAddress source_;
    port::IpAddress group_interface_;  // where the group is joined
    unsigned group_index_ = 0;         // that interface's number; 0: it is gone
    SocketPeers peers_;
    Instant heard_;
    bool doubts_source_ = false;  // The network has changed since the kernel chose it.
    bool has_joined_ = false;
    std::size_t cut_below_ = std::numeric_limits<std::size_t>::max();
    std::int32_t rcvbuf_length_ = 0;
    std::int32_t sndbuf_length_ = 0;
    std::int32_t rcvbuf_length_default_ = 0;
    std::int32_t sndbuf_length_default_ = 0;
};

}  // namespace fulmar::drivers
