// Whose messages a leader takes around a switch.
#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {

namespace {

/// A gateway, and a replica of version 1 that has answered.
class Versions : public LeaderScene {
  public:
    Versions() {
        act_as(replica, 1, 0);
        REQUIRE(write(replica, 1, {"first"}) == ControlledAction::kContinue);
        run(milliseconds(5));
    }

    const TestWriter gateway = open("gate");
    const TestWriter replica = open("engine", SourceKind::kGroup, "a");

    void act_as(const TestWriter& writer, std::uint32_t version, std::int64_t position) {
        say(encode<ActsAs>([&](auto& to) {
            to.template set<"clusterSessionId">(writer.session)
                .template set<"source">(writer.source)
                .template set<"position">(position)
                .template set<"version">(version);
        }));
        report(writer, applied.index());
    }
    void change(ChangeKind kind) {
        leader.versions().on_appended("engine", {kind, 1, 2, applied.index(), 100, 200});
    }
};

}  // namespace

TEST_CASE_FIXTURE(Versions, "versions: a switch in place holds nobody for a single turn") {
    change(ChangeKind::kInPlace);
    for (std::uint64_t number = 1; number <= 10; ++number) {
        report(replica, applied.index());
        CHECK(write(gateway, number, {"order"}) == ControlledAction::kContinue);
        CHECK(write(replica, number + 1, {"answer"}) == ControlledAction::kContinue);
        run(milliseconds(1));
    }
    run(milliseconds(5));
    CHECK(texts().size() == 21);
}

TEST_CASE_FIXTURE(
    Versions, "versions: everybody waits during a hand-over, and then only the new version writes") {
    leader_options.away_max = milliseconds(1);
    change(ChangeKind::kBegun);
    report(replica, 0);
    run(milliseconds(10));
    CHECK(write(gateway, 1, {"order"}) == ControlledAction::kAbort);
    CHECK(write(replica, 2, {"old"}) == ControlledAction::kAbort);
    const TestWriter incoming = open("engine", SourceKind::kGroup, "b");
    change(ChangeKind::kDone);
    write(replica, 2, {"old"});
    act_as(incoming, 2, 201);
    write(incoming, 2, {"new"});
    run(milliseconds(5));
    CHECK(texts().back() == "engine: new");
}

TEST_CASE_FIXTURE(Versions, "versions: a replica of an old program is refused after a switch") {
    change(ChangeKind::kInPlace);
    const TestWriter old = open("engine", SourceKind::kGroup, "old");
    write(old, 2, {"old"});
    for (int i = 0; i < 25; ++i) {
        report(old, applied.index());
        report(replica, applied.index());
        run(milliseconds(90));
    }
    CHECK(texts().size() == 1);
    CHECK(heard<OpenRefusal>(old.session) > 0);
    CHECK(heard<OpenRefusal>(replica.session) == 0);
}

TEST_CASE_FIXTURE(
    Versions, "versions: after a repair, a replica writes only once it has declared its version") {
    change(ChangeKind::kTimerSkipped);
    write(replica, 2, {"old"});
    act_as(replica, 1, 201);
    write(replica, 2, {"new"});
    run(milliseconds(5));
    CHECK(texts().back() == "engine: new");
}

}  // namespace fulmar::sequencer::test
