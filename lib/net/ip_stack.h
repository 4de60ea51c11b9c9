/// The part of an IPv4 host that a port without a kernel below it needs: takes frames apart, answers ARP
/// and ICMP echo, resolves neighbours, is a member of multicast groups, and puts headers before datagrams.
///
/// It reads no clock and does no input or output: received frames go in through classify(), frames of its
/// own come out of pending(), and build_headers() fills in what precedes a payload.
/// Nothing is allocated after construction. Everything that does not reach a binding is counted.
///
/// threads: one owner; stats may be read by any.
/// source: RFC 791, 768, 826, 792, 1112, 1122. Not done here: fragments (dropped, never made), options
/// (skipped), broadcast.
#pragma once

#include <array>
#include <climits>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <vector>

#include "fulmar/time.h"
#include "net/address_claim.h"
#include "net/group_bindings.h"
#include "net/igmp_host.h"
#include "net/neighbour_table.h"
#include "net/net_stats.h"
#include "net/output_list.h"
#include "port/endpoint.h"
#include "wire/arp.h"
#include "wire/ethernet.h"
#include "wire/ipv4.h"
#include "wire/udp.h"

namespace fulmar::net {

/// Ethernet, IPv4 without options and UDP: what build_headers writes.
inline constexpr std::size_t kHeadersLength =
    wire::kEthernetHeaderLength + wire::kIpv4HeaderLength + wire::kUdpHeaderLength;

enum class Verdict : std::uint8_t {
    kDatagram,    ///< for a binding
    kForSeveral,  ///< a group's datagram for a binding, and for others()
    kConsumed,    ///< ARP, ICMP or IGMP, dealt with; pending() may have an answer
    kElsewhere,   ///< for a UDP port that another stack of this address may have; not counted
    kDropped,     ///< counted with its reason
};

/// What the device says about a received frame.
struct RxHints {
    enum class Check : std::uint8_t { kUnknown, kGood, kBad };
    Check ip = Check::kUnknown;
    Check udp = Check::kUnknown;
};

/// Where the payload lies in a classified frame, who sent it and for which binding.
struct Datagram {
    std::uint32_t offset = 0;
    std::uint32_t length = 0;
    std::uint16_t binding = 0;
    port::Endpoint source;
};

enum class TxOutcome : std::uint8_t {
    kReady,       ///< headers are written
    kUnresolved,  ///< the neighbour is being asked for; park() or try again
    kLocal,       ///< the destination is this host: the wire will not bring it back
    kUnroutable,  ///< no network or gateway for it, or broadcast
    kTooLong,     ///< longer than payload_max
};

/// Who sends a datagram, how far it may go, and how it is marked.
struct TxSource {
    // NOLINTNEXTLINE(google-explicit-constructor): a port alone is the usual case.
    constexpr TxSource(
        std::uint16_t udp_port, std::uint8_t time_to_live = 0, std::uint8_t type_of_service = 0)
        : port(udp_port), marks(static_cast<std::uint16_t>(type_of_service << CHAR_BIT | time_to_live)) {}

    /// 0: the stack's own for one host, 1 for a group.
    [[nodiscard]] std::uint8_t ttl() const { return static_cast<std::uint8_t>(marks); }
    [[nodiscard]] std::uint8_t tos() const { return static_cast<std::uint8_t>(marks >> CHAR_BIT); }

