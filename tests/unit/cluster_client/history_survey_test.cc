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

TEST_CASE("history survey: it waits for a handshake, but not for ever") {
    std::array<std::byte, 256> buffer{};
    sbe::Encoder<cluster::HistoryNotice> notice(buffer);
    notice.set<"hasLeader">(1).set<"isSuperseded">(0);
    notice.group<"histories">().add().set<"high">(1).set<"low">(1).set<"isRestored">(0);
    notice.data<"alike">("0=a:1");
    HistorySurvey survey;
    survey.on_notice(0, *notice.finish(), parse_endpoints("0=a:1,1=b:1").value(), Instant{});
    Duration waited{};
    for (; survey.is_pending() && waited < seconds(3); waited = waited + milliseconds(10)) {
        survey.on_handshake(Instant{} + waited);
        (void)survey.poll(1, false, Instant{} + waited);
    }
    CHECK(waited > seconds(1));
    CHECK_FALSE(survey.is_pending());
}

}  // namespace fulmar::cluster_client
