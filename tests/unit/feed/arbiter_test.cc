#include <functional>
#include <numeric>
#include <random>
#include <string>

#include <doctest/doctest.h>

#include "apps/examples/feed/mold.h"

namespace feed_tests {

using namespace mold;
using namespace std::string_literals;
using fulmar::Instant;
using fulmar::nanoseconds;

namespace {

using Datagram = std::vector<std::byte>;
using TestArbiter = Arbiter<std::function<bool(Bytes)>>;

Datagram bytes_of(const std::string& text) {
    const auto bytes = std::as_bytes(std::span(text));
    return {bytes.begin(), bytes.end()};
}

/// Each message is its own number, as text.
Datagram packet(std::uint64_t first, std::uint64_t count, const Session& session = {}) {
    const Header header = make_header(session, first, count);
    std::string text(reinterpret_cast<const char*>(header.data()), header.size());
    for (std::uint64_t at = 0; count != kEndOfSession && at < count; ++at) {
        const std::string number = std::to_string(first + at);
        text += std::string{0, static_cast<char>(number.size())} + number;
    }
    return bytes_of(text);
}

struct Rig {
    std::vector<std::uint64_t> got;
    std::size_t room = SIZE_MAX;
    Instant now{1};
    TestArbiter arbiter{[this](Bytes message) {
        if (got.size() >= room) {
            return false;
        }
        got.push_back(
            std::stoull(std::string(reinterpret_cast<const char*>(message.data()), message.size())));
        return true;
    }};

