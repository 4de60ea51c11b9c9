// What a sequencer's leader does with writers that do what they must not: the one concerned is told in one
// line, and nobody else notices.
#include <algorithm>

#include "base/bytes.h"
#include "sequencer/leader/control/operator_wire.h"
#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {
namespace {

using Texts = std::vector<std::string>;

ControlledAction ask_to_halt(LeaderScene& at, SessionId session, std::string_view name) {
    return at.say(encode_session_command({ControlVerb::kHalt, std::string(name)}, session, 7, {}));
}

/// That there is one is all that matters to sessions that are open.
struct AnyAuthenticator final : archive::Authenticator {
    Decision on_connect(std::int64_t, std::span<const std::byte>, Instant) override { return {}; }
    Decision on_challenge_response(std::int64_t, std::span<const std::byte>, Instant) override { return {}; }
};

}  // namespace

TEST_CASE("leader: an opening that is repeated is answered again, and changes nothing") {
    LeaderScene at;
    const SessionId session = at.connect();
    for (int i = 0; i < 2; ++i) {
        CHECK(at.say_open(session, "gate", 7) == ControlledAction::kContinue);
        at.run(milliseconds(2));
        const auto answer = at.last<OpenAnswer>(session);
        CHECK(answer.get<"openId">() == 7);
        CHECK(answer.get<"epoch">() == 1);
    }
}

TEST_CASE("leader: a gateway whose name another one has opened learns it, and writes nothing") {
    LeaderScene at;
    const TestWriter old = at.open("gate");
    at.write(old, 1, {"one"});
    const TestWriter next = at.open("gate");
    CHECK(next.source == old.source);
    CHECK(next.epoch == 2);
    (void)at.heard<Progress>(old.session);
    at.write(old, 2, {"late"});
    at.write(next, 1, {"two"});
    at.run(milliseconds(5));
    CHECK(at.last<Progress>(old.session).get<"epoch">() == 2);
    CHECK(at.texts() == Texts{"gate: one", "gate: two"});
    CHECK(at.end_of(next.session).empty());
}

TEST_CASE("leader: a name beyond the limit of sources is denied at once") {
    LeaderScene at;
    at.follow();
    at.run(milliseconds(1));
    for (std::size_t id = 1; id < OrderState::kSourcesMax; ++id) {
        SourceState source;
        source.id = static_cast<SourceId>(id);
        source.name = "old" + std::to_string(id);
        source.is_gone = true;
        REQUIRE(at.applied.restore(std::move(source)));
    }
    at.lead(2);
    const SessionId last = at.connect();
    const SessionId late = at.connect();
    CHECK(at.say_open(last, "last", 1) == ControlledAction::kContinue);
    CHECK(at.say_open(late, "late", 2) == ControlledAction::kAbort);
    at.run(milliseconds(5));
    REQUIRE(at.applied.find("last") != nullptr);
    CHECK(at.say_open(late, "late", 2) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.last<OpenRefusal>(late).data<"reason">().find("65,535") != std::string::npos);
    CHECK(at.applied.find("late") == nullptr);
}

TEST_CASE("leader: of two replicas with one name the newer writes and the older is denied") {
    LeaderScene at;
    const TestWriter old = at.open("engine", SourceKind::kGroup, "main");
    const std::uint64_t old_id = at.applied.find("engine")->writers.front().open_id;
    const TestWriter other = at.open("engine", SourceKind::kGroup, "other");
    const TestWriter next = at.open("engine", SourceKind::kGroup, "main");
    CHECK(at.last<OpenRefusal>(old.session).data<"reason">().find("'main'") != std::string::npos);
    CHECK((at.last<Denial>(old.session).get<"cause">() == DenialCause::kNameTaken));
    CHECK(at.heard<Denial>(other.session) == 0);
    // If it has missed that, its next report makes it open again, and it is told again.
    at.report(old, 1);
    CHECK_FALSE(at.is_open(old.session));
    const SessionId again = at.connect();
    CHECK(at.say_open(again, "engine", old_id, SourceKind::kGroup, "main") == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.heard<Denial>(again) == 1);
    CHECK(at.heard<Denial>(next.session) == 0);
    CHECK(at.applied.find("engine")->has_session(next.session));
}

TEST_CASE("leader: a gateway that is gone does not fence its successor by coming back") {
    LeaderScene at;
    const TestWriter old = at.open("gate");
    const std::uint64_t old_id = at.applied.find("gate")->writers.front().open_id;
    at.disconnect(old.session);
    at.run(milliseconds(10));
    const TestWriter next = at.open("gate");
    const SessionId again = at.connect();
    at.say_open(again, "gate", old_id, SourceKind::kGateway, gateway_step::kReturn);
    at.run(milliseconds(5));
    CHECK((at.last<Denial>(again).get<"cause">() == DenialCause::kGone));
    CHECK(at.applied.find("gate")->epoch == next.epoch);
}

