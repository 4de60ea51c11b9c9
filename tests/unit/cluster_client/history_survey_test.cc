#include "cluster_client/history_survey.h"

#include <array>

#include <doctest/doctest.h>

#include "cluster/history_notice.h"
#include "cluster_client/endpoints.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster_client {

TEST_CASE("history survey: a member that has left does not make a restore look like a trial") {
    HistorySurvey survey;
    const auto serves = [&survey](std::string_view members, bool is_restored, Instant now) {
        std::array<std::byte, 256> buffer{};
        sbe::Encoder<cluster::HistoryNotice> notice(buffer);
        notice.set<"hasLeader">(1).set<"isSuperseded">(0);
        auto histories = notice.group<"histories">();
        histories.add().set<"high">(1).set<"low">(1).set<"isRestored">(0);
        if (is_restored) {
            histories.add().set<"high">(2).set<"low">(2).set<"isRestored">(1);
        }
        notice.data<"alike">(members);
        survey.on_notice(0, *notice.finish(), parse_endpoints(members).value(), now);
    };
    serves("0=a:1,1=b:1,2=c:1,3=d:1", false, Instant{});
    serves("0=a:1,1=b:1,2=c:1", true, Instant{} + seconds(5));
    CHECK(survey.shunned() == std::vector<std::int32_t>{3});
    CHECK(survey.conflict().empty());
}

}  // namespace fulmar::cluster_client