    void both(const Datagram& datagram) {
        arbiter.on_datagram(kLineA, datagram);
        arbiter.on_datagram(kLineB, datagram);
    }
    /// Returns the request that is due after this time, as FIRST+COUNT.
    std::string request(fulmar::Duration after = {}) {
        now = now + after;
        const auto asked = arbiter.poll(now);
        return !asked ? ""
                      : std::to_string(read_big_endian(Bytes(*asked).subspan(10, 8))) + "+" +
                            std::to_string(read_big_endian(Bytes(*asked).last(2)));
    }
    [[nodiscard]] bool has_exactly(std::size_t count) const {
        std::vector<std::uint64_t> wanted(count);
        std::iota(wanted.begin(), wanted.end(), 1);
        return got == wanted;
    }
};

}  // namespace

TEST_CASE("mold: the fields are big-endian, and a message may be empty") {
    const Datagram datagram = bytes_of("SESSION001\1\2\3\4\5\6\7\10\0\2\0\0\1\1"s + std::string(257, 'x'));
    Packet read = parse(datagram).value_or(Packet{});
    CHECK(std::ranges::equal(read.session, bytes_of("SESSION001")));
    CHECK(read.first == 0x0102030405060708);
    CHECK(read.end == 0x010203040506070A);
    CHECK(std::ranges::equal(make_header(read.session, read.first, 2), Bytes(datagram).first(20)));
    CHECK(take_message(read.blocks).value_or(datagram).empty());
    CHECK(take_message(read.blocks).value_or(datagram).size() == 257);
    CHECK(!take_message(read.blocks));
}

TEST_CASE("mold: a packet that is cut off, too long, or beyond the last number is refused") {
    const Datagram whole = packet(9, 3);
    CHECK(parse(whole));
    for (std::size_t length = 0; length < whole.size(); ++length) {
        CHECK(!parse(Bytes(whole).first(length)));
    }
    for (Datagram longer : {whole, packet(9, kHeartbeat), packet(9, kEndOfSession)}) {
        longer.insert(longer.end(), 2, std::byte{0});
        CHECK(!parse(longer));
    }
    CHECK(parse(packet(UINT64_MAX - 1, 1)));
    CHECK(!parse(packet(UINT64_MAX - 1, 2)));
}

TEST_CASE("arbiter: the first arrival wins, also where the lines cut their packets differently") {
    Rig rig;
    rig.arbiter.on_datagram(kLineA, packet(1, 2));
    rig.arbiter.on_datagram(kLineB, packet(1, 3));
    rig.arbiter.on_datagram(kLineB, packet(4, 2));
    rig.arbiter.on_datagram(kLineA, packet(3, 3));
    CHECK(rig.has_exactly(5));
    CHECK(rig.arbiter.taken == std::array<std::uint64_t, 3>{2, 3, 0});
    CHECK(rig.request().empty());
    CHECK(rig.request(fulmar::seconds(1)).empty());
}

TEST_CASE("arbiter: a malformed datagram and another session change nothing") {
    Rig rig;
    rig.arbiter.on_datagram(kLineA, bytes_of("this is no packet of the feed"));
    rig.both(packet(1, 1));
    rig.both(packet(2, 1, {std::byte{1}}));
    rig.both(packet(2, kEndOfSession, {std::byte{1}}));
    CHECK(rig.has_exactly(1));
    CHECK(rig.arbiter.ignored == 5);
    CHECK(!rig.arbiter.is_complete());
}

TEST_CASE("arbiter: a gap in one line waits for the other, but not for ever") {
    Rig rig;
    rig.arbiter.on_datagram(kLineA, packet(3, 1));
    CHECK(rig.request().empty());
    CHECK(rig.request(TestArbiter::kLineWait - nanoseconds(1)).empty());
    rig.arbiter.on_datagram(kLineB, packet(1, 2));
    CHECK(rig.has_exactly(3));
    rig.arbiter.on_datagram(kLineA, packet(9, 1));
    CHECK(rig.request(nanoseconds(1)).empty());
    CHECK(rig.request(TestArbiter::kLineWait) == "4+5");
    // The rest of a short answer is asked for at once.
    rig.arbiter.on_datagram(kAnswer, packet(4, 2));
    CHECK(rig.request() == "6+3");
}

TEST_CASE("arbiter: what both lines have lost is asked for at once, and again without an answer") {
    Rig rig;
    rig.both(packet(1, 1));
    rig.both(packet(4, 1));
    CHECK(rig.request() == "2+2");
    CHECK(rig.request(TestArbiter::kAnswerWait - nanoseconds(1)).empty());
    CHECK(rig.request(nanoseconds(1)) == "2+2");
    rig.arbiter.on_datagram(kAnswer, packet(2, 2));
    CHECK(rig.has_exactly(4));
    CHECK(rig.request(fulmar::seconds(1)).empty());
    CHECK(rig.arbiter.requests == 2);
    rig.both(packet(1'000'000, 1));
    CHECK(rig.request() == "5+65534");
}

TEST_CASE("arbiter: a heartbeat and the session's end show a lost tail") {
    for (const std::uint16_t count : {kHeartbeat, kEndOfSession}) {
        Rig rig;
        rig.both(packet(1, 1));
        rig.both(packet(4, count));
        CHECK(!rig.arbiter.is_complete());
        CHECK(rig.request() == "2+2");
        rig.arbiter.on_datagram(kAnswer, packet(2, 2));
        CHECK(rig.arbiter.is_complete() == (count == kEndOfSession));
    }
}

TEST_CASE("arbiter: a full ring loses nothing, and only so many packets wait for it") {
    constexpr std::size_t kHeld = 2 * TestArbiter::kHeldMax;
    Rig rig;
    rig.room = 1;
    for (std::uint64_t first = 1; first < kHeld + 10; first += 2) {
        rig.both(packet(first, 2));
    }
    CHECK(rig.request(fulmar::seconds(1)).empty());
    rig.room = SIZE_MAX;
    CHECK(rig.request() == std::to_string(kHeld + 1) + "+10");
    CHECK(rig.has_exactly(kHeld));
}

TEST_CASE("arbiter: lost, repeated and reordered packets and answers give each message once and in order") {
    for (unsigned seed = 1; seed <= 50; ++seed) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        Rig rig;
        rig.room = 0;
        std::vector<std::pair<Source, Datagram>> flying;
        std::uint64_t next = 1;
        for (int step = 0; step < 10'000 && !rig.arbiter.is_complete(); ++step) {
            const std::uint64_t count = std::min<std::uint64_t>(1 + random() % 4, 301 - next);
            for (const Source line : {kLineA, kLineB}) {
                flying.emplace_back(line, packet(next, count > 0 ? count : kEndOfSession));
            }
            next += count;
            if (const std::string asked = rig.request(fulmar::milliseconds(5)); !asked.empty()) {
                const std::uint64_t wanted = std::stoull(asked.substr(asked.find('+')));
                flying.emplace_back(kAnswer, packet(std::stoull(asked), std::min<std::uint64_t>(wanted, 3)));
            }
            std::ranges::shuffle(flying, random);
            for (; flying.size() > 6; flying.pop_back()) {
                for (auto copies = random() % 3; copies > 0; --copies) {
                    rig.arbiter.on_datagram(flying.back().first, flying.back().second);
                }
            }
            rig.room += random() % 4;
        }
        CHECK(rig.arbiter.is_complete());
        CHECK(rig.has_exactly(300));
    }
}

}  // namespace feed_tests
