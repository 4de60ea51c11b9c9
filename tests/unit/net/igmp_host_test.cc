#include "net/igmp_host.h"

#include <map>
#include <vector>

#include <doctest/doctest.h>

#include "wire/checksum.h"
#include "wire/network_order.h"

namespace net_tests {

using namespace fulmar;
using namespace fulmar::net;
using wire::IgmpType;

namespace {

constexpr std::uint32_t kGroupA = 0xE014'1E27;  // 224.20.30.39
constexpr std::uint32_t kGroupB = 0xE014'1E28;
constexpr Instant kBegin{1'000'000'000'000};

/// A message taken apart. Of version 3 it has a record for each group, else one of type 0.
struct Told {
    Instant at;
    std::uint32_t destination = 0;
    IgmpType type = IgmpType::kQuery;
    std::map<std::uint32_t, int> groups;

    bool operator==(const Told&) const = default;
};

Told take_apart(Instant at, const IgmpMessage& message) {
    const auto type = wire::igmp_type(message.bytes);
    REQUIRE(type);
    Told told{at, message.destination, *type, {}};
    if (*type != IgmpType::kReportV3) {
        REQUIRE(message.bytes.size() == wire::kIgmpLength);
        told.groups[wire::igmp_group(message.bytes)] = 0;
        return told;
    }
    const std::size_t count = wire::load_be16(message.bytes.data() + 6);
    REQUIRE(message.bytes.size() == 8 + 8 * count);
    for (std::size_t i = 0; i < count; ++i) {
        const std::byte* record = message.bytes.data() + 8 + 8 * i;
        CHECK(wire::load_be16(record + 2) == 0);  // sources
        told.groups[wire::load_be32(record + 4)] = std::to_integer<int>(record[0]);
    }
    return told;
}

struct Host {
    IgmpHost igmp{IgmpHost::Options{.seed = 7}};
    Instant now = kBegin;

