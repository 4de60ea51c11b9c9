// Multicast through the stack: who gets a group's datagrams, how ours go out, and IGMP as packets.
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "net/ip_stack.h"
#include "net_host.h"

namespace net_tests {

using namespace fulmar;
using namespace fulmar::net;
using namespace fulmar::net::test;

namespace {

constexpr Instant kMoment{5'000'000'000};
constexpr std::uint32_t kGroup = 0xE094'1E27;  // 224.148.30.39, whose second byte does not fit into a MAC
constexpr wire::MacAddress kGroupMac{{0x01, 0x00, 0x5E, 0x14, 0x1E, 0x27}};
const port::Endpoint group_endpoint{port::IpAddress::from_v4(kGroup), kOurPort};

Bytes group_frame(const std::string& text, std::uint16_t to = kOurPort) {
    return udp_frame(text, {.destination_mac = kGroupMac, .destination = kGroup}, to);
}

Bytes igmp_frame(std::vector<std::uint8_t> message, std::uint32_t source, std::uint32_t destination) {
    auto* bytes = reinterpret_cast<std::byte*>(message.data());
    wire::store_be16(bytes + 2, wire::finish_checksum(wire::sum_of({bytes, message.size()})));
    return ip_frame(wire::kProtocolIgmp, Bytes(bytes, bytes + message.size()),
        {.destination_mac = wire::MacAddress::of_group(destination),
            .source = source,
            .destination = destination});
}

wire::Ipv4Header ip_of(const Bytes& frame) {
    const std::span<const std::byte> packet(frame.data() + 14, frame.size() - 14);
    const auto ip = wire::parse_ipv4(packet);
    REQUIRE(ip);
    CHECK(wire::ipv4_checksum_ok(packet.first(ip->header_length)));
    return *ip;
}

}  // namespace

TEST_CASE("ip_stack groups: a group's datagram goes to each binding of its port, in the order they came") {
    IpStack stack(our_options());
    stack.bind(kOurPort, 1);
    stack.bind_group(kGroup, kOurPort, 5);
    Datagram datagram;
    REQUIRE(stack.classify(kMoment, group_frame("x"), {}, datagram) == Verdict::kDatagram);
    CHECK(datagram.binding == 5);

    stack.bind_group(kGroup, kOurPort, 3);
    stack.bind_group(kGroup, kOurPort + 1, 4);
    stack.bind_group(kGroup + 1, kOurPort, 6);
    REQUIRE(stack.classify(kMoment, group_frame("x"), {}, datagram) == Verdict::kForSeveral);
    CHECK(datagram.binding == 5);
    REQUIRE(stack.others().size() == 1);
    CHECK(stack.others()[0].binding == 3);

    stack.unbind_group(5);
    REQUIRE(stack.classify(kMoment, group_frame("x"), {}, datagram) == Verdict::kDatagram);
    CHECK(datagram.binding == 3);
    // The port's own address is another one.
    REQUIRE(stack.classify(kMoment, udp_frame("x"), {}, datagram) == Verdict::kDatagram);
    CHECK(datagram.binding == 1);
}

TEST_CASE("ip_stack groups: what nobody here wants is dropped, each under its reason") {
    IpStack stack(our_options());
    Datagram unused;
    CHECK(stack.classify(kMoment, group_frame("x"), {}, unused) == Verdict::kDropped);
    CHECK(stack.stats().rx_not_ours == 1);
    stack.bind_group(kGroup, kOurPort, 5);
    CHECK(stack.classify(kMoment, group_frame("x", 9), {}, unused) == Verdict::kDropped);
    CHECK(stack.stats().rx_no_binding == 1);
    // Another group with the same Ethernet address.
    const auto alike = udp_frame("x", {.destination_mac = kGroupMac, .destination = kGroup & ~0x0080'0000U});
    CHECK(stack.classify(kMoment, alike, {}, unused) == Verdict::kDropped);
    const auto odd = udp_frame("x", {.destination_mac = {{0x02, 9, 9, 9, 9, 9}}, .destination = kGroup});
    CHECK(stack.classify(kMoment, odd, {}, unused) == Verdict::kDropped);
    CHECK(stack.stats().rx_not_ours == 3);
    // Our own datagram, which a switch sent back.
    const auto echo = udp_frame(
        "x", {.destination_mac = kGroupMac, .source_mac = kOurMac, .source = kOurIp, .destination = kGroup});
    CHECK(stack.classify(kMoment, echo, {}, unused) == Verdict::kDropped);
    CHECK(stack.stats().rx_bad_source == 1);
}

TEST_CASE("ip_stack groups: a stack without bindings of a joined group leaves it to the other one") {
    auto options = our_options();
    options.shares_address = true;
    IpStack stack(options);
    Datagram unused;
    CHECK(stack.classify(kMoment, group_frame("x"), {}, unused) == Verdict::kDropped);
    const std::uint32_t group = kGroup;
    stack.set_groups({&group, 1});
    CHECK(stack.classify(kMoment, group_frame("x"), {}, unused) == Verdict::kElsewhere);
}

TEST_CASE("ip_stack groups: what goes to a group needs no neighbour, and its TTL is the sender's to say") {
    IpStack stack(our_options());
    const auto payload = text_bytes("hello");
    CHECK(stack.resolve(kMoment, group_endpoint) == TxOutcome::kReady);
    Bytes frame(kHeadersLength + payload.size());
    std::copy(payload.begin(), payload.end(), frame.begin() + kHeadersLength);
    for (const auto& [asked, sent] :
        {std::pair{0, 1}, std::pair{17, 17}, std::pair{0, 1}, std::pair{255, 255}}) {
        const TxSource source{kOurPort, static_cast<std::uint8_t>(asked)};
        REQUIRE(
            stack.build_headers(kMoment, source, group_endpoint, payload, frame.data()) == TxOutcome::kReady);
        CHECK(wire::parse_ethernet(frame)->destination == kGroupMac);
        const auto ip = ip_of(frame);
        CHECK(ip.ttl == sent);
        CHECK(ip.source == kOurIp);
        CHECK(ip.destination == kGroup);
        CHECK(wire::udp_checksum_ok(kOurIp, kGroup, {frame.data() + 34, frame.size() - 34}));
    }
    CHECK(take_output(stack, kMoment).empty());
}

TEST_CASE("ip_stack groups: a TTL counts for one host, too, also when the datagram had to wait") {
    IpStack stack(our_options());
    const auto payload = text_bytes("hello");
    Bytes frame(kHeadersLength + payload.size());
    const TxSource source{kOurPort, 9};
    CHECK(stack.build_headers(kMoment, source, peer_endpoint(), payload, frame.data()) ==
          TxOutcome::kUnresolved);
    stack.park(kMoment, source, peer_endpoint(), payload);
    CHECK(take_output(stack, kMoment).size() == 1);  // the question
    CHECK(give(stack, kMoment, arp_frame(peer_reply(), kOurMac)) == Verdict::kConsumed);
    const auto sent = take_output(stack, kMoment);
    REQUIRE(sent.size() == 1);
    CHECK(ip_of(sent[0]).ttl == 9);
    REQUIRE(
        stack.build_headers(kMoment, kOurPort, peer_endpoint(), payload, frame.data()) == TxOutcome::kReady);
    CHECK(ip_of(frame).ttl == wire::kIpv4TtlDefault);
}

TEST_CASE("ip_stack groups: knows which of its bindings hear what it sends to a group") {
    IpStack stack(our_options());
    CHECK(stack.members(group_endpoint).empty());
    stack.bind_group(kGroup, kOurPort, 5);
    stack.bind_group(kGroup, kOurPort, 6);
    CHECK(stack.members(group_endpoint).size() == 2);
    CHECK(stack.members({group_endpoint.ip, 9}).empty());
    CHECK(stack.members(peer_endpoint()).empty());
}

TEST_CASE("ip_stack groups: IGMP goes out for this network alone, marked for routers") {
    IpStack stack(our_options());
    const std::uint32_t group = kGroup;
    stack.set_groups({&group, 1});
    const auto frames = take_output(stack, kMoment);
    REQUIRE(frames.size() == 2);
    CHECK(wire::parse_ethernet(frames[0])->destination == wire::MacAddress{{0x01, 0, 0x5E, 0, 0, 22}});
    CHECK(wire::parse_ethernet(frames[1])->destination == kGroupMac);
    for (const auto& frame : frames) {
        const auto ip = ip_of(frame);
        CHECK(ip.protocol == wire::kProtocolIgmp);
        CHECK(ip.ttl == 1);
        CHECK(ip.header_length == 24);
        CHECK(wire::load_be32(frame.data() + 34) == 0x9404'0000);
        CHECK(ip.source == kOurIp);
        CHECK(ip.total_length == frame.size() - 14);
    }
}

TEST_CASE("ip_stack groups: a group with a source takes one report, which names the source") {
    IpStack stack(our_options());
    const GroupSource pair{kGroup, kPeerIp};
    stack.set_groups({&pair.group, 1}, {&pair, 1});
    const auto frames = take_output(stack, kMoment);
    REQUIRE(frames.size() == 1);
    REQUIRE(frames[0].size() == 14 + 24 + wire::igmp_report_length(1, 1));
    CHECK(wire::load_be32(frames[0].data() + frames[0].size() - 4) == kPeerIp);
}

TEST_CASE("ip_stack groups: answers a querier, also a switch that has no address") {
    for (const std::uint32_t querier : {std::uint32_t{0}, kPeerIp}) {
        IpStack stack(our_options());
        const std::uint32_t group = kGroup;
        stack.set_groups({&group, 1});
        (void)take_output(stack, kMoment);
        (void)take_output(stack, kMoment + seconds(2));
        const std::vector<std::uint8_t> query{0x11, 10, 0, 0, 0, 0, 0, 0, 2, 125, 0, 0};
        CHECK(give(stack, kMoment + seconds(3), igmp_frame(query, querier, wire::kAllSystems)) ==
              Verdict::kConsumed);
        CHECK(take_output(stack, kMoment + seconds(4)).size() == 1);
        CHECK(stack.stats().rx_igmp == 1);
        auto damaged = igmp_frame(query, querier, wire::kAllSystems);
        damaged.back() ^= std::byte{1};
        CHECK(give(stack, kMoment, damaged) == Verdict::kDropped);
        CHECK(stack.stats().rx_igmp_malformed == 1);
    }
}

TEST_CASE("ip_stack groups: of two stacks one speaks IGMP, and gets what the other hears") {
    auto options = our_options();
    options.shares_address = true;
    options.speaks_igmp = false;
    IpStack stack(options);
    const std::uint32_t group = kGroup;
    stack.set_groups({&group, 1});
    CHECK(take_output(stack, kMoment).empty());
    const std::vector<std::uint8_t> query{0x11, 10, 0, 0, 0, 0, 0, 0, 2, 125, 0, 0};
    CHECK(give(stack, kMoment, igmp_frame(query, kPeerIp, wire::kAllSystems)) == Verdict::kElsewhere);
}

}  // namespace net_tests