TEST_CASE("leader: a gateway cannot open an application's name") {
    LeaderScene at;
    (void)at.open("engine", SourceKind::kGroup, "a");
    const SessionId session = at.connect();
    at.say_open(session, "engine", 77);
    at.run(milliseconds(5));
    CHECK(at.last<OpenRefusal>(session).data<"reason">().starts_with("the name belongs to an application"));
    CHECK(at.applied.find("engine")->writers.size() == 1);
}

TEST_CASE("leader: a malformed batch is refused in the log, and its writer goes on behind it") {
    LeaderScene at;
    const TestWriter writer = at.open("gate");
    const TestWriter other = at.open("other");
    BatchBuilder builder(1000);
    REQUIRE(builder.add(bytes_of("some text"), 0, 0));
    Bytes messages(builder.messages().begin(), builder.messages().end());
    std::uint16_t count = 1;
    SUBCASE("it has fewer messages than it says") {
        count = 3;
    }
    SUBCASE("it ends before its last message does") {
        messages.resize(messages.size() - 8);
    }
    SUBCASE("it goes on behind its last message") {
        messages.resize(messages.size() + 8);
    }
    SUBCASE("a message is longer than the batch") {
        base::store_le(messages.data(), 0, std::uint32_t{0xFFFFFF});
    }
    SUBCASE("a message has a flag that nobody knows") {
        messages[3] = std::byte{1};
    }
    CHECK(at.write_raw(writer, 1, count, messages) == ControlledAction::kContinue);
    at.write(writer, 1U + count, {"sound"});
    at.write(other, 1, {"not disturbed"});
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"gate refused " + std::to_string(count) + ": its batch is malformed",
                            "gate: sound", "other: not disturbed"});
    CHECK(at.applied.find("gate")->sequence == 1U + count);
}

TEST_CASE("leader: a batch without messages is nobody's") {
    LeaderScene at;
    const TestWriter writer = at.open("gate");
    CHECK(at.write_raw(writer, 1, 0, {}) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.texts().empty());
    CHECK(at.leader.counts().refused == 1);
}

TEST_CASE("leader: a batch of another version does not enter the log, and its writer is told so") {
    LeaderScene at;
    const TestWriter writer = at.open("gate");
    const TestWriter other = at.open("other");
    // With one more field behind those that this version has.
    Bytes batch = encode<BatchRequest>([&](auto& to) {
        to.template set<"clusterSessionId">(writer.session)
            .template set<"sequence">(1)
            .template set<"source">(writer.source)
            .template set<"count">(1)
            .template set<"epoch">(writer.epoch);
    });
    BatchBuilder builder(1000);
    REQUIRE(builder.add(bytes_of("text"), 0, 0));
    batch.resize(batch.size() + 8);
    base::store_le(batch.data(), 0, static_cast<std::uint16_t>(sbe::block_length<BatchRequest> + 8));
    batch.insert(batch.end(), builder.messages().begin(), builder.messages().end());
    CHECK(at.say(batch) == ControlledAction::kContinue);
    CHECK(at.end_of(writer.session).find("version") != std::string::npos);
    at.write(other, 1, {"not disturbed"});
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"other: not disturbed"});
}

TEST_CASE("leader: a message that is longer than the log takes is refused there") {
    LeaderScene at;
    const TestWriter writer = at.open("gate");
    at.write(writer, 1, {std::string(9'000, 'x')});
    at.write(writer, 2, {"short"});
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"gate refused 1: it is longer than the log takes", "gate: short"});
}

TEST_CASE("leader: of old numbers only what is new enters the log") {
    LeaderScene at;
    const TestWriter writer = at.open("gate");
    at.write(writer, 1, {"1", "2"});
    at.write(writer, 1, {"1", "2"});
    at.write(writer, 2, {"2", "3"});
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"gate: 1", "gate: 2", "gate: 3"});
    CHECK(at.leader.counts().repeated == 1);
    CHECK(at.last<Progress>(writer.session).get<"next">() == 4);
}

TEST_CASE("leader: who skips numbers is told where to go on") {
    LeaderScene at;
    const TestWriter writer = at.open("gate");
    at.write(writer, 1, {"1"});
    at.write(writer, 3, {"3"});
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"gate: 1"});
    CHECK(at.last<Progress>(writer.session).get<"next">() == 2);
}

TEST_CASE("leader: who writes under another's name is ended, and its owner goes on") {
    LeaderScene at;
    const TestWriter owner = at.open("gate");
    const TestWriter other = at.open("other");
    at.write({other.session, owner.source, owner.epoch}, 1, {"forged"});
    at.write(owner, 1, {"mine"});
    at.run(milliseconds(1));
    CHECK(at.texts() == Texts{"gate: mine"});
    CHECK(at.end_of(other.session).find("'gate', which this session has not opened") != std::string::npos);
    CHECK(at.end_of(owner.session).empty());
}

