// A leader serves and times out each session, although one check looks only at some of them.
#include <set>

#include "tests/unit/cluster_member/desk_scene.h"

namespace fulmar::cluster::test {

TEST_CASE("client sessions: each of many is told who leads, and times out once") {
    MemberOptions options;
    options.session_timeout = seconds(1);
    DeskScene scene(options);
    std::multiset<SessionId> open;
    for (int i = 0; i < 140; ++i) {
        const SessionId id = scene.connect();
        if (i % 20 == 0) {
            scene.disconnect(id);
        } else {
            open.insert(id);
        }
    }
    CHECK(scene.log.empty());
    scene.run(options.session_timeout + milliseconds(50));
    std::multiset<SessionId> timed_out;
    for (const Bytes& message : scene.log) {
        const auto event = sbe::Decoder<SessionCloseEvent>::decode(message);
        REQUIRE(event);
        CHECK((event->get<"closeReason">() == CloseReason::kTimeout));
        timed_out.insert(event->get<"clusterSessionId">());
    }
    CHECK(timed_out == open);
    for (const SessionId id : open) {
        CHECK(scene.heard<NewLeaderEvent>(id) == 1);
    }
}

}  // namespace fulmar::cluster::test
