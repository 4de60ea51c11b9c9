/// What members' configurations say of each other's addresses: what is named, and what is rightly different.
#include "cluster_member/membership/member_addresses.h"

#include <doctest/doctest.h>

namespace fulmar::cluster {
namespace {

MemberAddress at(raft::MemberId id, const std::string& host, int port) {
    const auto address = [&](int by) { return host + ":" + std::to_string(port + by); };
    return {
        .id = id, .ingress = address(0), .consensus = address(1), .log = address(2), .catchup = address(3)};
}

MemberOptions three() {
    MemberOptions options;
    options.id = 0;
    options.members = {at(0, "a", 20000), at(1, "b", 20000), at(2, "c", 20000)};
    return options;
}

std::vector<std::string> lines_of(const MemberAddresses& addresses) {
    std::vector<std::string> lines;
    addresses.describe(lines);
    return lines;
}

}  // namespace

TEST_CASE("member addresses: the text is that of a configuration") {
    CHECK(address_text(at(1, "10.0.0.1", 20010)) == "10.0.0.1:20010");
    CHECK(address_text(at(1, "[::1]", 20010)) == "[::1]:20010");
    MemberAddress apart = at(1, "a", 20010);
    apart.log = "b:7";
    CHECK(address_text(apart) == "a:20011, b:7, a:20013");
    apart = at(1, "a", 20010);
    apart.ingress = "outside:1";
    CHECK(address_text(apart) == "a:20010");
}

TEST_CASE("member addresses: a wrong digit is named with both texts, and which is right") {
    MemberAddresses addresses(three());
    addresses.set_reached(1);
    addresses.set_reached(2);
    CHECK(lines_of(addresses).empty());
    addresses.note(2, 1, {.address = "b:20001", .ingress = "b:20001", .is_reached = false});
    addresses.note(2, 0, {.address = "a:20000", .ingress = "a:20000", .is_reached = true});
    const auto lines = lines_of(addresses);
    REQUIRE(lines.size() == 1);
    CHECK(lines[0] ==
          "the configurations of members 0 and 2 differ: member 1 is at b:20000 in the first and at "
          "b:20001 in the second, where nobody answers");
    addresses.note(2, 1, {.address = "b:20000", .ingress = "b:20000", .is_reached = false});
    CHECK(lines_of(addresses).empty());
}

TEST_CASE("member addresses: one that this member lacks, or has wrong, is named too") {
    MemberAddresses addresses(three());
    addresses.set_reached(2);
    addresses.note(2, 1, {.address = "b:20010", .ingress = "b:20010", .is_reached = true});
    addresses.note(2, 3, {.address = "d:20000", .ingress = "d:20000", .is_reached = true});
    const auto lines = lines_of(addresses);
    REQUIRE(lines.size() == 2);
    CHECK(lines[0].ends_with("at b:20000 in the first and at b:20010 in the second, which is the right one"));
    CHECK(lines[1].find("member 3 is at no address in the first and at d:20000") != std::string::npos);
}

TEST_CASE("member addresses: two ways to one member are no difference, nor are members that are down") {
    MemberAddresses addresses(three());
    addresses.note(2, 1, {.address = "b2:20000", .ingress = "b:20000", .is_reached = false});
    CHECK(lines_of(addresses).empty());
    addresses.set_reached(1);
    addresses.note(2, 1, {.address = "b2:20000", .ingress = "b:20000", .is_reached = true});
    CHECK(lines_of(addresses).empty());
}

TEST_CASE("member addresses: clients are to be sent to one place") {
    MemberAddresses addresses(three());
    addresses.note(2, 1, {.address = "b:20000", .ingress = "b:30000", .is_reached = false});
    REQUIRE(lines_of(addresses).size() == 1);
    CHECK(lines_of(addresses)[0].find("clients reach member 1 at b:20000 in the first and at b:30000") !=
          std::string::npos);
    addresses.note(2, 1, {.address = "b:20000", .ingress = "0.0.0.0:30000", .is_reached = false});
    CHECK(lines_of(addresses).empty());
}

TEST_CASE("member addresses: members on one host keep four ports apart") {
    CHECK(check_ports({at(0, "a", 20000), at(1, "a", 20004), at(2, "b", 20000)}));
    for (const int port : {20000, 20001, 20003, 19997}) {
        const Status refused = check_ports({at(0, "a", 20000), at(1, "a", port)});
        REQUIRE_FALSE(refused);
        CHECK(refused.error().message.find("(a:20000)") != std::string::npos);
        CHECK(refused.error().message.find("(a:" + std::to_string(port) + ")") != std::string::npos);
    }
    // Where clients come by a network of their own, the first port is free.
    MemberAddress outside = at(0, "a", 20000);
    outside.ingress = "outside:20000";
    CHECK(check_ports({outside, at(1, "a", 19997)}));
}

}  // namespace fulmar::cluster
