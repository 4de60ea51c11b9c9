#include "cluster_member/membership/peer_histories.h"

#include <doctest/doctest.h>

namespace fulmar::cluster {

TEST_CASE("peer histories: two recoveries of one history part at the earlier of their branches") {
    const auto branched = [](History history, std::uint64_t id, std::int64_t position,
                              BranchCause cause = BranchCause::kRecovered) {
        history.branches.push_back({{1, id}, cause, position});
        return history;
    };
    const History first = branched({}, 1, 0, BranchCause::kCreated);
    const History east = branched(first, 2, 640);
    const History west = branched(first, 3, 320);
    struct Row {
        const char* what;
        History other;
        std::optional<std::int64_t> parted;
    };
    for (const Row& row : std::vector<Row>{
             {"a rival", west, 320},
             {"a rival that was recovered again", branched(west, 4, 960), 320},
             {"itself", east, {}},
             {"its origin", first, {}},
             {"its descendant", branched(east, 4, 960), {}},
             {"a restore", branched(first, 4, 320, BranchCause::kRestored), {}},
             {"a restore of a rival", branched(west, 4, 960, BranchCause::kRestored), {}},
             {"a stranger", branched(branched({}, 5, 0, BranchCause::kCreated), 6, 320), {}},
             {"no history", {}, {}},
         }) {
        CAPTURE(row.what);
        CHECK(parted_at(east, row.other) == row.parted);
        CHECK(parted_at(row.other, east) == row.parted);
    }
    CHECK(parted_at(branched(east, 4, 1280), branched(east, 5, 960)) == 960);
}

}  // namespace fulmar::cluster