TEST_CASE("leader: an admin halts a gateway, whose name can be opened again when the halt has ended") {
    MemberOptions options;
    options.admins = {"operator"};
    LeaderScene at(options);
    const TestWriter writer = at.open("gate");
    const SessionId admin = at.connect("operator");
    at.write(writer, 1, {"before"});
    CHECK(ask_to_halt(at, admin, "gate") == ControlledAction::kContinue);
    at.write(writer, 2, {"after"});
    at.run(milliseconds(5));
    CHECK(at.last<ControlAnswer>(admin).data<"refusal">().empty());
    CHECK(at.texts() == Texts{"gate: before"});
    CHECK(at.applied.find("gate")->is_halted);
    // The one that was halted asks again, as one does whose connection was replaced.
    CHECK(at.say_open(writer.session, "gate", 1) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    const SessionId restarted = at.connect();
    CHECK(at.say_open(restarted, "gate", 50) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.last<OpenRefusal>(restarted).data<"reason">().contains("has halted it"));
    CHECK(at.applied.find("gate")->epoch == 1);
    REQUIRE(at.leader.end_halt(*at.applied.find("gate")));
    at.run(milliseconds(5));
    CHECK(at.open("gate").epoch == 2);
}

TEST_CASE("leader: a gateway that had no answer before another one took its place is told so") {
    LeaderScene at;
    const SessionId old = at.connect();
    CHECK(at.say_open(old, "gate", 7) == ControlledAction::kContinue);
    at.run(milliseconds(2));
    CHECK(at.open("gate").epoch == 2);
    // The first answer was lost.
    CHECK(at.say_open(old, "gate", 7) == ControlledAction::kContinue);
    at.run(milliseconds(2));
    const auto refusal = at.last<OpenRefusal>(old);
    CHECK(refusal.get<"openId">() == 7);
    CHECK(refusal.data<"reason">().find("another gateway has opened it") != std::string_view::npos);
    CHECK(at.applied.find("gate")->epoch == 2);
}

TEST_CASE("leader: a name in sequencer.logins is of that login before its first opening and after a halt") {
    AnyAuthenticator authenticator;
    MemberOptions options;
    options.admins = {"operator"};
    options.authenticator = &authenticator;
    options.layer.logins = {{"engine", "ann"}};
    LeaderScene at(options);
    const auto check_refused = [&at](SourceKind kind) {
        const SessionId other = at.connect("bob");
        CHECK(at.say_open(other, "engine", 99, kind) == ControlledAction::kContinue);
        at.run(milliseconds(5));
        CHECK(
            at.last<OpenRefusal>(other).data<"reason">().find("sequencer.logins") != std::string_view::npos);
    };
    check_refused(SourceKind::kGateway);
    check_refused(SourceKind::kGroup);
    (void)at.open("engine", SourceKind::kGroup, "a", "ann");
    CHECK(ask_to_halt(at, at.connect("operator"), "engine") == ControlledAction::kContinue);
    at.run(milliseconds(5));
    check_refused(SourceKind::kGroup);
    REQUIRE(at.leader.end_halt(*at.applied.find("engine")));
    at.run(milliseconds(5));
    (void)at.open("engine", SourceKind::kGroup, "a", "ann");
}

TEST_CASE("leader: a name is of the principal that opened it first, until an admin halts it") {
    AnyAuthenticator authenticator;
    MemberOptions options;
    options.admins = {"operator"};
    options.authenticator = &authenticator;
    LeaderScene at(options);
    const TestWriter owner = at.open("gate", SourceKind::kGateway, "", "ann");
    at.write(owner, 1, {"mine"});
    const SessionId other = at.connect("bob");
    CHECK(at.say_open(other, "gate", 99) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    const auto refusal = at.last<OpenRefusal>(other);
    CHECK(refusal.get<"openId">() == 99);
    CHECK(refusal.data<"reason">().find("belongs to another principal") != std::string_view::npos);
    at.write(owner, 2, {"still mine"});
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"gate: mine", "gate: still mine"});
    CHECK(at.open("gate", SourceKind::kGateway, "", "ann").epoch == 2);
    CHECK(ask_to_halt(at, at.connect("operator"), "gate") == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.open("gate", SourceKind::kGateway, "", "bob").epoch == 3);
    CHECK(at.say_open(at.connect("ann"), "gate", 100) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.applied.find("gate")->epoch == 3);
}

TEST_CASE("leader: without authentication everybody may open a name") {
    LeaderScene at;
    (void)at.open("gate", SourceKind::kGateway, "", "ann");
    CHECK(at.open("gate", SourceKind::kGateway, "", "").epoch == 2);
}

