// Where the order ends, among members that are behind.
#include "sequencer/client/end_check.h"

#include "cluster/end_schema.h"
#include "tests/scenario/visit_stage.h"

using namespace fulmar;
using namespace fulmar::scenario;

namespace {

/// Only this member knows the request.
void let_confirm(VisitStage& stage, int leader, std::int64_t position, std::int64_t term) {
    stage.set_leader(leader);
    for (const auto& member : stage.member_list) {
        member->on_visit = [=, id = member->options().id](cluster::Visit& visit) {
            if (id == leader && sbe::Decoder<cluster::ConfirmEnd>::decode(visit.request())) {
                visit.answer(cluster::encode_visit<cluster::EndConfirmed>(
                    [&](sbe::Encoder<cluster::EndConfirmed>& end) {
                        end.set<"position">(position).set<"term">(term);
                    }));
            }
        };
    }
}

}  // namespace

TEST_CASE("end check: followers that cannot answer do not hide a leader that can confirm the end") {
    for (int leader = 0; leader < 3; ++leader) {
        VisitStage stage(3);
        let_confirm(stage, leader, 640, 1);
        VisitingProcess process(stage);
        sequencer::EndCheck end(*process.visitor);
        REQUIRE(stage.run_until([&] { return end.poll(process.client->now()); }, seconds(1)));
        CHECK(end.position() == 640);
    }
}

TEST_CASE("end check: a reader soon leaves its own machine's member if that stands still") {
    VisitStage stage(3);
    stage.write(10);
    FeedAudience& audience = stage.listen_at(0);
    REQUIRE(stage.run_until([&] { return audience.read == 10 && audience.reader->is_live(); }, seconds(1)));
    stage.member(1).wanted = stage.member(2).wanted = 20;
    stage.run_for(milliseconds(20));
    VisitingProcess process(stage);
    sequencer::EndCheck end(*process.visitor);
    const auto is_reached = [&] { return end.poll(process.client->now(), *audience.reader); };
    SUBCASE("and reaches the end") {
        let_confirm(stage, 1, stage.member(1).log().store->end(), 1);
        CHECK(stage.run_until(is_reached, seconds(1)));
    }
    SUBCASE("but a longer log of an earlier term is not the end") {
        let_confirm(stage, 1, 64, 2);
        CHECK_FALSE(stage.run_until(is_reached, seconds(1)));
    }
    CHECK(audience.read == 20);
}
