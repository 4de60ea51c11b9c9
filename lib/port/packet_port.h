/// The seam between protocol and wire: datagrams in bursts. One virtual call per burst, never per
/// packet; above it nobody sees an mbuf, a socket or a MAC address.
///
/// A PacketPort opens Bindings (local UDP endpoints). A Binding belongs to one PacketQueue, and a queue to
/// one agent thread. Ports with a kernel below them (UDP sockets) have a queue per agent; a DPDK port has one
/// or two, as it was opened for one network thread or for two.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "fulmar/link_peer.h"
#include "fulmar/result.h"
#include "fulmar/time.h"
#include "port/endpoint.h"
#include "port/peer_rule.h"
#include "port/resolver.h"

namespace fulmar::port {

inline constexpr std::size_t kBurstMax = 64;

/// A local UDP endpoint opened on a port. The cookie comes back with each packet received on it.
/// owner: whoever opened it; close by destroying after PacketQueue::remove.
class Binding {
  public:
    virtual ~Binding() = default;
    Binding() = default;
    Binding(const Binding&) = delete;
    Binding& operator=(const Binding&) = delete;

    /// The bound endpoint with wildcards resolved.
    [[nodiscard]] virtual Endpoint local() const = 0;
    /// Socket buffer lengths in force, 0 where the port has none.  units: bytes
    [[nodiscard]] virtual std::int32_t rcvbuf_length() const { return 0; }
    [[nodiscard]] virtual std::int32_t sndbuf_length() const { return 0; }
    /// What the system gives a socket that asks for nothing, likewise.
    [[nodiscard]] virtual std::int32_t rcvbuf_length_default() const { return 0; }
    [[nodiscard]] virtual std::int32_t sndbuf_length_default() const { return 0; }

    /// Losses without a known place. A NIC counts those of all bindings. Each count may begin again.
    struct Losses {
        std::uint64_t missed = 0;    ///< packets that found the NIC full
        std::uint64_t too_long = 0;  ///< packets that were longer than the port allows, or were IP fragments
        std::uint64_t outages = 0;   ///< how often the link has gone down
    };
    /// threads: any.
    [[nodiscard]] virtual Losses losses() const { return {}; }

    /// What a port without a kernel below tells of this endpoint, for a counter's label; empty: nothing.
    [[nodiscard]] virtual std::string describe() const { return {}; }

    /// The only peer that a binding was opened for has another address. threads: its queue's.
    virtual void move_remote(const Endpoint& remote) { (void)remote; }

    void* cookie = nullptr;
    /// The port sets this when the only peer's host has refused a packet, or when the link is down. The agent
    /// clears it when it hears the peer. threads: its queue's.
    bool is_unreachable = false;
    /// The port adds the packets that send() has taken, and then found no way for. threads: its queue's.
    std::uint64_t unsent = 0;
    /// receive() adds the datagrams that a raw socket has dropped. Their place is before the burst that it
    /// returns, and after all earlier ones. threads: its queue's.
    std::int64_t dropped = 0;
    /// It is a kernel's socket, through which datagrams of one length pass together (lib/decisions/0031).
    bool is_socket = false;