TEST_CASE("leader: others than admins halt nobody") {
    MemberOptions options;
    SUBCASE("there are none") {}
    SUBCASE("it is another one") {
        options.admins = {"operator"};
    }
    LeaderScene at(options);
    const TestWriter writer = at.open("gate");
    const SessionId trader = at.connect("trader");
    CHECK(ask_to_halt(at, trader, "gate") == ControlledAction::kContinue);
    at.write(writer, 1, {"still here"});
    at.run(milliseconds(5));
    CHECK(at.last<ControlAnswer>(trader).data<"refusal">().find("admins") != std::string_view::npos);
    CHECK(at.texts() == Texts{"gate: still here"});
}

TEST_CASE("leader: gateways wait for an application that is far behind") {
    LeaderScene at;
    at.leader_options.lead_max = 10;
    const TestWriter gateway = at.open("gate");
    const TestWriter engine = at.open("engine", SourceKind::kGroup, "a");
    at.report(engine, at.applied.index());
    at.write(engine, 1, {"answer"});
    at.run(milliseconds(5));
    at.write(gateway, 1, Texts(20, "x"));
    at.run(milliseconds(5));
    CHECK(at.write(gateway, 21, {"held"}) == ControlledAction::kAbort);
    CHECK(at.write(engine, 2, {"passes"}) == ControlledAction::kContinue);
    CHECK(at.leader.admission().awaited() == "engine");
    at.report(engine, at.applied.index());
    at.run(milliseconds(5));
    CHECK(at.write(gateway, 21, {"taken"}) == ControlledAction::kContinue);
}

TEST_CASE("leader: messages for an application that is away are held, then refused until it is back") {
    LeaderScene at;
    const TestWriter gateway = at.open("gate");
    const TestWriter engine = at.open("engine", SourceKind::kGroup, "a");
    at.report(engine, at.applied.index());
    at.write(engine, 1, {"answer"});
    at.run(milliseconds(5));
    at.disconnect(engine.session);
    at.run(milliseconds(20));
    CHECK(at.write(gateway, 1, {"held"}) == ControlledAction::kAbort);
    at.run(at.leader_options.away_max);
    CHECK(at.write(gateway, 1, {"refused"}) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"engine: answer", "gate refused 1: engine is away"});
    const TestWriter back = at.open("engine", SourceKind::kGroup, "a");
    at.run(at.leader_options.away_max * 2);
    CHECK(at.write(gateway, 2, {"held"}) == ControlledAction::kAbort);  // it catches up
    at.report(back, at.applied.index());
    at.run(milliseconds(5));
    CHECK(at.write(gateway, 2, {"taken"}) == ControlledAction::kContinue);
}

TEST_CASE("leader: nobody waits for an application that was halted when it was gone already") {
    MemberOptions options;
    options.admins = {"operator"};
    LeaderScene at(options);
    const TestWriter gateway = at.open("gate");
    const TestWriter engine = at.open("engine", SourceKind::kGroup, "a");
    at.report(engine, at.applied.index());
    at.write(engine, 1, {"answer"});
    at.run(milliseconds(5));
    at.disconnect(engine.session);
    at.run(at.leader_options.away_max * 2);
    CHECK(at.applied.find("engine")->is_gone);
    CHECK(at.leader.admission().awaited() == "engine");
    CHECK(ask_to_halt(at, at.connect("operator"), "engine") == ControlledAction::kContinue);
    at.run(milliseconds(20));
    CHECK(at.write(gateway, 1, {"taken"}) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"engine: answer", "gate: taken"});
}

TEST_CASE("leader: a replica that writes no more is none") {
    LeaderScene at;
    const TestWriter gateway = at.open("gate");
    const TestWriter engine = at.open("engine", SourceKind::kGroup, "a");
    at.write(engine, 1, {"answer"});
    at.report(engine, 0);
    at.run(at.leader_options.away_max * 2);
    CHECK(at.write(gateway, 1, {"refused"}) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"engine: answer", "gate refused 1: engine is away"});
}

TEST_CASE("leader: nobody waits for an application that was halted") {
    MemberOptions options;
    options.admins = {"operator"};
    LeaderScene at(options);
    const TestWriter gateway = at.open("gate");
    const TestWriter engine = at.open("engine", SourceKind::kGroup, "a");
    at.report(engine, at.applied.index());
    at.write(engine, 1, {"answer"});
    CHECK(ask_to_halt(at, at.connect("operator"), "engine") == ControlledAction::kContinue);
    at.run(seconds(2));
    CHECK(at.write(gateway, 1, {"taken"}) == ControlledAction::kContinue);
}

}  // namespace fulmar::sequencer::test
