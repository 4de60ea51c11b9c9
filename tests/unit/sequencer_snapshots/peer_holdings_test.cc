// Whose word makes a quorum for a snapshot.
#include "sequencer/snapshots/peer_holdings.h"

#include <doctest/doctest.h>

namespace sequencer_snapshots_tests {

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

TEST_CASE("peer holdings: a snapshot is lost only when every voter has said that it lacks it") {
    const raft::Membership members{
        {{0, {1, 1}, true}, {1, {2, 2}, true}, {2, {3, 3}, true}, {3, {4, 4}, false}}};
    const Instant now = Instant{} + seconds(100);
    PeerHoldings peers;
    const auto tell = [&](raft::MemberId id, raft::DiskId disk, std::uint64_t held, bool is_troubled) {
        peers.on_heard(id, now) = {.disk = disk, .held_digest = held, .is_troubled = is_troubled};
        return peers.lack_alike(7, 0, members, now);
    };
    CHECK_FALSE(tell(1, {2, 2}, 7, true));
    CHECK_FALSE(tell(2, {3, 3}, 7, false));
    CHECK_FALSE(tell(2, {3, 3}, 8, true));
    CHECK(tell(2, {9, 9}, 0, false));
    CHECK(tell(2, {3, 3}, 7, true));
    CHECK_FALSE(peers.lack_alike(7, 0, members, now + seconds(3)));
    CHECK(peers.lack_alike(7, 0, {{{0, {1, 1}, true}}}, now));
}

}  // namespace sequencer_snapshots_tests