    /// All that it says until then, each when it is due.
    std::vector<Told> until(Duration time) {
        const Instant end = now + time;
        std::vector<Told> all;
        for (;;) {
            const IgmpMessage message = igmp.next(now);
            if (!message.bytes.empty()) {
                all.push_back(take_apart(now, message));
                continue;
            }
            if (igmp.next_due() > end) {
                now = end;
                return all;
            }
            now = igmp.next_due();
        }
    }
    void join(std::vector<std::uint32_t> groups) { igmp.set_groups(groups); }
    bool hear(std::vector<std::uint8_t> message, std::uint32_t destination = wire::kAllSystems) {
        auto* bytes = reinterpret_cast<std::byte*>(message.data());
        wire::store_be16(bytes + 2, wire::finish_checksum(wire::sum_of({bytes, message.size()})));
        return igmp.on_message(now, destination, {bytes, message.size()});
    }
};

/// Code 100 is ten seconds.
std::vector<std::uint8_t> query_v3(
    std::uint32_t group = 0, std::uint8_t code = 100, std::uint8_t robustness = 2) {
    return {0x11, code, 0, 0, static_cast<std::uint8_t>(group >> 24), static_cast<std::uint8_t>(group >> 16),
        static_cast<std::uint8_t>(group >> 8), static_cast<std::uint8_t>(group), robustness, 125, 0, 0};
}
std::vector<std::uint8_t> short_message(std::uint8_t type, std::uint32_t group = 0, std::uint8_t code = 0) {
    auto message = query_v3(group, code);
    message.resize(8);
    message[0] = type;
    return message;
}

}  // namespace

TEST_CASE(
    "igmp: a join is told at once, in both versions while no querier is known, and repeated in a second") {
    Host host;
    host.join({kGroupA});
    const auto first = host.until(Duration{});
    REQUIRE(first.size() == 2);
    CHECK(first[0] == Told{kBegin, wire::kIgmpV3Routers, IgmpType::kReportV3, {{kGroupA, 4}}});
    CHECK(first[1] == Told{kBegin, kGroupA, IgmpType::kReportV2, {{kGroupA, 0}}});
    const auto again = host.until(seconds(1));
    REQUIRE(again.size() == 2);
    CHECK(again[0].groups == first[0].groups);
    CHECK(again[0].at > kBegin);
    CHECK(host.until(seconds(1000)).empty());
}

TEST_CASE("igmp: a querier of version 3 hears version 3 alone") {
    Host host;
    REQUIRE(host.hear(query_v3()));
    host.join({kGroupA, kGroupB});
    const auto told = host.until(seconds(2));
    REQUIRE(told.size() >= 2);
    CHECK(told[0].groups == std::map<std::uint32_t, int>{{kGroupA, 4}, {kGroupB, 4}});
    for (const Told& each : told) {
        CHECK(each.type == IgmpType::kReportV3);
    }
}

TEST_CASE("igmp: leaving is told at once and repeated, and then the group is forgotten") {
    Host host;
    REQUIRE(host.hear(query_v3()));
    host.join({kGroupA, kGroupB});
    (void)host.until(seconds(20));
    host.join({kGroupB});
    const auto told = host.until(seconds(2));
    REQUIRE(told.size() == 2);
    for (const Told& each : told) {
        CHECK(each.groups == std::map<std::uint32_t, int>{{kGroupA, 3}});
    }
    REQUIRE(host.hear(query_v3()));
    const auto answer = host.until(seconds(10));
    REQUIRE(answer.size() == 1);
    CHECK(answer[0].groups == std::map<std::uint32_t, int>{{kGroupB, 2}});
}

TEST_CASE("igmp: who leaves before a join was repeated repeats only the leave") {
    Host host;
    REQUIRE(host.hear(query_v3()));
    host.join({kGroupA});
    CHECK(host.until(Duration{}).size() == 1);
    host.join({});
    const auto told = host.until(seconds(2));
    REQUIRE(told.size() == 2);
    CHECK(told[0].groups == std::map<std::uint32_t, int>{{kGroupA, 3}});
    CHECK(told[1].groups == std::map<std::uint32_t, int>{{kGroupA, 3}});
}

TEST_CASE(
    "igmp: queries are answered within their time, once for all groups, and not all at the same moment") {
    struct Case {
        std::uint8_t code;
        Duration within;
    };
    for (const Case c : {Case{1, milliseconds(100)}, Case{100, seconds(10)}, Case{127, milliseconds(12'700)},
             Case{128, milliseconds(12'800)}, Case{0xFF, milliseconds(3'174'400)}}) {
        CAPTURE(int{c.code});
        Host host;
        host.join({kGroupA, kGroupB});
        (void)host.until(seconds(2));
        std::map<std::int64_t, int> delays;
        for (int i = 0; i < 100; ++i) {
            const Instant asked = host.now;
            REQUIRE(host.hear(query_v3(0, c.code)));
            const auto told = host.until(c.within);
            REQUIRE(told.size() == 1);
            CHECK(told[0].destination == wire::kIgmpV3Routers);
            CHECK(told[0].groups == std::map<std::uint32_t, int>{{kGroupA, 2}, {kGroupB, 2}});
            CHECK(told[0].at > asked);
            ++delays[(told[0].at - asked).ns * 4 / c.within.ns];
        }
        CHECK(delays.size() >= 4);  // in each quarter of the time
    }
}

TEST_CASE("igmp: a query about a group is answered for it alone, and one about others not at all") {
    Host host;
    host.join({kGroupA, kGroupB});
    (void)host.until(seconds(2));
    REQUIRE(host.hear(query_v3(kGroupB, 10), kGroupB));
    const auto told = host.until(seconds(1));
    REQUIRE(told.size() == 1);
    CHECK(told[0].groups == std::map<std::uint32_t, int>{{kGroupB, 2}});
    REQUIRE(host.hear(query_v3(kGroupB + 9, 10), kGroupB + 9));
    CHECK(host.until(seconds(100)).empty());
}

TEST_CASE("igmp: a second query does not put off the answer to the first") {
    Host host;
    host.join({kGroupA});
    (void)host.until(seconds(2));
    REQUIRE(host.hear(query_v3(0, 10)));
    for (int i = 0; i < 20; ++i) {
        REQUIRE(host.hear(query_v3(0, 0xFF)));
    }
    CHECK(host.until(seconds(1)).size() == 1);
}

TEST_CASE("igmp: a querier of version 2 hears version 2, until it was silent for long") {
    Host host;
    host.join({kGroupA, kGroupB});
    (void)host.until(seconds(2));
    REQUIRE(host.hear(short_message(0x11, 0, 100)));
    CHECK(host.igmp.version() == wire::IgmpVersion::kV2);
    auto told = host.until(seconds(10));
    REQUIRE(told.size() == 2);
    for (const Told& each : told) {
        CHECK(each.type == IgmpType::kReportV2);
        CHECK(each.groups.contains(each.destination));  // to the group itself
    }
    CHECK(told[0].destination != told[1].destination);

    host.join({kGroupA});
    told = host.until(seconds(10));
    REQUIRE(told.size() == 1);
    CHECK(told[0].destination == wire::kAllRouters);
    CHECK(told[0].type == IgmpType::kLeave);
    CHECK(told[0].groups.contains(kGroupB));

    host.join({kGroupA, kGroupB});
    told = host.until(seconds(10));
    REQUIRE(told.size() == 2);  // and once more
    CHECK(told[0].type == IgmpType::kReportV2);
    CHECK(told[0].groups == told[1].groups);

    (void)host.until(seconds(250));
    host.join({kGroupA});
    told = host.until(Duration{});
    REQUIRE(told.size() == 1);
    CHECK(told[0].type == IgmpType::kReportV3);
    CHECK(host.igmp.version() == wire::IgmpVersion::kV3);
}

TEST_CASE("igmp: to a querier of version 2 one member of a group says enough") {
    Host host;
    host.join({kGroupA, kGroupB});
    (void)host.until(seconds(2));
    REQUIRE(host.hear(short_message(0x11, 0, 100)));
    REQUIRE(host.hear(short_message(0x16, kGroupA), kGroupA));
    const auto told = host.until(seconds(10));
    REQUIRE(told.size() == 1);
    CHECK(told[0].destination == kGroupB);
    // Of version 3 each is heard for itself.
    Host newer;
    newer.join({kGroupA});
    (void)newer.until(seconds(2));
    REQUIRE(newer.hear(query_v3()));
    REQUIRE(newer.hear(short_message(0x16, kGroupA), kGroupA));
    CHECK(newer.until(seconds(10)).size() == 1);
}

TEST_CASE("igmp: a querier of version 1 hears version 1, which has no word for leaving") {
    Host host;
    host.join({kGroupA});
    (void)host.until(seconds(2));
    REQUIRE(host.hear(short_message(0x11)));
    const auto told = host.until(seconds(10));
    REQUIRE(told.size() == 1);
    CHECK(told[0].type == IgmpType::kReportV1);
    host.join({});
    CHECK(host.until(seconds(20)).empty());
}

TEST_CASE("igmp: a change is told as often as the querier asks for") {
    for (const auto robustness : {std::uint8_t{1}, std::uint8_t{2}, std::uint8_t{7}}) {
        Host host;
        REQUIRE(host.hear(query_v3(0, 1, robustness)));
        host.join({kGroupA});
        CHECK(host.until(seconds(10)).size() == robustness);
    }
}

TEST_CASE("igmp: at another switch all groups are told again") {
    Host host;
    REQUIRE(host.hear(query_v3()));
    host.join({kGroupA, kGroupB});
    (void)host.until(seconds(20));
    host.igmp.announce();
    const auto told = host.until(Duration{});
    REQUIRE(told.size() == 1);
    CHECK(told[0].groups == std::map<std::uint32_t, int>{{kGroupA, 4}, {kGroupB, 4}});
}

TEST_CASE("igmp: a general query to the host's own address is answered") {
    Host host;
    host.join({kGroupA});
    (void)host.until(seconds(2));
    REQUIRE(host.hear(query_v3(0, 1), 0x0A4D'0001));
    const auto told = host.until(seconds(100));
    REQUIRE(told.size() == 1);
    CHECK(told[0].groups.contains(kGroupA));
}

TEST_CASE("igmp: more groups than a report holds take several, and all systems' group none") {
    Host host;
    REQUIRE(host.hear(query_v3(0, 100, 1)));
    std::vector<std::uint32_t> groups{wire::kAllSystems};
    for (std::uint32_t i = 0; i < 200; ++i) {
        groups.push_back(kGroupA + i);
    }
    host.join(groups);
    std::map<std::uint32_t, int> all;
    for (const Told& each : host.until(Duration{})) {
        CHECK(each.groups.size() <= IgmpHost::kRecordsMax);
        all.insert(each.groups.begin(), each.groups.end());
    }
    CHECK(all.size() == 200);
    CHECK_FALSE(all.contains(wire::kAllSystems));
}

TEST_CASE("igmp: what is malformed, or asks from afar, is refused and not answered") {
    Host host;
    host.join({kGroupA});
    (void)host.until(seconds(2));
    const auto whole = query_v3(0, 1);
    for (std::size_t length = 0; length < whole.size(); ++length) {
        if (length != 8) {  // which is a query of version 2
            CAPTURE(length);
            std::vector<std::uint8_t> part(
                whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(length));
            part.resize(std::max<std::size_t>(length, 4));
            CHECK_FALSE(host.hear(part));
        }
    }
    CHECK_FALSE(host.hear(query_v3(0x0A00'0001, 1)));
    CHECK_FALSE(host.hear(query_v3(0, 1), kGroupA));
    auto damaged = whole;
    damaged[2] ^= 1;
    CHECK_FALSE(host.igmp.on_message(host.now, wire::kAllSystems, std::as_bytes(std::span(damaged))));
    CHECK(host.until(seconds(100)).empty());
}

}  // namespace net_tests
