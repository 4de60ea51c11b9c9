// Several machines on one network, some of which have the same address.
#include <list>

#include <doctest/doctest.h>

#include "tests/unit/net/net_host.h"

namespace fulmar::net::test {
namespace {

struct Segment {
    struct Machine {
        explicit Machine(const IpStackOptions& options) : stack(options) {}
        IpStack stack;
        bool has_started = true;
        bool has_had_rival = false;
        int probes = 0;
        int claims = 0;  ///< ARP packets that name it as the address's owner

        [[nodiscard]] bool has_rival() const { return stack.stats().rival != 0; }
    };

    Machine& add(std::uint8_t mac, AddressClaim::Start start = AddressClaim::Start::kAfterProbes) {
        IpStackOptions options = our_options();
        options.mac.bytes.back() = mac;
        options.claim = start;
        return machines.emplace_back(options);
    }
    void run(Duration length) {
        for (const Instant end = now + length; now < end; now = now + milliseconds(10)) {
            for (Machine& each : machines) {
                each.stack.tend_address(now, each.has_started);
                for (const Bytes& frame : take_output(each.stack, now)) {
                    const auto arp = wire::parse_arp(std::span(frame).subspan(wire::kEthernetHeaderLength));
                    ++(arp.value().sender_ip == 0 ? each.probes : each.claims);
                    // A packet socket hears its own frames too.
                    for (Machine& other : machines) {
                        give(other.stack, now, frame);
                    }
                    answer_as_proxies(each, wire::load_mac(frame.data()), arp.value());
                }
                each.has_had_rival |= each.has_rival();
            }
        }
    }
    void answer_as_proxies(Machine& asker, const wire::MacAddress& to, const wire::ArpPacket& asked) const {
        for (wire::MacAddress own{{2, 9, 9, 9, 9, 0}}; own.bytes.back() < proxies; ++own.bytes.back()) {
            if (asked.operation == wire::ArpOperation::kRequest && (to.is_group() || to == own)) {
                give(asker.stack, now,
                    arp_frame({wire::ArpOperation::kReply, own, asked.target_ip, asked.sender_mac,
                        asked.sender_ip}));
            }
        }
    }
    bool may_send(Machine& machine) const {
        const port::Endpoint group{port::IpAddress::v4(239, 0, 0, 1), kPeerPort};
        return machine.stack.resolve(now, group) == TxOutcome::kReady;
    }

    std::list<Machine> machines;
    int proxies = 0;  ///< routers that answer for every address
    Instant now = Instant{} + seconds(1);
};

}  // namespace

TEST_CASE_FIXTURE(Segment, "address claim: a free address is announced within 50 ms") {
    Machine& alone = add(1);
    run(milliseconds(40));
    CHECK(alone.claims == 0);
    CHECK_FALSE(may_send(alone));
    run(milliseconds(10));
    CHECK(may_send(alone));
    run(seconds(5));
    CHECK(alone.probes == 3);
    CHECK(alone.claims == 1);
    CHECK_FALSE(alone.has_rival());
}

TEST_CASE_FIXTURE(Segment, "address claim: nothing is announced or answered before the program has started") {
    for (const auto start : {AddressClaim::Start::kAfterProbes, AddressClaim::Start::kWhenAllowed}) {
        machines.clear();
        Machine& starting = add(1, start);
        starting.has_started = false;
        starting.stack.announce();
        give(starting.stack, now, arp_frame(peer_request()));
        run(seconds(5));
        CHECK(starting.claims == 0);
        CHECK((starting.probes == 0) == (start == AddressClaim::Start::kWhenAllowed));
        starting.has_started = true;
        run(milliseconds(10));
        CHECK(starting.claims == 1);
    }
}

TEST_CASE_FIXTURE(Segment, "address claim: a newcomer stays silent until the owner has gone, and both know") {
    Machine& owner = add(2);
    run(seconds(1));
    Machine& newcomer = add(1);
    run(seconds(30));
    CHECK(owner.has_rival());
    CHECK(may_send(owner));
    CHECK((newcomer.stack.stats().rival & NetStats::kRivalWasFirst) != 0);
    CHECK(newcomer.claims == 0);
    CHECK_FALSE(may_send(newcomer));
    machines.pop_front();
    run(seconds(4));
    CHECK(may_send(newcomer));
    CHECK_FALSE(newcomer.has_rival());
}

TEST_CASE_FIXTURE(Segment, "address claim: of two that start together, exactly one gets the address") {
    Machine& higher = add(2);
    Machine& lower = add(1);
    run(seconds(10));
    CHECK(may_send(lower));
    CHECK(higher.claims == 0);
}

TEST_CASE_FIXTURE(Segment, "address claim: an owner defends its address, at most once a second") {
    Machine& owner = add(1);
    run(seconds(1));
    const Bytes theft = arp_frame({wire::ArpOperation::kRequest, kPeerMac, kOurIp, {}, kOurIp});
    for (int round = 0; round < 150; ++round) {
        give(owner.stack, now, theft);
        run(milliseconds(10));
    }
    CHECK(owner.claims == 3);
    CHECK(owner.has_rival());
    run(seconds(4));
    CHECK_FALSE(owner.has_rival());
}

TEST_CASE_FIXTURE(Segment, "address claim: a switch's lone probe is no conflict") {
    Machine& owner = add(1);
    run(seconds(1));
    give(owner.stack, now, arp_frame({wire::ArpOperation::kRequest, kPeerMac, 0, {}, kOurIp}));
    run(milliseconds(20));
    CHECK(owner.claims == 2);
    run(seconds(1));
    CHECK_FALSE(owner.has_had_rival);
}

TEST_CASE_FIXTURE(Segment, "address claim: routers with proxy ARP are no rivals, and hide none") {
    for (proxies = 1; proxies <= 2; ++proxies) {
        CAPTURE(proxies);
        machines.clear();
        Machine& owner = add(2);
        run(milliseconds(100));
        CHECK(may_send(owner));
        run(seconds(5));
        CHECK_FALSE(owner.has_had_rival);
        Machine& newcomer = add(1);
        run(seconds(10));
        CHECK(newcomer.has_rival());
        CHECK(newcomer.claims == 0);
        machines.pop_front();
        run(seconds(4));
        CHECK(may_send(newcomer));
    }
}

}  // namespace fulmar::net::test
