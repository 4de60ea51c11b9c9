#include "drivers/packet_dpdk/port_groups.h"

#include <vector>

#include <doctest/doctest.h>

namespace port_groups_tests {

using fulmar::drivers::PortGroups;
using Addresses = std::vector<std::uint32_t>;

constexpr std::uint32_t kGroup = 0xE801'0203;

TEST_CASE("port_groups: a group has the union of its bindings' sources, unless one of them names none") {
    PortGroups groups;
    std::uint32_t version = 0;
    Addresses joined;
    const auto changed_sources = [&] {
        CHECK(groups.version() != version);
        std::vector<fulmar::net::GroupSource> pairs;
        REQUIRE(groups.read(version, joined, pairs));
        Addresses sources;
        for (const auto& pair : pairs) {
            sources.push_back(pair.source);
        }
        return sources;
    };
    REQUIRE((groups.join(kGroup, 2) && groups.join(kGroup, 1) && groups.join(kGroup, 1)));
    CHECK(changed_sources() == Addresses{1, 2});
    REQUIRE(groups.join(kGroup, PortGroups::kAnySource));
    CHECK(changed_sources().empty());
    CHECK(joined == Addresses{kGroup});
    groups.leave(kGroup, PortGroups::kAnySource);
    groups.leave(kGroup, 1);
    CHECK(changed_sources() == Addresses{1, 2});
    groups.leave(kGroup, 1);
    CHECK(changed_sources() == Addresses{2});
    groups.leave(kGroup, 2);
    CHECK(changed_sources().empty());
    CHECK(joined.empty());
}

TEST_CASE("port_groups: a group with the most sources refuses only a further source") {
    PortGroups groups;
    for (std::uint32_t source = 1; source <= PortGroups::kSourcesMax; ++source) {
        REQUIRE(groups.join(kGroup, source));
    }
    CHECK(groups.join(kGroup, PortGroups::kAnySource));
    CHECK(groups.join(kGroup, 1));
    CHECK_FALSE(groups.join(kGroup, 1000));
    CHECK(groups.join(kGroup + 1, 1000));
}

}  // namespace port_groups_tests
