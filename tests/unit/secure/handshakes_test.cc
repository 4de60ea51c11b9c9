// How two hosts get a link, and who gets none.
#include <doctest/doctest.h>

#include "tests/unit/secure/link_rig.h"

namespace fulmar::secure::rig {
namespace {

/// Holds back each datagram that arrives at a host for the same time.
class DelayedArrivals {
  public:
    DelayedArrivals(Host& host, Duration delay) : host_(host) {
        host.tap.on_receive = [this, delay](Datagram& datagram) {
            held_.emplace_back(host_.now + delay, datagram);
            return false;
        };
    }

    void deliver() {
        for (; !held_.empty() && held_.front().first <= host_.now; held_.pop_front()) {
            host_.tap.inject(held_.front().second);
        }
    }

  private:
    Host& host_;
    std::deque<std::pair<Instant, Datagram>> held_;
};

/// Repeats a setup from two bindings of host 0 to host 1. The second begins half a round trip later, so they
/// get their answers in turn. Returns whether a setup has arrived in time.
bool reaches_from_two_bindings(Rig& rig, Duration delay, Duration timeout) {
    const auto second = rig[0].open(kDialling + 1, "reader");
    std::array<DelayedArrivals, 2> arrivals{{{rig[0], delay}, {rig[1], delay}}};
    const Instant second_begins = rig.now + delay;
    for (const Instant end = rig.now + timeout; rig.now < end && rig[1].opened.empty();) {
        rig[0].send(1, "setup");
        if (rig.now >= second_begins) {
            (void)rig[0].queue.send(
                rig.now, std::array{Host::packet(*second, address(1, kAnswering), "setup")});
        }
        std::ranges::for_each(arrivals, &DelayedArrivals::deliver);
        rig.run(milliseconds(50), milliseconds(25));
    }
    rig[0].queue.remove(*second);
    rig[0].tap.on_receive = rig[1].tap.on_receive = [](Datagram&) { return true; };
    return !rig[1].opened.empty();
}

}  // namespace

TEST_CASE("secure: a setup is held until the link is up, and arrives long before its repeat") {
    Rig rig;
    rig[0].send(1, "setup");
    rig.run();
    CHECK(rig[1].opened == std::vector<Host::Opened>{{"setup", "a.gateway.test", address(0, kDialling)}});
    rig[1].answer(address(0, kDialling), "status");
    rig.run();
    CHECK(rig[0].opened == std::vector<Host::Opened>{{"status", "b.member.test", address(1, kAnswering)}});
    for (const Datagram& each : rig[0].tap.sent) {
        const Bytes text = bytes_of("setup");
        CHECK(
            std::search(each.bytes.begin(), each.bytes.end(), text.begin(), text.end()) == each.bytes.end());
    }
    CHECK(rig.intercept(0, 1, "setup").bytes.size() == std::string_view("setup").size() + 24);
}

TEST_CASE("secure: one handshake serves both directions, also if both ends begin at once") {
    for (int lead = 0; lead < 8; ++lead) {
        CAPTURE(lead);
        Rig rig;
        rig[lead % 2].send(1 - lead % 2, "one");
        rig.run(milliseconds(lead / 2));
        rig[1 - lead % 2].send(lead % 2, "one");
        rig.run();
        CHECK((rig[0].take() == "one " && rig[1].take() == "one "));
        rig.run(seconds(10), milliseconds(50));
        for (const int host : {0, 1}) {
            CHECK(rig[host].report.links == 1);
            // An end that begins in the middle of the other's handshake may finish its own, too.
            CHECK(rig[host].report.handshakes <= (lead < 2 ? 1 : 2));
            CHECK(rig[host].refused(LinkRefusal::kAbandoned) == 0);
        }
    }
}

TEST_CASE("secure: a link comes up whichever two packets are lost") {
    constexpr int kPackets = 17;
    for (int first = 0; first < kPackets; ++first) {
        for (int second = first; second < kPackets; ++second) {
            Rig rig;
            rig.start(0, {{.name = "a.gateway.test", .chain_bytes = 2500}});
            rig.start(1, {{.name = "b.member.test", .chain_bytes = 2500}});
            int count = -1;
            rig[0].tap.on_send =
                rig[1].tap.on_send = [&](Datagram&) { return ++count != first && count != second; };
            CHECK_MESSAGE(rig.reaches(0, 1, milliseconds(300)), first, " and ", second);
            rig[1].answer(address(0, kDialling), "back");
            rig.run();
            CHECK(rig[0].take() == "back ");
            CHECK(rig[0].report.handshakes == 1);
        }
    }
}

TEST_CASE("secure: a slow handshake ends in a link although another binding waits for the same peer") {
    for (const int delay_ms : {300, 600, 1500}) {
        for (const bool has_restarted : {false, true}) {
            CAPTURE(delay_ms);
            CAPTURE(has_restarted);
            Rig rig;
            if (has_restarted) {
                REQUIRE(rig.reaches(0, 1));
                rig.start(1, {{"b.member.test"}});
            }
            // A question, a handshake and a setup cross the network seven times, and a stale key twice more.
            const Duration delay = milliseconds(delay_ms);
            CHECK(reaches_from_two_bindings(rig, delay, delay * 9 + seconds(1)));
        }
    }
}

TEST_CASE("secure: a handshake whose datagrams are lost holds up no other binding's") {
    Rig rig;
    rig[0].tap.on_send = [](Datagram& each) {
        return each.source.port != kDialling || !each.is(LinkPacket::Type::kToServer);
    };
    CHECK_FALSE(rig.reaches(0, 1));
    CHECK(reaches_from_two_bindings(rig, Duration{}, seconds(1)));
    rig.run(Keeper::kHandshakeTimeout, milliseconds(100));
    CHECK(rig[0].refused(LinkRefusal::kAbandoned) == 0);
}

TEST_CASE("secure: handshakes that one host leaves halfway hold up no other, and are forgotten") {
    Rig rig;
    const port::Endpoint staller = address(7, 7);
    rig[1].tap.inject({staller, address(1, kAnswering), written({.number = 1})});
    rig.run();
    LinkPacket piece = LinkPacket::read(rig[1].tap.sent.at(0).bytes).value();
    piece.type = LinkPacket::Type::kToServer;
    piece.run = {};
    piece.data = bytes_of("\1");
    for (piece.number = 1; piece.number <= Keeper::kHandshakesMax + 10; ++piece.number) {
        rig[1].tap.inject({staller, address(1, kAnswering), written(piece)});
    }
    rig.run();
    CHECK(rig[1].refused(LinkRefusal::kBusy) == 10);
    rig.start(2, {{"c.reader.test"}});
    CHECK(rig.reaches(0, 1));
    CHECK(rig.reaches(1, 2));
    rig.run(Keeper::kHandshakeTimeout, milliseconds(100));
    CHECK(rig[1].refused(LinkRefusal::kAbandoned) == Keeper::kHandshakesMax);
}

TEST_CASE("secure: a handshake that brings more than 32 KiB fails") {
    Rig rig;
    rig.start(0, {{.name = "a.gateway.test", .chain_bytes = PieceStream::kBytesMax}});
    CHECK_FALSE(rig.reaches(0, 1));
    CHECK(rig[1].last_refusal.find("more than 32 KiB") != std::string::npos);
}

TEST_CASE("secure: without a cookie no answer is longer than its question, and the keeper keeps nothing") {
    Rig rig;
    std::size_t answers = 0;
    for (const std::uint32_t first : {32U, word::kMark, word::kMark + 1}) {
        for (std::size_t length = 0; length <= 70; ++length) {
            for (std::uint8_t type = 0; type <= 8; ++type) {
                std::vector<std::byte> bytes = written({.type = LinkPacket::Type::kToServer});
                base::store_le(bytes.data(), 0, first);
                bytes[4] = std::byte{type};
                bytes.resize(length);
                rig[1].tap.inject({address(7, 7), address(1, kAnswering), bytes});
                rig.run(milliseconds(2));
                const std::vector<Datagram> sent = std::exchange(rig[1].tap.sent, {});
                REQUIRE(sent.size() <= 1);
                REQUIRE((sent.empty() || sent[0].bytes.size() <= length));
                answers += sent.size();
            }
        }
    }
    CHECK(answers > 0);
    CHECK(rig[1].opened.empty());
    CHECK(rig[1].links->keeper().due() == Instant::never());
}

TEST_CASE("secure: both ends learn why a certificate is refused, and neither has a link") {
    const std::vector<std::pair<stand_in::Identity, LinkRefusal>> cases{
        {{.name = "c.member.test", .authority = 1}, LinkRefusal::kForeign},
        {{.name = "c.member.test", .is_expired = true}, LinkRefusal::kExpired},
        {{"c.test"}, LinkRefusal::kNoRole}, {{"thief.member.test"}, LinkRefusal::kDenied}};
    for (const auto& [identity, reason] : cases) {
        for (const int dialler : {0, 1}) {
            const std::string words(layout::words_of(reason).reason);
            CAPTURE(words);
            CAPTURE(dialler);
            Rig rig;
            rig.start(0, {identity});
            rig.start(1, {.identity = {"b.member.test"}, .roles = "member *.member.test\ndeny thief.*.test"});
            CHECK_FALSE(rig.reaches(dialler, 1 - dialler, milliseconds(900)));
            CHECK(rig[1].refused(reason) == 1);
            CHECK(rig[0].refused(LinkRefusal::kByPeer) == 1);
            for (const int host : {0, 1}) {
                CHECK(rig[host].last_refusal.find(words) != std::string::npos);
                CHECK(rig[host].report.links == 0);
                CHECK(std::ranges::none_of(rig[host].tap.sent, &Datagram::is_sealed));
            }
        }
    }
}

TEST_CASE("secure: a server has no link if the client refuses its greeting") {
    constexpr std::size_t kRunAt = 16;
    stand_in::Identity liar{.name = "b.member.test", .greeting_changes = std::vector<std::byte>(kRunAt + 1)};
    liar.greeting_changes[kRunAt] = std::byte{1};
    Rig rig;
    rig.start(1, {liar});
    CHECK_FALSE(rig.reaches(0, 1));
    CHECK(rig[0].last_refusal.find("its greeting is wrong") != std::string::npos);
    CHECK(rig[1].report.handshakes == 0);
}

TEST_CASE("secure: a denial or another role ends a link at once, and no other") {
    for (const std::string line : {"deny a.gateway.test\n", "reader a.gateway.test\n"}) {
        Rig rig;
        rig.start(2, {{"c.gateway.test"}});
        REQUIRE((rig.reaches(0, 1) && rig.reaches(2, 1)));
        const Datagram late = rig.intercept(0, 1, "late");
        REQUIRE(rig[1].links->keeper().use(rig.now, rig.crypto.credentials({"b.member.test"}),
            Roles::parse(line + std::string(stand_in::kRoles)).value()));
        rig[1].tap.inject(late);
        rig[2].send(1, "other");
        rig.run();
        CHECK(rig[1].take() == "other ");
        CHECK(rig.reaches(0, 1, seconds(2)) == line.starts_with("reader"));
        CHECK(rig[2].report.handshakes == 1);
    }
}

TEST_CASE("secure: a host links with itself without a handshake") {
    Rig rig;
    rig[1].send(1, "setup");
    rig.run();
    CHECK(rig[1].opened == std::vector<Host::Opened>{{"setup", "b.member.test", address(1, kDialling)}});
    // Its own packet does not come back as the other side's.
    Datagram reflected = rig.intercept(1, 1, "mine");
    std::swap(reflected.source, reflected.to);
    rig[1].tap.inject(reflected);
    rig[1].answer(address(1, kDialling), "status");
    rig.run();
    CHECK(rig[1].take() == "setup status ");
    CHECK(rig[1].report.handshakes == 0);
    CHECK(rig.crypto.repeated_nonces() == 0);
}

}  // namespace fulmar::secure::rig
