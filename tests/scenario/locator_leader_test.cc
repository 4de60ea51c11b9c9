// A locator turns to the leader when a member that is behind gives a stale answer, or none.
#include "sequencer/client/locator.h"
#include "tests/scenario/visit_stage.h"

namespace fulmar::scenario {

TEST_CASE("locator: the leader decides about an index that a follower has not reached") {
    using cluster::VisitFault;
    VisitStage stage(2);
    stage.set_leader(1);
    const auto let_end_at = [&](std::size_t member, std::uint64_t index) {
        stage.member(member).on_visit = [index](cluster::Visit& visit) {
            visit.answer(cluster::encode_visit<sequencer::Found>(
                [&](sbe::Encoder<sequencer::Found>& found) { found.set<"endIndex">(index); }));
        };
    };
    const auto let_refuse = [&](std::size_t member, VisitFault fault) {
        stage.member(member).on_visit = [fault](cluster::Visit& visit) { visit.refuse(fault, "no"); };
    };
    VisitingProcess process(stage);
    sequencer::Locator locator(
        *process.visitor, {.by = sequencer::LocateBy::kIndex, .value = 50, .member = 0});
    const auto find_end = [&] {
        REQUIRE(stage.run_until([&] { return locator.poll(process.client->now()); }, seconds(12)));
        return locator.result().end.index;
    };
    let_end_at(0, 10);
    SUBCASE("the leader has it") {
        let_end_at(1, 90);
        CHECK(find_end() == 90);
    }
    SUBCASE("it lies in the future") {
        let_end_at(1, 20);
        CHECK(find_end() == 20);
    }
    SUBCASE("the leader is too old to know") {
        let_refuse(1, VisitFault::kUnknown);
        CHECK(find_end() == 10);
    }
    SUBCASE("it is purged, and the follower never catches up") {
        let_refuse(0, VisitFault::kAgain);
        let_refuse(1, VisitFault::kGone);
        find_end();
        CHECK((locator.error() && locator.error()->reason == EndReason::kLogPurged));
    }
}

TEST_CASE("locator: a member that knows no leader counts only if no other one answers") {
    for (const int informed : {0, 1, 2, -1}) {
        VisitStage stage(3);
        for (int member = 0; member < 3; ++member) {
            auto& asked = stage.member(static_cast<std::size_t>(member));
            asked.leader = member == informed ? member : raft::kNobody;
            asked.on_visit = [end = member == informed ? 90U : 10U, refusals = member == informed ? 3 : 0](
                                 cluster::Visit& visit) mutable {
                if (refusals-- > 0) {
                    return visit.refuse(cluster::VisitFault::kAgain, "it reads its log");
                }
                visit.answer(cluster::encode_visit<sequencer::Found>(
                    [end](sbe::Encoder<sequencer::Found>& found) { found.set<"endIndex">(end); }));
            };
        }
        VisitingProcess process(stage);
        sequencer::Locator locator(*process.visitor, {.by = sequencer::LocateBy::kOldest});
        REQUIRE(stage.run_until([&] { return locator.poll(process.client->now()); }, seconds(1)));
        CHECK(locator.result().end.index == (informed < 0 ? 10 : 90));
    }
}

}  // namespace fulmar::scenario
