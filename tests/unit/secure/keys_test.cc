// What a key opens, and how long it serves.
#include <doctest/doctest.h>

#include "tests/unit/secure/link_rig.h"

namespace fulmar::secure::rig {
namespace {

bool loses_pieces(Datagram& datagram) {
    return !datagram.is(LinkPacket::Type::kToServer) && !datagram.is(LinkPacket::Type::kToClient);
}

/// Both hosts send a packet each millisecond, and none may be lost.
void exchange_for(Rig& rig, Duration duration) {
    for (const Instant end = rig.now + duration; rig.now < end;) {
        rig[0].send(1, "there");
        rig[1].answer(address(0, kDialling), "back");
        rig.run(milliseconds(1));
        REQUIRE(rig[1].take() == "there ");
        REQUIRE(rig[0].take() == "back ");
    }
}

}  // namespace

TEST_CASE("secure: no changed, cut, reflected or redirected copy is taken, or spoils its original") {
    Rig rig;
    REQUIRE(rig.reaches(0, 1));
    const Datagram original = rig.intercept(0, 1, "order");
    for (std::size_t bit = 0; bit < original.bytes.size() * 8; ++bit) {
        Datagram changed = original;
        changed.bytes[bit / 8] ^= std::byte{1} << bit % 8;
        rig[1].tap.inject(changed);
        changed = original;
        changed.bytes.resize(bit / 8);
        rig[1].tap.inject(changed);
    }
    rig[0].tap.inject({original.to, original.source, original.bytes});
    rig[1].tap.inject({original.source, address(1, kDialling), original.bytes});
    rig[1].tap.inject({address(2, kDialling), original.to, original.bytes});
    rig.run(milliseconds(50));
    CHECK((rig[0].opened.empty() && rig[1].opened.empty()));
    CHECK(rig[1].refused(LinkRefusal::kBadTag) > 0);
    rig[1].tap.inject(original);
    rig.run();
    CHECK(rig[1].take() == "order ");
    const std::uint64_t repeats = rig[1].refused(LinkRefusal::kRepeated);
    rig[1].tap.inject(original);
    rig.run();
    CHECK(rig[1].opened.empty());
    CHECK(rig[1].refused(LinkRefusal::kRepeated) == repeats + 1);
}

TEST_CASE("secure: what a short send has left gets new counters") {
    Rig rig;
    REQUIRE(rig.reaches(0, 1));
    exchange_for(rig, milliseconds(5));
    Host& host = rig[0];
    const auto packet = [&](int to, std::string_view text) {
        return Host::packet(*host.dialling, address(to, kAnswering), text);
    };
    host.tap.sent.clear();
    host.tap.room = 1;
    CHECK(host.queue.send(rig.now, std::array{packet(1, "1"), packet(1, "2"), packet(1, "3")}) == 1);
    host.tap.room = SIZE_MAX;
    CHECK(host.queue.send(rig.now, std::array{packet(1, "4"), packet(1, "5")}) == 2);
    rig.run();
    CHECK(rig[1].take() == "1 4 5 ");
    REQUIRE(host.tap.unsent.size() == 2);
    CHECK(host.tap.sent.at(1).word(1) > host.tap.unsent.back().word(1));
    CHECK(rig.crypto.repeated_nonces() == 0);
}

TEST_CASE("secure: what a short send has left is not held for a link") {
    Rig rig;
    REQUIRE(rig.reaches(0, 1));
    rig.start(2, {{"c.member.test"}});
    const auto to = [&](int host) { return Host::packet(*rig[0].dialling, address(host, kAnswering), "x"); };
    rig[0].tap.room = 0;
    CHECK(rig[0].queue.send(rig.now, std::array{to(1), to(2)}) == 0);
    rig[0].tap.room = SIZE_MAX;
    rig.run(milliseconds(30));
    CHECK(rig[0].queue.send(rig.now, std::array{to(1), to(2)}) == 2);
    rig.run();
    CHECK((rig[1].take() == "x " && rig[2].take() == "x "));
}

TEST_CASE("secure: keys change by age, by packets and by bytes, and nothing is lost") {
    for (const LinkOptions& options : {LinkOptions{.key_lifetime = milliseconds(200)},
             LinkOptions{.key_packets_max = 400}, LinkOptions{.key_bytes_max = 2000}}) {
        Rig rig(options);
        REQUIRE(rig.reaches(0, 1));
        exchange_for(rig, seconds(2));
        CHECK(rig[0].report.handshakes >= 8);
        CHECK(rig[0].report.handshakes <= 22);
        CHECK(rig[0].report.links == 1);
        CHECK(rig.crypto.repeated_nonces() == 0);
    }
}

TEST_CASE("secure: a key stops at its limit, and the link goes on with new keys") {
    Rig rig({.key_packets_max = 20});
    REQUIRE(rig.reaches(0, 1));
    rig[0].tap.on_send = loses_pieces;
    for (int i = 0; i < 30; ++i) {
        rig[0].send(1, "x");
        rig.run(milliseconds(1));
    }
    CHECK(std::ranges::count_if(rig[0].tap.sent, &Datagram::is_sealed) == 20);
    CHECK(rig[1].opened.size() + rig[0].refused(LinkRefusal::kKeyLimit) == 30);
    CHECK(rig[0].last_refusal.find("keys are used up") != std::string::npos);
    rig[0].tap.on_send = [](Datagram&) { return true; };
    CHECK(rig.reaches(0, 1, milliseconds(500)));
}

TEST_CASE("secure: a key stops at its limit of bytes") {
    Rig rig({.key_bytes_max = 1000});
    REQUIRE(rig.reaches(0, 1));
    rig[0].tap.on_send = loses_pieces;
    for (int i = 0; i < 20; ++i) {
        rig[0].send(1, std::string(100, 'x'));
        rig.run(milliseconds(1));
    }
    // The proof and the first packet have used some of the bytes.
    CHECK(rig[1].opened.size() == 9);
    CHECK(rig[0].refused(LinkRefusal::kKeyLimit) == 11);
}

TEST_CASE("secure: replaced keys open packets for two more seconds") {
    Rig rig;
    REQUIRE(rig.reaches(0, 1));
    const Datagram early = rig.intercept(0, 1, "early");
    const Datagram late = rig.intercept(0, 1, "late");
    REQUIRE(
        rig[0].links->keeper().use(rig.now, rig.crypto.credentials({.name = "a.gateway.test", .serial = 1}),
            Roles::parse(stand_in::kRoles).value()));
    exchange_for(rig, milliseconds(1900));
    CHECK(rig[1].report.handshakes == 2);
    rig[1].tap.inject(early);
    rig.run(milliseconds(300));
    rig[1].tap.inject(late);
    rig.run();
    CHECK(rig[1].take() == "early ");
    CHECK(rig[1].refused(LinkRefusal::kUnknownKey) == 1);
}

TEST_CASE("secure: a link ends if its keys are not renewed, or if it is idle") {
    Rig rig({.key_lifetime = seconds(5)});
    REQUIRE(rig.reaches(0, 1));
    rig[0].tap.on_send = loses_pieces;
    const Instant began = rig.now;
    while (rig.now - began < seconds(60) && rig.reaches(0, 1)) {
    }
    CHECK((rig.now - began > seconds(34) && rig.now - began < seconds(36)));
    CHECK((rig[0].report.links == 0 && rig[1].report.links == 0));

    Rig idle;
    REQUIRE(idle.reaches(0, 1));
    idle.run(seconds(70), milliseconds(100));
    CHECK((idle[0].report.links == 0 && idle[1].report.links == 0));
    CHECK(idle.reaches(0, 1));
}

TEST_CASE("secure: a link ends within half a minute if its peer's authority is dropped") {
    Rig rig;
    rig.start(0, {{.name = "a.gateway.test", .trusted = {0, 1}}});
    rig.start(1, {{.name = "b.member.test", .authority = 1, .trusted = {0, 1}}});
    REQUIRE(rig.reaches(0, 1));
    REQUIRE(rig[1].links->keeper().use(rig.now,
        rig.crypto.credentials({.name = "b.member.test", .authority = 1, .trusted = {1}}),
        Roles::parse(stand_in::kRoles).value()));
    const Instant began = rig.now;
    while (rig.now - began < seconds(60) && rig.reaches(0, 1)) {
    }
    CHECK(rig.now - began < LinkTable::kRenewalTimeout + seconds(1));
    CHECK_FALSE(rig.reaches(0, 1, seconds(2)));
    CHECK(rig[1].refused(LinkRefusal::kForeign) > 0);
}

}  // namespace fulmar::secure::rig
