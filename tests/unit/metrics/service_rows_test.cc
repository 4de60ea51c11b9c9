#include <doctest/doctest.h>

#include "archive_server/counters.h"
#include "base/units.h"
#include "cluster_member/member_counters.h"
#include "layout/port_counters.h"
#include "looks.h"
#include "metrics/archive_rows.h"
#include "metrics/own_streams.h"
#include "metrics/port_rows.h"
#include "metrics/source_rows.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::metrics::test {

namespace {

SourceRow engine_row(sequencer::ApplicationState state, std::vector<MadeCounter> counters = {}) {
    counters.push_back({sequencer::counter_type::kApplicationState, static_cast<int>(state)});
    for (MadeCounter& counter : counters) {
        counter.key = key_with_name("engine");
    }
    counters.push_back({cluster::counter_type::kNodeRole, 2});
    return Looks<Calling<source_rows>>().next(counters).at(0);
}

std::vector<std::string_view> purposes_of_streams(const Look& look) {
    const std::string own = look.name_of(9);
    std::vector<StreamRow> rows{{.stream = 100, .session = 3, .clients = {own}},
        {.stream = 100, .session = -3, .clients = {own}}, {.stream = 100, .clients = {"prices"}},
        {.is_receiving = true, .stream = 110, .clients = {own, "audit"}}};
    name_own_streams(rows, look);
    return {rows[0].purpose, rows[1].purpose, rows[2].purpose, rows[3].purpose};
}

}  // namespace

TEST_CASE("source rows: an application's trouble is as severe as its effect on the gateways") {
    using sequencer::ApplicationState;
    using namespace cluster::counter_type;
    const SourceRow well = engine_row(sequencer::ApplicationState::kRunning,
        {{sequencer::counter_type::kReplicasLive, 2}, {sequencer::counter_type::kVersionLowest, -1}});
    CHECK(well.name == "engine");
    CHECK(well.state == "running");
    CHECK(well.replicas == 2);
    CHECK(!well.lowest_version);
    CHECK(well.matter.empty());
    CHECK(engine_row(sequencer::ApplicationState::kAway).severity == Severity::kWarning);
    CHECK(engine_row(sequencer::ApplicationState::kAway, {{sequencer::counter_type::kApplicationAwaited, 1}})
              .severity == Severity::kCritical);
    CHECK(engine_row(sequencer::ApplicationState::kAway, {{sequencer::counter_type::kStandbys, 1}})
              .matter.ends_with("`fulmar sequencer promote engine`; no gateway waits for it"));
    CHECK(engine_row(sequencer::ApplicationState::kAway).matter ==
          "it has no live replica: start one; no gateway waits for it");
    CHECK(engine_row(sequencer::ApplicationState::kAway, {{sequencer::counter_type::kApplicationAwaited, 1}})
              .matter.ends_with("do without its answers by `fulmar sequencer halt engine`"));
    CHECK(engine_row(sequencer::ApplicationState::kStalled).state == "stalled");
    CHECK(engine_row(sequencer::ApplicationState::kStalled).severity == Severity::kCritical);
    CHECK(engine_row(sequencer::ApplicationState::kHeld).severity == Severity::kCritical);
    CHECK(engine_row(sequencer::ApplicationState::kRunning, {{sequencer::counter_type::kReplicasDiverged, 1}})
              .severity == Severity::kWarning);
    CHECK(engine_row(sequencer::ApplicationState::kRunning, {{sequencer::counter_type::kApplicationLog, 1}})
              .severity == Severity::kWarning);
    CHECK(engine_row(sequencer::ApplicationState::kRunning, {{sequencer::counter_type::kApplicationLog, 2}})
              .severity == Severity::kCritical);
    CHECK(engine_row(sequencer::ApplicationState::kHalted, {{sequencer::counter_type::kApplicationLog, 2}})
              .severity == Severity::kWarning);
    CHECK(engine_row(sequencer::ApplicationState::kHalted, {{sequencer::counter_type::kStandbys, 1}})
              .matter.ends_with("`fulmar sequencer continue engine`"));
}

TEST_CASE("units: only a count of one is singular") {
    CHECK(base::count_text(0, "session") == "0 sessions");
    CHECK(base::count_text(1U, "session") == "1 session");
    CHECK(base::count_text(2, "session") == "2 sessions");
}

TEST_CASE("source rows: open gateways come first, and a former leader shows none") {
    using namespace cluster::counter_type;
    const auto rows = Looks<Calling<source_rows>>().next(
        {{kNodeRole, 2}, {sequencer::counter_type::kGatewayState, 1, "", key_with_name("a")},
            {sequencer::counter_type::kGatewayState, 0, "", key_with_name("b")},
            {sequencer::counter_type::kGatewayState, -1, "", key_with_name("c")}});
    REQUIRE(rows.size() == 2);
    CHECK(rows[0].name == "b");
    CHECK(rows[1].state == "gone");
    CHECK(rows[1].severity == Severity::kNone);
}

TEST_CASE("archive rows: a disk is nearly full at the threshold in the counter's key") {
    Looks<Calling<archive_rows>> looks;
    const auto with_free = [&looks](std::int64_t bytes) {
        return looks
            .next({{archive::counter_type::kControlSessions, 1, "", {5, 0}},
                {archive::counter_type::kFreeSpace, bytes, "", {5, 0, 1000, 0}}})
            .at(0);
    };
    CHECK(with_free(1001).archive == 5);
    CHECK(with_free(1001).matter.empty());
    CHECK(with_free(1000).severity == Severity::kCritical);
    CHECK(with_free(-1).matter.empty());
}

TEST_CASE("archive rows: damaged recordings and those that the catalog lacks are warned of") {
    Looks<Calling<archive_rows>> looks;
    for (const std::int32_t type :
        {archive::counter_type::kDamagedRecordings, archive::counter_type::kUnlistedRecordings}) {
        CHECK(looks.next({{type, 0, "", {5, 0}}}).at(0).severity == Severity::kNone);
        CHECK(looks.next({{type, 1, "", {5, 0}}}).at(0).severity == Severity::kWarning);
    }
}

TEST_CASE(
    "port rows: a device without a link or with refused groups is in trouble, and sockets have no row") {
    using namespace layout::counter_type;
    const auto rows = Looks<Calling<port_rows>>().next(
        {{kPortLink, 1, "port a link"}, {kPortLink, 0, "port b link"}, {kPortLink, 1, "port c link"},
            {kPortGroupsRefused, 1, "port c groups-refused"}, {kPortRxPackets, 5, "port udp rx"}});
    REQUIRE(rows.size() == 3);
    CHECK(rows[0].matter.empty());
    CHECK(rows[1].matter == "it has no link");
    CHECK(rows[2].severity == Severity::kCritical);
}

TEST_CASE("own streams: a user's stream with the same id, or with a user among its readers, stays a user's") {
    Looks<Calling<purposes_of_streams>> looks;
    using Purposes = std::vector<std::string_view>;
    CHECK((looks.next({{cluster::counter_type::kNodeRole, 0}}) ==
           Purposes{"cluster log", "log catch-up", "", ""}));
    CHECK((looks.next({}) == Purposes(4)));
}

}  // namespace fulmar::metrics::test
