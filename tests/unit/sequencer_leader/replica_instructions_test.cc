// What becomes of an operator's wish that replicas write or take snapshots.
#include "sequencer/leader/control/operator_wire.h"
#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {
namespace {

/// A leader with an operator, and what the log says to replicas.
class Operators : public LeaderScene {
  public:
    Operators() : LeaderScene(with_admin()) {}

    void ask(ControlVerb verb, std::string_view application, std::string_view replica = "",
        Duration timeout = seconds(1)) {
        const ControlCommand command{verb, std::string(application), std::string(replica)};
        CHECK(say(encode_session_command(command, admin, ++last_request_, timeout)) ==
              ControlledAction::kContinue);
        run(milliseconds(5));
    }
    /// "-": there is none yet.
    std::string answer() {
        run(milliseconds(5));
        const auto heard = last_of<ControlAnswer>(admin);
        return heard ? std::string(heard->template data<"refusal">()) : "-";
    }
    /// The replicas that the log has instructed, in order.
    [[nodiscard]] std::vector<std::string> instructed() const {
        std::vector<std::string> replicas;
        for (const Bytes& event : log) {
            if (const auto wanted = sbe::Decoder<Instruction>::decode(event)) {
                replicas.push_back(std::string(wanted->data<"application">()) + "/" +
                                   std::string(wanted->data<"replica">()));
            }
        }
        return replicas;
    }
    /// A replica has stored a snapshot of its state behind what the log has now.
    void tell_snapshot(const TestWriter& replica, std::string_view name) {
        CHECK(say(encode<Snapshot>([&](auto& snapshot) {
            snapshot.template set<"clusterSessionId">(replica.session)
                .template set<"source">(replica.source)
                .template set<"atIndex">(applied.index())
                .template set<"position">(log_end);
            snapshot.template data<"replica">(name);
        })) == ControlledAction::kContinue);
        run(milliseconds(5));
    }
    void tell_failure(const TestWriter& replica, std::int64_t position) {
        CHECK(say(encode<SnapshotFailed>([&](auto& failed) {
            failed.template set<"clusterSessionId">(replica.session)
                .template set<"source">(replica.source)
                .template set<"position">(position);
            failed.template data<"reason">("the disk is full");
        })) == ControlledAction::kContinue);
        run(milliseconds(5));
    }

    const SessionId admin = connect("operator");

  private:
    static MemberOptions with_admin() {
        MemberOptions options;
        options.admins = {"operator"};
        return options;
    }
    std::int64_t last_request_ = 0;
};

using Names = std::vector<std::string>;

}  // namespace

TEST_CASE("replica instructions: a standby is promoted when it writes") {
    Operators at;
    (void)at.open("engine", SourceKind::kGroup, "a");
    SUBCASE("which is named") {
        at.ask(ControlVerb::kPromote, "engine", "b");
        CHECK(at.instructed() == Names{"engine/b"});
    }
    SUBCASE("whoever it is") {
        at.ask(ControlVerb::kPromote, "engine");
        CHECK(at.instructed() == Names{"engine/"});
    }
    CHECK(at.answer() == "-");
    (void)at.open("engine", SourceKind::kGroup, "b");
    CHECK(at.answer().empty());
    CHECK(at.instructed().size() == 1);
}

TEST_CASE("replica instructions: a standby that has still to read the log is promoted when it has") {
    Operators at;
    at.ask(ControlVerb::kPromote, "engine", "b", seconds(10));
    at.run(milliseconds(2500));
    CHECK(at.instructed() == Names(3, "engine/b"));
    CHECK(at.answer() == "-");
    (void)at.open("engine", SourceKind::kGroup, "b");
    CHECK(at.answer().empty());
}

TEST_CASE("replica instructions: who writes already needs no promotion") {
    Operators at;
    (void)at.open("engine", SourceKind::kGroup, "a");
    at.ask(ControlVerb::kPromote, "engine", "a");
    CHECK(at.answer().empty());
    CHECK(at.instructed().empty());
}

TEST_CASE("replica instructions: an operator hears which standby does not write in time") {
    Operators at;
    at.ask(ControlVerb::kPromote, "engine", "b");
    CHECK(at.answer() == "-");
    at.run(seconds(1));
    CHECK(at.answer().find("no standby 'b' of 'engine' has begun to write") == 0);
    // One that comes later answers nobody.
    (void)at.open("engine", SourceKind::kGroup, "b");
    CHECK(at.answer() == "-");
}

TEST_CASE("replica instructions: replicas take their snapshots one after another") {
    Operators at;
    const TestWriter a = at.open("engine", SourceKind::kGroup, "a");
    const TestWriter b = at.open("engine", SourceKind::kGroup, "b");
    (void)at.open("risk", SourceKind::kGroup, "keeps none");
    at.tell_snapshot(a, "a");
    at.tell_snapshot(b, "b");
    at.ask(ControlVerb::kSnapshot, "");
    CHECK(at.instructed() == Names{"engine/a"});
    at.tell_snapshot(b, "b");  // it takes one each minute, too
    CHECK(at.instructed() == Names{"engine/a"});
    at.tell_snapshot(a, "a");
    CHECK(at.instructed() == Names{"engine/a", "engine/b"});
    CHECK(at.answer() == "-");
    at.tell_snapshot(b, "b");
    CHECK(at.answer().empty());
}

