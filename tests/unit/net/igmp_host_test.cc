#include "net/igmp_host.h"

#include <map>
#include <numeric>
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

using Sources = std::vector<std::uint32_t>;
using Lists = std::map<int, Sources>;  ///< The records' sources, by the type of record.
enum : int { kIsIn = 1, kIsEx, kToIn, kToEx, kAllow, kBlock };

/// A message taken apart. Of version 3 it has a record for each group, else one of type 0.
struct Told {
    Instant at;
    std::uint32_t destination = 0;
    IgmpType type = IgmpType::kQuery;
    std::map<std::uint32_t, int> groups;
    Lists lists{};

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
    REQUIRE(message.bytes.size() <= 576 - 24);
    const std::byte* at_record = message.bytes.data() + 8;
    for (std::size_t i = 0; i < count; ++i) {
        const int kind = std::to_integer<int>(at_record[0]);
        const std::size_t sources = wire::load_be16(at_record + 2);
        told.groups[wire::load_be32(at_record + 4)] = kind;
        for (std::size_t j = 0; j < sources; ++j) {
            told.lists[kind].push_back(wire::load_be32(at_record + 8 + 4 * j));
        }
        at_record += 8 + 4 * sources;
    }
    REQUIRE(at_record == message.bytes.data() + message.bytes.size());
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
    /// It wants kGroupA alone, from these sources.
    void join_from(const Sources& sources) {
        std::vector<GroupSource> pairs;
        for (const std::uint32_t source : sources) {
            pairs.push_back({kGroupA, source});
        }
        igmp.set_groups({&kGroupA, 1}, pairs);
    }
    /// The sources in each message until then. All messages must be of version 3.
    std::vector<Lists> lists_until(Duration time) {
        std::vector<Lists> all;
        for (const Told& each : until(time)) {
            CHECK(each.type == IgmpType::kReportV3);
            all.push_back(each.lists);
        }
        return all;
    }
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
std::vector<std::uint8_t> query_about(const Sources& sources) {
    auto message = query_v3(kGroupA, 10);
    message[11] = static_cast<std::uint8_t>(sources.size());
    for (const std::uint32_t source : sources) {
        message.insert(message.end(), {0, 0, 0, static_cast<std::uint8_t>(source)});
    }
    return message;
}
Sources many_sources(std::uint32_t first, std::size_t count = IgmpHost::kSourcesMax) {
    Sources sources(count);
    std::iota(sources.begin(), sources.end(), first);
    return sources;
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

TEST_CASE("igmp: sources are allowed and blocked, twice each and in version 3 alone") {
    Host host;
    host.join_from({2, 1});
    CHECK(host.lists_until(seconds(9)) == std::vector(2, Lists{{kAllow, {1, 2}}}));
    host.join_from({1, 2});
    CHECK(host.until(seconds(9)).empty());
    host.join_from({2, 3});
    CHECK(host.lists_until(seconds(9)) == std::vector(2, Lists{{kAllow, {3}}, {kBlock, {1}}}));
    host.igmp.announce();
    CHECK(host.lists_until(seconds(9)) == std::vector(2, Lists{{kAllow, {2, 3}}}));
    host.join({});
    CHECK(host.lists_until(seconds(9)) == std::vector(2, Lists{{kBlock, {2, 3}}}));
    REQUIRE(host.hear(query_v3()));
    CHECK(host.until(seconds(100)).empty());
}

TEST_CASE("igmp: a change of sources merges with one that is still being repeated") {
    Host host;
    host.join_from({1});
    (void)host.until(Duration{});
    host.join_from({1, 2});
    CHECK(host.lists_until(seconds(9)) == std::vector{Lists{{kAllow, {1, 2}}}, Lists{{kAllow, {2}}}});
}

TEST_CASE("igmp: a change of mode is told twice, before any change of sources") {
    Host host;
    host.join_from({1});
    (void)host.until(Duration{});
    host.join({kGroupA});
    const auto told = host.until(seconds(9));
    REQUIRE(told.size() == 4);
    CHECK(told[0] == Told{kBegin, wire::kIgmpV3Routers, IgmpType::kReportV3, {{kGroupA, kToEx}}});
    CHECK(told[1].type == IgmpType::kReportV2);
    host.join_from({1});
    CHECK(host.lists_until(Duration{}) == std::vector{Lists{{kToIn, {1}}}});
    host.join_from({1, 2});
    CHECK(host.lists_until(seconds(9)) == std::vector{Lists{{kToIn, {1, 2}}}, Lists{{kAllow, {2}}}});
}

TEST_CASE("igmp: an answer names the sources that are both wanted and asked about") {
    Host host;
    host.join_from({1, 2, 3});
    (void)host.until(seconds(9));
    const auto answers = [&](const std::vector<Sources>& queries) {
        for (const Sources& each : queries) {
            REQUIRE(host.hear(query_about(each), kGroupA));
        }
        return host.lists_until(seconds(9));
    };
    const std::vector all{Lists{{kIsIn, {1, 2, 3}}}};
    CHECK(answers({Sources{}}) == all);
    CHECK(answers({Sources{2, 9}}) == std::vector{Lists{{kIsIn, {2}}}});
    CHECK(answers({Sources{9}}).empty());
    CHECK(answers({Sources{1}, Sources{1, 3}}) == std::vector{Lists{{kIsIn, {1, 3}}}});
    CHECK(answers({Sources{1}, Sources{}}) == all);
    CHECK(answers({Sources{}, Sources{1}}) == all);
    CHECK(answers({many_sources(3, IgmpHost::kSourcesMax + 1)}) == all);
    host.join({kGroupA});
    (void)host.until(seconds(9));
    CHECK(answers({Sources{9}}) == std::vector{Lists{{kIsIn, {9}}}});
}

TEST_CASE("igmp: a change of sources leaves a pending answer in place") {
    Host host;
    host.join_from({1});
    (void)host.until(seconds(9));
    REQUIRE(host.hear(query_v3(0, 100, 1)));
    host.join_from({1, 2});
    CHECK(host.lists_until(seconds(10)) == std::vector{Lists{{kAllow, {2}}}, Lists{{kIsIn, {1, 2}}}});
}

TEST_CASE("igmp: a querier of version 2 hears of a group with sources in version 2") {
    Host host;
    host.join_from({1});
    (void)host.until(seconds(9));
    REQUIRE(host.hear(short_message(0x11, 0, 100)));
    auto told = host.until(seconds(10));
    REQUIRE(told.size() == 1);
    CHECK(told[0].type == IgmpType::kReportV2);
    host.join({});
    told = host.until(seconds(10));
    REQUIRE(told.size() == 1);
    CHECK(told[0].type == IgmpType::kLeave);
}

TEST_CASE("igmp: the most sources fit the smallest MTU, also when all of them change") {
    Host host;
    host.join_from(many_sources(1));
    (void)host.until(Duration{});
    host.join_from(many_sources(101));
    CHECK(host.lists_until(seconds(9)) == std::vector(2, Lists{{kToIn, many_sources(101)}}));

    Host full;
    const std::vector groups{kGroupA, kGroupB, kGroupB + 1};
    std::vector<GroupSource> pairs;
    for (const std::uint32_t group : groups) {
        for (const std::uint32_t source : many_sources(1)) {
            pairs.push_back({group, source});
        }
    }
    full.igmp.set_groups(groups, pairs);
    CHECK(full.lists_until(seconds(9)) == std::vector(6, Lists{{kAllow, many_sources(1)}}));
    REQUIRE(full.hear(query_v3()));
    CHECK(full.lists_until(seconds(10)) == std::vector(3, Lists{{kIsIn, many_sources(1)}}));
}

}  // namespace net_tests
