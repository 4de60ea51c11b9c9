// Whose word makes a quorum for a snapshot.
#include "sequencer/snapshots/peer_holdings.h"

#include <doctest/doctest.h>

using namespace fulmar;
using namespace fulmar::sequencer;

TEST_CASE("peer holdings: only voters count, by their disks, in this term, while they are heard") {
    using Spread = PeerHoldings::Spread;
    const raft::Membership members{
        {{0, {1, 1}, true}, {1, {2, 2}, true}, {2, {3, 3}, true}, {3, {4, 4}, false}}};
    const Instant start = Instant{} + seconds(100);
    PeerHoldings peers;
    const auto tell = [&](raft::MemberId id, raft::DiskId disk, raft::Term term,
                          MemberHoldings::Upload upload) {
        peers.on_heard(id, start) = {.disk = disk, .term = term, .uploads = {upload}};
        return peers.spread(7, 5, 0, members, start);
    };
    CHECK(tell(3, {4, 4}, 5, {7, true}) == Spread::kUnderWay);
    CHECK(tell(1, {9, 9}, 5, {7, true}) == Spread::kUnderWay);
    CHECK(tell(1, {2, 2}, 4, {7, true}) == Spread::kUnderWay);
    CHECK(tell(1, {2, 2}, 5, {6, true}) == Spread::kUnderWay);
    CHECK(tell(1, {2, 2}, 5, {7, false}) == Spread::kUnderWay);
    CHECK(tell(2, {3, 3}, 5, {7, false}) == Spread::kNoRoom);
    CHECK(tell(2, {3, 3}, 5, {7, true}) == Spread::kQuorum);
    CHECK(peers.spread(7, 5, 0, members, start + seconds(3)) == Spread::kUnderWay);
    CHECK(peers.spread(7, 5, 0, {{{0, {1, 1}, true}}}, start) == Spread::kQuorum);
}