    /// What a port around the binding's own keeps for it.
    struct Attachment {
        virtual ~Attachment() = default;
    };
    std::unique_ptr<Attachment> attachment;
};

struct BindRequest {
    Endpoint local;                  ///< port 0: ephemeral; any-address: the port's own; a group: joins it
    Endpoint remote;                 ///< valid: the only peer, a port may connect() to it
    IpAddress interface;             ///< of a group: the host's address where it is joined and sent to
    std::int32_t sndbuf_length = 0;  ///< 0: leave the default
    std::int32_t rcvbuf_length = 0;
    std::int32_t ttl = 0;
    std::uint8_t tos = 0;   ///< the IP header's byte, with the DSCP in its upper six bits
    bool is_timed = false;  ///< PacketQueue::received_at will be asked about its packets
    bool is_tentative =
        false;  ///< Its peer may be behind NAT, so packets that cannot be sent are no trouble.
    bool is_for_sender = false;  ///< it goes to the sender's queue: status messages, NAKs and such come to it
    /// How `interface` was found. A kernel port searches again when the machine loses that address.
    std::optional<InterfaceQuery> interface_query{};
    LinkRequest link{};
    bool is_raw = false;  ///< Nothing repairs a loss, so the port drops no packet to spare other peers.
    /// Valid: the group is joined for this sender alone, but others' datagrams may come.
    IpAddress source{};
};

/// A datagram received. bytes stay valid until PacketQueue::release.
struct RxPacket {
    std::byte* bytes = nullptr;
    std::uint32_t length = 0;
    Endpoint source;
    Binding* binding = nullptr;
    void* handle = nullptr;  ///< the port's own
    /// Who has sealed it; null: it is plain. A peer lives as long as its driver, and has one address in
    /// memory.
    const LinkPeer* peer = nullptr;
};

/// A datagram to send. bytes must stay valid until send() returns, unless the queue says it sends
/// without copying.
struct TxPacket {
    const std::byte* bytes = nullptr;
    std::uint32_t length = 0;
    Binding* binding = nullptr;
    Endpoint destination;
    /// A port may append so many zeros, which give the packet the length of its neighbours.
    std::uint16_t zeros = 0;
    bool is_to_socket = false;  ///< The receiver has said that it reads from a kernel's socket.
};

/// Totals since start; written by the queue's thread, read by any (relaxed).
struct QueueStats {
    std::uint64_t rx_packets = 0;
    std::uint64_t rx_bytes = 0;
    std::uint64_t tx_packets = 0;
    std::uint64_t tx_bytes = 0;
    std::uint64_t tx_rejected = 0;   ///< offered while the device had no room
    std::uint64_t rx_malformed = 0;  ///< bad lengths, IP fragments, wrong protocol
    std::uint64_t rx_checksum_bad = 0;
    std::uint64_t rx_no_binding = 0;     ///< for a port nobody opened
    std::uint64_t rx_missed = 0;         ///< copies for a group's members that found no room
    std::uint64_t neighbour_misses = 0;  ///< packets that met an unresolved neighbour
};

/// One receive/transmit queue pair. threads: all calls from the owning agent's thread.
class PacketQueue {
  public:
    virtual ~PacketQueue() = default;

    /// Starts and stops delivery to a binding of the same port.
    virtual void add(Binding& binding) = 0;
    virtual void remove(Binding& binding) = 0;

    /// Fills up to out.size() packets; never blocks. Also where a port without a kernel below runs ARP
    /// and ICMP. Each non-empty result must be handed back by release() before the next receive().
    [[nodiscard]] virtual std::size_t receive(Instant now, std::span<RxPacket> out) = 0;
    virtual void release(std::span<const RxPacket> packets) = 0;
    /// Returns the time at which the kernel or the card got a packet that is not released yet, or 0 if they
    /// do not tell.  units: ns since 1970
    [[nodiscard]] virtual std::int64_t received_at(const RxPacket& /*packet*/) const { return 0; }

    /// Sends from the front; returns how many were taken. The rest stays with the caller, who may try again.
    /// A packet taken may still be lost, as on any wire.
    virtual std::size_t send(Instant now, std::span<const TxPacket> packets) = 0;

    /// Whether the bytes of sent packets stay valid until send_collected(). Those of 64 or fewer need not.
    enum class Bytes : std::uint8_t { kStay, kPass };
    /// From now on the queue may keep what send() takes, and give it to the device in one burst.
    /// The caller must call send_collected() before it receives, or ends its turn.
    virtual void collect(Bytes /*bytes*/) {}
    virtual void send_collected() {}

    /// True once a packet to `remote` would not wait for address resolution; asks if it is unknown.
    [[nodiscard]] virtual bool resolve(Instant now, Endpoint remote) {
        (void)now;
        (void)remote;
        return true;
    }

    /// Whether receive() makes a system call even when nothing has come, and does no other work.
    [[nodiscard]] virtual bool is_costly_to_poll() const { return false; }
    /// After a receive() that found nothing: a descriptor that is readable when the next one has work. It may
    /// differ from call to call. -1: the queue has to be polled.
    [[nodiscard]] virtual int descriptor() const { return -1; }