TEST_CASE("replica instructions: an operator hears which replica stores no snapshot in time") {
    Operators at;
    const TestWriter a = at.open("engine", SourceKind::kGroup, "a");
    at.tell_snapshot(a, "a");
    at.ask(ControlVerb::kSnapshot, "engine");
    at.run(seconds(1));
    CHECK(at.answer().find("replica 'a' of 'engine' has not stored its snapshot in time") == 0);
    at.tell_snapshot(a, "a");
    CHECK(at.answer() == "-");
}

TEST_CASE("replica instructions: an operator hears that a snapshot may have failed, and who was not asked") {
    Operators at;
    for (const char* name : {"a", "b", "c"}) {
        at.tell_snapshot(at.open("engine", SourceKind::kGroup, name), name);
    }
    at.ask(ControlVerb::kSnapshot, "engine");
    at.run(seconds(1));
    const std::string answer = at.answer();
    CHECK(answer.find("if that has failed, the replica's output says why") != std::string::npos);
    CHECK(answer.ends_with("'b' of 'engine', 'c' of 'engine'"));
}

TEST_CASE(
    "replica instructions: a replica that takes no snapshot fails the command, and the others are asked") {
    Operators at;
    const TestWriter a = at.open("engine", SourceKind::kGroup, "a");
    const TestWriter b = at.open("engine", SourceKind::kGroup, "b");
    at.tell_snapshot(a, "a");
    at.tell_snapshot(b, "b");
    std::string reason;
    SUBCASE("because its snapshot fails") {
        const std::int64_t before = at.log_end;
        at.ask(ControlVerb::kSnapshot, "engine");
        at.tell_failure(a, before);
        at.tell_failure(b, at.log_end);
        CHECK(at.instructed() == Names{"engine/a"});
        at.tell_failure(a, at.log_end);
        reason = "the disk is full";
    }
    SUBCASE("because its session ends meanwhile") {
        at.ask(ControlVerb::kSnapshot, "engine");
        at.disconnect(a.session);
        at.run(milliseconds(5));
        reason = "it is not connected";
    }
    SUBCASE("because it is silent") {
        at.run(milliseconds(3100));
        at.tell_snapshot(b, "b");
        at.ask(ControlVerb::kSnapshot, "engine");
        reason = "it has been silent";
    }
    CHECK(at.instructed().back() == "engine/b");
    at.tell_snapshot(b, "b");
    const std::string answer = at.answer();
    CHECK(answer.starts_with("replica 'a' of 'engine' has taken no snapshot: " + reason));
    CHECK(answer.ends_with("; replica 'b' of 'engine' has stored a snapshot"));
}

TEST_CASE("replica instructions: a replica that has left is not asked for a snapshot") {
    Operators at;
    const TestWriter a = at.open("engine", SourceKind::kGroup, "a");
    const TestWriter b = at.open("engine", SourceKind::kGroup, "b");
    at.tell_snapshot(a, "a");
    at.tell_snapshot(b, "b");
    at.disconnect(a.session);
    at.run(milliseconds(5));
    for (const char* application : {"engine", ""}) {
        at.ask(ControlVerb::kSnapshot, application);
        at.tell_snapshot(b, "b");
        CHECK(at.answer() == "");
    }
    CHECK(at.instructed() == Names(2, "engine/b"));
    at.disconnect(b.session);
    at.run(milliseconds(5));
    at.ask(ControlVerb::kSnapshot, "engine");
    CHECK(at.answer().starts_with("no selected replica keeps snapshots"));
}

TEST_CASE("replica instructions: an operator hears at once what cannot be done") {
    Operators at;
    (void)at.open("gate");
    (void)at.open("engine", SourceKind::kGroup, "a");
    at.ask(ControlVerb::kPromote, "gate");
    CHECK(at.answer().find("'gate' is a gateway") == 0);
    at.ask(ControlVerb::kSnapshot, "engin");
    CHECK(at.answer().find("nobody has written as 'engin'") == 0);
    at.ask(ControlVerb::kSnapshot, "engine", "b");
    CHECK(at.answer().find("'engine' has no replica 'b' that writes") == 0);
    at.ask(ControlVerb::kSnapshot, "engine");
    CHECK(at.answer().find("or with --snapshots FOLDER") != std::string::npos);
    at.ask(static_cast<ControlVerb>(9), "engine");
    CHECK(at.answer().find("does not know that command") != std::string::npos);
    CHECK(at.instructed().empty());
}

TEST_CASE("replica instructions: two operators do not disturb each other") {
    Operators at;
    at.ask(ControlVerb::kPromote, "engine", "a");
    at.ask(ControlVerb::kPromote, "engine", "b");
    at.run(milliseconds(100));
    CHECK(at.instructed() == Names{"engine/a", "engine/b"});
}

}  // namespace fulmar::sequencer::test