    std::uint16_t port;
    std::uint16_t marks;  ///< both, so that a packet costs one comparison
};

/// How UDP checksums are sent. The IPv4 header's is always written.
enum class TxChecksum : std::uint8_t {
    kNone,     ///< 0, "not computed": point-to-point shared memory
    kFull,     ///< computed here
    kPartial,  ///< the pseudo-header's sum, for a device that completes it
};

struct IpStackOptions {
    wire::MacAddress mac;
    std::uint32_t ip = 0;  ///< host byte order
    int prefix_length = 24;
    std::uint32_t gateway = 0;  ///< 0: none
    std::uint32_t mtu = 1500;   ///< IP packet.  units: bytes
    std::uint8_t ttl = wire::kIpv4TtlDefault;
    TxChecksum tx_checksum = TxChecksum::kFull;
    bool rx_verify = true;           ///< false: trust the wire (memif)
    bool rx_accept_partial = false;  ///< af_packet, af_xdp: local senders leave the sum to a device
    bool shares_address = false;     ///< another stack has bindings of the same address
    bool speaks_igmp = true;         ///< false: the other stack does it for both
    AddressClaim::Start claim = AddressClaim::Start::kAtOnce;
    NeighbourTable::Options neighbours;
    std::size_t output_max = 32;  ///< frames waiting in pending()
    std::size_t parked_max = 32;  ///< payloads waiting for neighbours
    std::size_t parked_per_neighbour_max = 4;
};

class IpStack {
  public:
    explicit IpStack(const IpStackOptions& options);

    /// Makes datagrams to a UDP port come out with `binding`, any number but 0xFFFF.
    void bind(std::uint16_t udp_port, std::uint16_t binding);
    void unbind(std::uint16_t udp_port);
    /// The same for what comes for a multicast group; any number of bindings for each group and UDP port.
    void bind_group(std::uint32_t group, std::uint16_t udp_port, std::uint16_t binding);
    void unbind_group(std::uint16_t binding);
    /// The groups that bindings of this address are open for, of other stacks as well. Routers and switches
    /// are told. They are asked for only the `sources` of a group that has some, but the stack delivers every
    /// sender's datagrams.
    void set_groups(std::span<const std::uint32_t> groups, std::span<const GroupSource> sources = {});

    /// Takes a received frame apart, padding and all. `out` is set for kDatagram and kForSeveral only.
    [[nodiscard]] Verdict classify(
        Instant now, std::span<const std::byte> frame, RxHints hints, Datagram& out);
    /// The part of classify() that knows a datagram by the headers of an earlier one. Its payload follows
    /// kHeadersLength bytes, and `out` gets its `length` and `source`. hints_of() is called only if checksums
    /// are verified. False: it has done nothing.
    template <class HintsOf, class Out>
    [[nodiscard, gnu::always_inline]] inline bool is_predicted(
        Instant now, std::span<const std::byte> frame, HintsOf hints_of, Out& out, std::uint16_t& binding);
    /// Who else gets the last datagram that was kForSeveral, each a copy of its own.
    [[nodiscard]] std::span<const GroupMember> others() const { return others_; }
    /// Learns from an ARP frame that another stack of this address has heard and answered.
    void overhear(Instant now, std::span<const std::byte> frame);
    /// Counts a datagram for a UDP port that no stack of this address has.
    void count_unbound() { base::count(stats_.rx_no_binding); }
    /// Counts a frame of a VLAN that is not the port's.
    void count_other_vlan() { base::count(stats_.rx_other_vlan); }

    /// Writes kHeadersLength bytes before a payload; reads the payload only for TxChecksum::kFull.
    [[nodiscard]] TxOutcome build_headers(Instant now, TxSource source, const port::Endpoint& destination,
        std::span<const std::byte> payload, std::byte* out);
    /// Headers of one flow that stay in a buffer from datagram to datagram.
    struct KeptHeaders;
    /// Writes the headers of a flow to one host that build_headers() has served lately, except for what
    /// depends on the payload. False: there are none such, and nothing is written.
    [[nodiscard]] bool keep_headers(
        TxSource source, const port::Endpoint& destination, KeptHeaders& kept, std::byte* out);
    /// Completes those headers for a payload. False: they are out of date, or the payload is too long.
    [[nodiscard, gnu::always_inline]] inline bool complete_headers(
        const KeptHeaders& kept, std::span<const std::byte> payload, std::byte* out);
    /// The bindings here that get what is sent to a group, as well as the wire.
    [[nodiscard]] std::span<const GroupMember> members(const port::Endpoint& group) const {
        return groups_.find(group.ip.to_v4(), group.port);
    }
    /// Whether a binding of this address is open for the group, here or in another stack.
    [[nodiscard]] bool is_joined(const port::IpAddress& group) const;
    /// Whether a datagram would go out at once; starts asking if not.
    [[nodiscard]] TxOutcome resolve(Instant now, const port::Endpoint& destination);
    /// Keeps a copy of an unresolved datagram, which pending() yields once the neighbour answers. The oldest
    /// of the same neighbour makes room. A silent neighbour takes no other's place.
    void park(
        Instant now, TxSource source, const port::Endpoint& destination, std::span<const std::byte> payload);

