// A member does not leave with the last copy of an application's state.
#include "sequencer/snapshots/dismissal.h"

#include "files_scene.h"

namespace fulmar::sequencer::test {

TEST_CASE("dismissal: a voter that stays must have a usable snapshot and the log after it") {
    const std::vector newest_first{sample(30).snapshot, sample(20).snapshot};
    std::vector<ClaimedApplication> applications{{.id = 1,
        .name = "engine",
        .versions = {{.version = 1}},
        .snapshots = {newest_first[1], newest_first[0]}}};
    const std::uint64_t newer = digest_of(newest_first[0]);
    const std::uint64_t older = digest_of(newest_first[1]);
    Stock leaving{.log_begin = 1'000};
    const auto may_leave_to = [&](std::int64_t log_begin, std::uint64_t digest) {
        const std::vector staying{Stock{.log_begin = INT64_MAX},
            stock_by_digest({.log_begin = log_begin, .held_digest = digest}, newest_first).value()};
        return check_last_copies(applications, 2, leaving, staying).has_value();
    };
    CHECK(may_leave_to(0, 0));
    CHECK_FALSE(may_leave_to(1'000, 0));
    CHECK(may_leave_to(2'000, older));
    CHECK_FALSE(may_leave_to(2'001, older));
    CHECK(may_leave_to(2'001, older + newer));
    CHECK_FALSE(stock_by_digest({.held_digest = newer}, newest_first).has_value());

    SUBCASE("the snapshot of an open hand-over does not count") {
        applications[0].rules.apply({ChangeKind::kBegun, 1, 2, 30, 2'900, 2'900});
        CHECK_FALSE(may_leave_to(2'001, older + newer));
    }
    SUBCASE("nor does the log before a hand-over") {
        applications[0].rules.apply({ChangeKind::kDone, 0, 1, 30, 2'900, 3'100});
        CHECK_FALSE(may_leave_to(0, older));
    }
    SUBCASE("an application whose claim has given way keeps no member") {
        leaving.log_begin = 3'001;
        CHECK(may_leave_to(1'000, 0));
    }
}

}  // namespace fulmar::sequencer::test