    /// Whether a packet that came alone stays valid over later calls of receive(), until it is released.
    [[nodiscard]] virtual bool lends_buffers() const { return false; }

    [[nodiscard]] virtual const QueueStats& stats() const = 0;
};

/// A named total of a port, or a level such as a link's state, for counters and tools.
struct PortStatistic {
    std::int32_t counter_type = 0;  ///< layout/port_counters.h
    std::string_view name;          ///< lives as long as the port
    std::uint64_t value = 0;
    bool is_level = false;
};
inline constexpr std::size_t kPortStatisticsMax = 64;

/// Collects statistics into a caller's array.
class StatisticsList {
  public:
    explicit StatisticsList(std::span<PortStatistic, kPortStatisticsMax> out) : out_(out) {}
    void add(std::int32_t counter_type, std::string_view name, std::uint64_t value) {
        put({counter_type, name, value});
    }
    void add_level(std::int32_t counter_type, std::string_view name, std::uint64_t value) {
        put({counter_type, name, value, true});
    }
    [[nodiscard]] std::size_t size() const { return count_; }

  private:
    void put(const PortStatistic& statistic) {
        if (count_ < out_.size()) {
            out_[count_++] = statistic;
        }
    }

    std::span<PortStatistic, kPortStatisticsMax> out_;
    std::size_t count_ = 0;
};

/// A network device or kernel stack. threads: control calls from one thread (conductor or resource agent);
/// Binding open/close may race with queue polls, add/remove may not.
class PacketPort {
  public:
    virtual ~PacketPort() = default;

    [[nodiscard]] virtual std::string_view name() const = 0;
    /// Largest UDP payload one packet can carry.  units: bytes
    [[nodiscard]] virtual std::int32_t payload_max() const = 0;
    /// The same for a binding whose link is plain.
    [[nodiscard]] virtual std::int32_t plain_payload_max() const { return payload_max(); }
    /// Address used for wildcard binds and route selection; any-address on kernel ports.
    [[nodiscard]] virtual Endpoint address() const = 0;
    /// Prefix length of the port's own network, for longest-prefix routes; 0 takes everything.
    [[nodiscard]] virtual int prefix_length() const = 0;
    /// A port with a router also takes the addresses that no port's network has.
    [[nodiscard]] virtual bool has_router() const { return false; }
    /// True when sender and receiver may poll different queues from different threads.
    [[nodiscard]] virtual bool has_separate_queues() const = 0;

    /// The queue of one role; the same object for every role where there is only one.
    enum class Role : std::uint8_t { kSender, kReceiver };
    [[nodiscard]] virtual PacketQueue& queue(Role role) = 0;

    /// Totals since start, always the same ones in the same order. threads: any.
    virtual void statistics(StatisticsList& out) const { (void)out; }
    /// What keeps the port from its device, one line; empty: nothing that it knows of. threads: any.
    [[nodiscard]] virtual std::string trouble() const { return {}; }

    /// What goes wrong on purpose, in force from the queues' next bursts on; text as in net/fault_spec.h.
    /// errors: kNotSupported, the port was opened without faults; kGeneric naming the part that is wrong.
    /// threads: the control thread.
    [[nodiscard]] virtual Status set_fault(std::string_view spec) {
        (void)spec;
        return fail(ErrorCode::kNotSupported, "port " + std::string(name()) +
                                                  " injects no faults; start the driver with --port " +
                                                  std::string(name()) + ",fault=none");
    }
    /// Canonical text of the faults in force, `none` for none yet; empty: this port never injects any.
    [[nodiscard]] virtual std::string fault() const { return {}; }

    /// A multicast group can be open more than once; each binding gets what comes for it.
    /// errors: kInvalidChannel (address not ours), kNotSupported (multicast where the port has none),
    /// kGeneric (port in use, no permission), one clear line.
    [[nodiscard]] virtual Result<std::unique_ptr<Binding>> open(const BindRequest& request) = 0;
};

}  // namespace fulmar::port