    /// Frames the stack wants to send, from the front; also runs its timers. Call once per poll.
    /// They need no offload. Valid until consume().
    [[nodiscard]] std::span<const OutputFrame> pending(Instant now);
    /// Whether pending() has a frame or a timer that is due. This costs a poll less than calling it.
    [[nodiscard]] bool is_due(Instant now) const {
        return now >= neighbours_.next_due() || now >= igmp_.next_due() || parked_count_ != 0 ||
               !output_.empty();
    }
    void consume(std::size_t count) { output_.consume(count); }
    /// Tells the network where we are when the link comes up, if the address is ours by then.
    void announce();
    /// See AddressClaim::next_round().
    void tend_address(Instant now, bool may_claim);
    [[nodiscard]] bool has_claimed_address() const { return claim_.is_claimed(); }
    /// The device has another address now.
    void set_mac(const wire::MacAddress& mac);

    [[nodiscard]] std::uint32_t payload_max() const {
        return options_.mtu - static_cast<std::uint32_t>(wire::kIpv4HeaderLength + wire::kUdpHeaderLength);
    }
    [[nodiscard]] const IpStackOptions& options() const { return options_; }
    [[nodiscard]] const NetStats& stats() const { return stats_; }
    [[nodiscard]] const NeighbourTable& neighbours() const { return neighbours_; }

  private:
    static constexpr std::size_t kTemplates = 64;
    static constexpr std::size_t kFlows = 16;
    static constexpr std::size_t kIpOffset = wire::kEthernetHeaderLength;
    static constexpr std::size_t kUdpOffset = kIpOffset + wire::kIpv4HeaderLength;

    /// Headers for one flow, with the sums of what does not change from packet to packet.
    struct alignas(64) Template {
        std::uint64_t key = 0;
        std::uint64_t version = 0;    // of the neighbour table; 0 is never current
        std::uint32_t neighbour = 0;  // none of a group
        std::uint16_t marks = 0;      // as asked for
        std::uint16_t ip_sum = 0;     // folded
        wire::ChecksumSum pseudo_sum;
        wire::ChecksumSum ports_sum;
        std::array<std::byte, kHeadersLength> bytes{};
    };
    /// The headers of a datagram that has passed every check. Another one that differs from it only in its
    /// lengths, identification and checksums needs only those checked.
    struct alignas(64) Flow {
        Instant until{INT64_MIN};  ///< then its neighbour is confirmed again
        std::array<std::byte, kHeadersLength> bytes{};
        std::uint16_t binding = 0;
    };
    struct Parked {
        bool used = false;
        std::uint32_t next_hop = 0;
        TxSource source{0};
        port::Endpoint destination;
        std::uint32_t length = 0;
        std::uint64_t order = 0;
    };

