#include "net/bond.h"

#include <array>

#include <doctest/doctest.h>

namespace net_tests {

using namespace fulmar;
using namespace fulmar::net;

namespace {

Bond bond_of(std::uint8_t host, Lacp lacp = Lacp::kShortTimeout) {
    return {
        std::array{wire::MacAddress{{2, 0, 0, 0, host, 1}}, wire::MacAddress{{2, 0, 0, 0, host, 2}}}, lacp};
}

struct CabledBond {
    Bond ours = bond_of(1);
    Bond partner = bond_of(2);
    std::array<Bond*, 2> ends{&partner, &partner};  // null: frames get lost
    LinkSet carrier = 0b11;
    Instant now{0};
    int frames = 0;  // that ours has sent

    bool carry(Bond& from, Bond* to, std::size_t link) const {
        const auto frame = from.due_frame(now, link);
        if (frame) {
            from.sent(now, link);
        }
        if (frame && to != nullptr) {
            to->hear(now, link, *frame);
        }
        return frame.has_value();
    }
    BondState pass(Duration time) {
        for (const Instant end = now + time; now < end; now = now + milliseconds(10)) {
            ours.update(now, carrier);
            for (std::size_t link = 0; link < ends.size(); ++link) {
                frames += carry(ours, ends[link], link) ? 1 : 0;
                if (ends[link] != nullptr) {
                    ends[link]->update(now, carrier);
                    carry(*ends[link], &ours, link);
                }
            }
        }
        return ours.update(now, carrier);
    }
};

}  // namespace

TEST_CASE("bond: without LACP the backup takes over, and keeps sending when the first link is back") {
    Bond bond = bond_of(1, Lacp::kOff);
    CHECK(bond.update({}, 0).lost == 0);
    CHECK(bond.update({}, 0b11).sending == 0b01);
    CHECK(bond.update({}, 0b10).lost == 0b01);
    CHECK(bond.update({}, 0b11).sending == 0b10);
    CHECK(bond.update({}, 0b11).grouped == 0b10);
    CHECK(bond.update({}, 0).sending == 0);
    CHECK_FALSE(bond.due_frame({}, 0));
}

TEST_CASE("bond: LACP agrees on both links, and follows what happens to them") {
    CabledBond f;
    REQUIRE(f.pass(seconds(2)).grouped == 0b11);
    SUBCASE("each idle link sends a frame a second") {
        f.frames = 0;
        CHECK(f.pass(seconds(10)).usable == 0b11);
        CHECK(f.frames == 20);
    }
    SUBCASE("a link without a carrier is left at once") {
        f.carrier = 0b10;
        CHECK(f.pass({}).sending == 0b10);
    }
    SUBCASE("a silent link is left, and taken again") {
        f.ends[0] = nullptr;
        CHECK(f.pass(milliseconds(3100)).lost == 0b01);
        f.ends[0] = &f.partner;
        CHECK(f.pass(seconds(3)).usable == 0b11);
    }
    SUBCASE("a stall of the process loses no link") {
        f.now = f.now + seconds(20);
        CHECK(f.pass({}).usable == 0b11);
    }
    SUBCASE("a link to another switch waits until it is the last") {
        Bond other = bond_of(3);
        f.ends[1] = &other;
        CHECK(f.pass(seconds(5)).usable == 0b01);
        f.carrier = 0b10;
        CHECK(f.pass(seconds(2)).usable == 0b10);
    }
}

TEST_CASE("bond: with the long timeout a partner may be silent for 90 s") {
    CabledBond f{.ours = bond_of(1, Lacp::kLongTimeout)};
    REQUIRE(f.pass(seconds(2)).usable == 0b11);
    const auto asks_for_short = [&f](const Bond& bond) {
        const SlowFrame frame = bond.due_frame(f.now + seconds(1), 0).value();
        return parse_lacp(frame).value().actor.has(LacpEnd::kShortTimeout);
    };
    CHECK_FALSE(asks_for_short(f.ours));
    CHECK(asks_for_short(f.partner));
    SUBCASE("a partner with the short timeout keeps the links") {
        f.pass(seconds(100));
        CHECK(f.partner.update(f.now, f.carrier).usable == 0b11);
    }
    SUBCASE("a silent link is left after that time") {
        f.ends[0] = nullptr;
        CHECK(f.pass(seconds(88)).usable == 0b11);
        CHECK(f.pass(seconds(3)).lost == 0b01);
    }
    SUBCASE("a link without a carrier is still left at once") {
        f.carrier = 0b10;
        CHECK(f.pass({}).sending == 0b10);
    }
}

TEST_CASE("bond: a link that brings our own frames back, or none, is lost") {
    CabledBond f;
    f.ends = {&f.ours, nullptr};
    CHECK(f.pass(seconds(11)).lost == 0b11);
}

TEST_CASE("bond: a marker is answered once, and a short frame is ignored") {
    Bond bond = bond_of(1);
    bond.sent({}, 0);
    SlowFrame marker{};
    wire::store_be16(&marker[14], 0x0201);
    wire::store_be16(&marker[16], 0x0110);
    marker[29] = std::byte{77};
    bond.hear({}, 0, std::span(marker).first(60));
    CHECK_FALSE(bond.due_frame({}, 0));
    bond.hear({}, 0, marker);
    const SlowFrame answer = bond.due_frame({}, 0).value();
    CHECK(answer[16] == std::byte{2});
    CHECK(answer[29] == marker[29]);
    bond.sent({}, 0);
    bond.hear({}, 0, answer);
    CHECK_FALSE(bond.due_frame({}, 0));
}

}  // namespace net_tests
