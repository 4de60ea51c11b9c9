// Two stacks of one address, each with its own bindings: what a port with two queues has.
#include <doctest/doctest.h>

#include "tests/unit/net/net_host.h"

namespace net_tests {

using namespace fulmar;
using namespace fulmar::net;
using namespace fulmar::net::test;

namespace {

IpStackOptions sharing_options() {
    auto options = our_options();
    options.shares_address = true;
    return options;
}

}  // namespace

TEST_CASE("ip_stack shared: a datagram for nobody here is left to the other stack, uncounted") {
    IpStack first(sharing_options());
    IpStack second(sharing_options());
    second.bind(kOurPort, 3);
    Datagram datagram;
    const auto frame = udp_frame("hello");
    CHECK(first.classify(Instant{0}, frame, {}, datagram) == Verdict::kElsewhere);
    CHECK(first.stats().rx_no_binding == 0);
    REQUIRE(second.classify(Instant{0}, frame, {}, datagram) == Verdict::kDatagram);
    CHECK(datagram.binding == 3);

    CHECK(second.classify(Instant{0}, udp_frame("hello", {}, 9), {}, datagram) == Verdict::kElsewhere);
    second.count_unbound();
    CHECK(second.stats().rx_no_binding == 1);
}

TEST_CASE("ip_stack shared: both learn the neighbour that one has heard, and one answers") {
    IpStack first(sharing_options());
    IpStack second(sharing_options());
    Datagram unused;
    const auto request = arp_frame(peer_request());
    CHECK(first.classify(Instant{0}, request, {}, unused) == Verdict::kConsumed);
    second.overhear(Instant{0}, request);
    CHECK(first.pending(Instant{0}).size() == 1);
    CHECK(second.pending(Instant{0}).empty());
    CHECK(first.resolve(Instant{0}, peer_endpoint()) == TxOutcome::kReady);
    CHECK(second.resolve(Instant{0}, peer_endpoint()) == TxOutcome::kReady);
}

TEST_CASE("ip_stack shared: an answer that the other stack heard ends the question") {
    IpStack asking(sharing_options());
    CHECK(asking.resolve(Instant{0}, peer_endpoint()) == TxOutcome::kUnresolved);
    asking.overhear(Instant{0}, arp_frame(peer_reply(), kOurMac));
    CHECK(asking.resolve(Instant{0}, peer_endpoint()) == TxOutcome::kReady);
}

TEST_CASE("ip_stack shared: what is no ARP packet, or of no neighbour, teaches nothing") {
    IpStack stack(sharing_options());
    auto stranger = peer_request();
    stranger.sender_ip = 0x08080808;
    stack.overhear(Instant{0}, arp_frame(stranger));
    const auto whole = arp_frame(peer_request());
    stack.overhear(Instant{0}, std::span(whole).first(wire::kEthernetHeaderLength + 4));
    CHECK(stack.neighbours().size() == 0);
}

}  // namespace net_tests