    /// By the low bytes of both ports.
    [[nodiscard]] Flow& flow_of(const std::byte* frame) {
        return flows_[std::to_integer<std::size_t>(frame[kUdpOffset + 1] ^ frame[kUdpOffset + 3]) % kFlows];
    }
    [[nodiscard]] bool are_sums_accepted(std::span<const std::byte> frame, RxHints hints);
    void forget_flows();
    [[nodiscard]] Verdict take_apart(
        Instant now, std::span<const std::byte> frame, RxHints hints, Datagram& out);
    [[nodiscard]] Verdict drop(std::uint64_t& reason);
    [[nodiscard]] Verdict on_ipv4(
        Instant now, std::span<const std::byte> frame, RxHints hints, Datagram& out);
    [[nodiscard]] Verdict on_udp(
        std::span<const std::byte> segment, const wire::Ipv4Header& ip, RxHints hints, Datagram& out);
    [[nodiscard]] bool udp_checksum_accepted(std::span<const std::byte> segment, const wire::Ipv4Header& ip,
        const wire::UdpHeader& udp, RxHints hints);
    [[nodiscard]] Verdict on_icmp(
        std::span<const std::byte> message, const wire::Ipv4Header& ip, const wire::MacAddress& from);
    [[nodiscard]] Verdict on_igmp(
        Instant now, std::span<const std::byte> message, const wire::Ipv4Header& ip);
    void send_igmp(Instant now);
    [[nodiscard]] bool is_for_us(std::span<const std::byte> frame, const wire::Ipv4Header& ip) const;
    [[nodiscard]] Verdict on_arp(Instant now, std::span<const std::byte> frame);
    /// Returns whether nothing more is to be done with the packet.
    bool watch_address(Instant now, const wire::ArpPacket& arp, const wire::MacAddress& to);
    /// An address that the owner of ours is unlikely to have too. It lies at the network's other end.
    [[nodiscard]] std::uint32_t second_address() const;
    void learn(Instant now, const wire::ArpPacket& arp);
    [[nodiscard]] bool asks_us(const wire::ArpPacket& arp) const {
        return arp.operation == wire::ArpOperation::kRequest && arp.target_ip == options_.ip;
    }
    void hear(Instant now, std::uint32_t ip, const wire::MacAddress& mac);
    void send_arp(const wire::ArpPacket& packet, const wire::MacAddress& destination, std::uint64_t& counter);
    [[nodiscard]] bool ask(const NeighbourQuestion& question);

    [[nodiscard]] bool is_on_link(std::uint32_t ip) const { return (ip & mask_) == (options_.ip & mask_); }
    [[nodiscard]] bool is_broadcast(std::uint32_t ip) const;
    [[nodiscard]] bool may_be_source(std::uint32_t ip) const;
    /// The gateway may lie outside the port's network.
    [[nodiscard]] bool is_neighbour(std::uint32_t ip) const {
        return may_be_source(ip) && (is_on_link(ip) || ip == options_.gateway);
    }
    struct Route {
        TxOutcome outcome = TxOutcome::kUnroutable;
        std::uint32_t next_hop = 0;
    };
    [[nodiscard]] Route route(const port::Endpoint& destination) const;
    [[nodiscard]] TxOutcome resolve_route(Instant now, const Route& route, std::uint32_t& neighbour);
    [[nodiscard]] TxOutcome fill_template(
        Instant now, TxSource source, const port::Endpoint& destination, std::uint64_t key, Template& t);
    static void write_headers(
        const Template& t, std::span<const std::byte> payload, TxChecksum checksum, std::byte* out);
    [[gnu::always_inline]] static inline void write_lengths_and_sums(
        const Template& t, std::span<const std::byte> payload, TxChecksum checksum, std::byte* out);
    static void write_udp_checksum(
        const Template& t, std::span<const std::byte> payload, TxChecksum checksum, std::byte* out);
    [[nodiscard]] Template& template_for(std::uint64_t key);

    [[nodiscard]] Parked& pick_parking(std::uint32_t next_hop);
    [[nodiscard]] std::span<std::byte> parked_bytes(const Parked& parked);
    void release_parked(Instant now);
    void drop_parked(std::uint32_t next_hop);

    IpStackOptions options_;
    std::uint32_t mask_;
    NetStats stats_;
    NeighbourTable neighbours_;
    OutputList output_;
    std::vector<std::uint16_t> bindings_;  // by UDP port: binding + 1, 0 for none
    GroupBindings groups_;
    std::vector<std::uint32_t> joined_;  // of all stacks of this address, sorted
    std::span<const GroupMember> others_;
    IgmpHost igmp_;
    std::vector<Template> templates_;
    std::array<Flow, kFlows> flows_{};

    std::vector<Parked> parked_;
    std::unique_ptr<std::byte[]> parked_memory_;
    std::size_t parked_count_ = 0;
    std::uint64_t parked_order_ = 0;
    std::uint64_t parked_version_ = 0;

