// What the leader does for the retention: it holds gateways, follows entries with a Tick, and tells
// operators.
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/status/retention_status.h"
#include "sequencer/order/keeping_entries.h"
#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {

TEST_CASE("retention: a full log holds gateways and then refuses them, but never an application") {
    LeaderScene at;
    at.leader_options.away_max = milliseconds(50);
    const TestWriter gateway = at.open("gate");
    const TestWriter replica = at.open("engine", SourceKind::kGroup, "a");
    at.report(replica, at.applied.index());
    at.leader.limit_inputs(LogPressure::kFull, "audit", at.now());
    at.run(milliseconds(5));
    CHECK(at.write(gateway, 1, {"held"}) == ControlledAction::kAbort);
    CHECK(at.leader.admission().awaited() == "audit");
    at.run(milliseconds(50));
    CHECK(at.write(gateway, 1, {"refused"}) == ControlledAction::kContinue);
    CHECK(at.write(replica, 1, {"answer"}) == ControlledAction::kContinue);
    at.leader.limit_inputs(LogPressure::kNone, "", at.now());
    at.run(milliseconds(5));
    CHECK(at.write(gateway, 2, {"taken"}) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.texts() ==
          std::vector<std::string>{"gate refused 1: the log is full until audit has a new snapshot",
              "engine: answer", "gate: taken"});
}

TEST_CASE("retention: at the disks' reserve nothing is refused, even while an application is away") {
    LeaderScene at;
    at.leader_options.away_max = milliseconds(10);
    const TestWriter gateway = at.open("gate");
    const TestWriter replica = at.open("engine", SourceKind::kGroup, "a");
    at.write(replica, 1, {"answer"});
    at.run(milliseconds(5));
    at.disconnect(replica.session);
    at.run(milliseconds(50));
    REQUIRE(at.leader.admission().verdict() == AdmissionControl::Verdict::kRefuse);
    at.leader.limit_inputs(LogPressure::kReserve, "", at.now());
    at.run(milliseconds(50));
    CHECK(at.write(gateway, 1, {"held"}) == ControlledAction::kAbort);
    CHECK(at.leader.admission().cause() == LogPressure::kReserve);
}

TEST_CASE("retention: a Tick follows an entry without an index, even in an empty order") {
    LeaderScene at;
    REQUIRE(at.leader.append_unindexed(retired_entry({}, "name")));
    at.run(milliseconds(2));
    REQUIRE(at.log.size() == 2);
    CHECK(sbe::Decoder<Retired>::decode(at.log[0]));
    CHECK(sbe::Decoder<Tick>::decode(at.log[1]));
    CHECK(at.applied.index() == 1);
}

TEST_CASE("retention: a long status comes in parts, and has each item once") {
    RetentionView view{.is_active = true};
    std::vector<std::string> names;
    for (int i = 0; i < 150; ++i) {
        const std::string& name = names.emplace_back(std::to_string(i) + std::string(250, 'x'));
        if (i < 50) {
            view.alarms.push_back({RetentionAlarmKind::kHalf, name, std::string(3000, 'y')});
        } else if (i < 100) {
            view.holders.push_back({.name = name});
        } else {
            view.applications.push_back({.name = name, .snapshots = std::vector<KeptSnapshot>(70)});
        }
    }
    std::vector<std::string> told;
    Bytes buffer(8192);
    std::int32_t first = 0;
    do {
        const auto bytes = encode_retention(view, {.first = first}, buffer);
        REQUIRE(bytes);
        const auto answer = sbe::Decoder<RetentionAnswer>::decode(*bytes);
        REQUIRE(answer);
        const auto add_names = [&told](const auto& group) {
            for (const auto item : group) {
                told.emplace_back(item.template data<"name">());
            }
        };
        add_names(answer->group<"alarms">());
        add_names(answer->group<"holders">());
        add_names(answer->group<"applications">());
        first = answer->get<"nextItem">();
    } while (first != 0 && told.size() <= names.size());
    CHECK(told == names);
}

}  // namespace fulmar::sequencer::test
