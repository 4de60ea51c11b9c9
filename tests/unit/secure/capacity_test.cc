// A driver whose table of links is full.
#include <doctest/doctest.h>

#include "tests/unit/secure/link_rig.h"

namespace fulmar::secure::rig {

TEST_CASE("secure: a peer that has taken all links gives one up for another peer") {
    Rig rig;
    // All of them come up before the first one is idle for too long.
    for (std::size_t run = 0; run < LinkTable::kLinksMax; ++run) {
        rig.start(0, {{.name = "a.gateway.test"}}).send(1, "x");
        rig.run(milliseconds(10));
    }
    rig.run(seconds(1), milliseconds(100));
    REQUIRE(rig[1].report.links == LinkTable::kLinksMax);
    rig.start(0, {{.name = "a.gateway.test"}});
    CHECK_FALSE(rig.reaches(0, 1, milliseconds(100)));
    rig.start(2, {{.name = "c.gateway.test"}});
    CHECK_MESSAGE(rig.reaches(2, 1), rig[1].last_refusal);
    CHECK(rig[1].report.links == LinkTable::kLinksMax);
}

}  // namespace fulmar::secure::rig