    std::uint32_t heard_ip_ = 0;  // the last neighbour confirmed by a datagram, and when
    wire::MacAddress heard_mac_;
    Instant heard_at_;
    AddressClaim claim_{options_.claim};
};

struct IpStack::KeptHeaders : private Template {
    friend class IpStack;
};

inline bool IpStack::complete_headers(
    const KeptHeaders& kept, std::span<const std::byte> payload, std::byte* out) {
    if (kept.version != neighbours_.version() || payload.size() > payload_max()) [[unlikely]] {
        return false;
    }
    neighbours_.mark_used(kept.neighbour);
    write_lengths_and_sums(kept, payload, options_.tx_checksum, out);
    return true;
}

inline void IpStack::write_lengths_and_sums(
    const Template& t, std::span<const std::byte> payload, TxChecksum checksum, std::byte* out) {
    const auto udp_length = static_cast<std::uint16_t>(wire::kUdpHeaderLength + payload.size());
    const auto total_length = static_cast<std::uint16_t>(wire::kIpv4HeaderLength + udp_length);
    const std::uint32_t sum = std::uint32_t{t.ip_sum} + total_length;
    wire::store_be16(out + kIpOffset + wire::kIpv4TotalLengthOffset, total_length);
    wire::store_be16(
        out + kIpOffset + wire::kIpv4ChecksumOffset, static_cast<std::uint16_t>(~(sum + (sum >> 16))));
    wire::store_be16(out + kUdpOffset + wire::kUdpLengthOffset, udp_length);
    if (checksum != TxChecksum::kNone) {  // the template has 0
        write_udp_checksum(t, payload, checksum, out);
    }
}

template <class HintsOf, class Out>
inline bool IpStack::is_predicted(
    Instant now, std::span<const std::byte> frame, HintsOf hints_of, Out& out, std::uint16_t& binding) {
    if (frame.size() < kHeadersLength) {
        return false;
    }
    const std::byte* bytes = frame.data();
    const Flow& flow = flow_of(bytes);
    const auto differs = [&]<class Word>(Word, std::size_t at) {
        return base::load_le<Word>(bytes, at) != base::load_le<Word>(flow.bytes.data(), at);
    };
    constexpr std::size_t kFragmentTtlAndProtocol = kIpOffset + 6;
    constexpr std::size_t kAddresses = kIpOffset + 12;
    // The first 16 bytes reach up to the IP packet's length.
    if (now >= flow.until || differs(std::uint64_t{}, 0) || differs(std::uint64_t{}, 8) ||
        differs(std::uint32_t{}, kFragmentTtlAndProtocol) || differs(std::uint64_t{}, kAddresses) ||
        differs(std::uint32_t{}, kUdpOffset)) {
        return false;
    }
    const std::size_t udp_length = wire::load_be16(bytes + kUdpOffset + wire::kUdpLengthOffset);
    if (udp_length < wire::kUdpHeaderLength || kUdpOffset + udp_length > frame.size() ||
        wire::load_be16(bytes + kIpOffset + wire::kIpv4TotalLengthOffset) !=
            wire::kIpv4HeaderLength + udp_length) {
        return false;
    }
    if (options_.rx_verify) {
        const RxHints hints = hints_of();
        const bool are_good = hints.ip == RxHints::Check::kGood && hints.udp == RxHints::Check::kGood;
        if (!are_good && !are_sums_accepted(frame, hints)) {
            return false;
        }
    }
    out.length = static_cast<std::uint32_t>(udp_length - wire::kUdpHeaderLength);
    binding = flow.binding;
    out.source.ip.bytes = {};
    std::memcpy(out.source.ip.bytes.data(), bytes + kAddresses, sizeof(std::uint32_t));
    out.source.ip.family = port::IpAddress::Family::kV4;
    out.source.port = wire::load_be16(bytes + kUdpOffset);
    base::count(stats_.rx_udp);
    return true;
}

}  // namespace fulmar::net
