// What a leader does with an application whose replicas differ from the order.
#include "sequencer/leader/control/operator_wire.h"
#include "sequencer/order/group_copies.h"
#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {
namespace {

using Texts = std::vector<std::string>;

/// A gateway, and replicas of an application that has answered.
class Disputes : public LeaderScene {
  public:
    explicit Disputes(std::size_t count, OnDivergence on_divergence = LeaderOptions{}.on_divergence)
        : LeaderScene(make_options()) {
        leader_options.on_divergence = on_divergence;
        options.on_error = [this](const Error& error) { said.push_back(error.message); };
        for (std::size_t i = 0; i < count; ++i) {
            replicas.push_back(
                open("engine", SourceKind::kGroup, std::string(1, static_cast<char>('a' + i))));
            report(replicas.back(), applied.index());
        }
        REQUIRE(write(replicas[0], 1, {"first"}) == ControlledAction::kContinue);
        run(milliseconds(5));
    }

    std::vector<TestWriter> replicas;
    Texts said;
    const TestWriter gateway = open("gate");
    const SessionId admin = connect("operator");

    ControlledAction say_different(const TestWriter& replica, std::uint64_t own) {
        return say(encode<Diverged>([&](auto& diverged) {
            diverged.template set<"clusterSessionId">(replica.session)
                .template set<"source">(replica.source)
                .template set<"atIndex">(applied.index())
                .template set<"own">(own)
                .template set<"logged">(0xaaU);
        }));
    }
    void differ(const TestWriter& replica, std::uint64_t own) {
        CHECK(say_different(replica, own) == ControlledAction::kContinue);
        report(replica, 0);
        run(milliseconds(5));
    }
    /// Messages of a replica that says what it has compared, as the library does.
    ControlledAction race(
        const TestWriter& replica, const Outbox& outbox, std::uint64_t first, std::uint16_t count) {
        BatchBuilder builder(60'000);
        for (std::uint64_t number = first; number < first + count; ++number) {
            REQUIRE(builder.add(outbox.at(number).bytes, 0, 0));
        }
        const auto compared = CopySums::of(outbox, first, count);
        return say(encode<BatchRequest>(
            [&](auto& batch) {
                compared.write(batch);
                batch.template set<"clusterSessionId">(replica.session)
                    .template set<"sequence">(first)
                    .template set<"source">(replica.source)
                    .template set<"count">(count)
                    .template set<"epoch">(replica.epoch);
            },
            builder.messages()));
    }
    /// Why it is refused; "-": it is not answered.
    std::string let_go_on() {
        CHECK(say(encode_session_command({ControlVerb::kContinue, "engine"}, admin, 7, seconds(1))) ==
              ControlledAction::kContinue);
        run(milliseconds(10));
        const auto heard = last_of<ControlAnswer>(admin);
        return heard ? std::string(heard->template data<"refusal">()) : "-";
    }

  private:
    static MemberOptions make_options() {
        MemberOptions options;
        options.admins = {"operator"};
        return options;
    }
};

}  // namespace

TEST_CASE("disputes: an application is held of which most replicas differ, until an operator lets it go on") {
    Disputes at(3);
    at.differ(at.replicas[1], 0x99);
    CHECK(at.write(at.replicas[0], 2, {"second"}) == ControlledAction::kContinue);
    at.differ(at.replicas[2], 0x98);
    CHECK(at.write(at.replicas[0], 3, {"held"}) == ControlledAction::kAbort);
    CHECK(at.write(at.gateway, 1, {"held"}) == ControlledAction::kAbort);
    CHECK(at.leader.admission().awaited() == "engine");
    at.run(at.leader_options.away_max);
    CHECK(at.write(at.gateway, 1, {"refused"}) == ControlledAction::kContinue);
    // A replica that joins later does not decide it.
    at.report(at.open("engine", SourceKind::kGroup, "d"), at.applied.index());
    at.run(milliseconds(5));
    CHECK(at.write(at.replicas[0], 3, {"held"}) == ControlledAction::kAbort);
    CHECK(at.let_go_on().empty());
    CHECK(at.write(at.replicas[0], 3, {"third"}) == ControlledAction::kContinue);
    CHECK(at.write(at.gateway, 2, {"taken"}) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"engine: first", "engine: second",
                            "gate refused 1: engine, which is held because its replicas disagree, is away",
                            "engine: third", "gate: taken"});
}

TEST_CASE("disputes: an answer waits until the leader has applied what its replica has read") {
    Disputes at(3);
    at.differ(at.replicas[1], 0x99);
    // The log has one message more of the gateway, and then the report that decides.
    const std::uint64_t read = at.applied.index();
    CHECK(at.write(at.gateway, 1, {"asked"}) == ControlledAction::kContinue);
    CHECK(at.say_different(at.replicas[2], 0x98) == ControlledAction::kContinue);
    CHECK(
        at.write(at.replicas[0], 2, {"of before", "behind the word"}, read + 1) == ControlledAction::kAbort);
    CHECK(at.write(at.replicas[0], 2, {"of before"}, read) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.write(at.replicas[0], 3, {"held"}, read + 1) == ControlledAction::kAbort);
    CHECK(at.let_go_on().empty());
    CHECK(at.write(at.replicas[0], 3, {"let go on"}, read + 1) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"engine: first", "gate: asked", "engine: of before", "engine: let go on"});
}

TEST_CASE("disputes: an answer to what the order does not have is refused") {
    Disputes at(1);
    const std::uint64_t last = at.applied.index();
    CHECK(at.write(at.replicas[0], 2, {"of the last", "of none"}, last) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.texts() == Texts{"engine: first", "engine refused 2: its batch is malformed"});
}

TEST_CASE("disputes: the leader names replicas and digests in one line, and so does the next one") {
    Disputes at(3);
    at.differ(at.replicas[1], 0x99);
    REQUIRE(at.said.size() == 1);
    CHECK(at.said[0].find("'b' has 0000000000000099") != std::string::npos);
    CHECK(at.said[0].find("'a', 'c' agrees with the order; a replica that differs stops writing") !=
          std::string::npos);
    at.differ(at.replicas[2], 0x98);
    REQUIRE(at.said.size() == 2);
    for (const char* words : {"'b' has 0000000000000099", "'c' has 0000000000000098",
             "the order 00000000000000aa", "'a' agrees", "fulmar sequencer continue"}) {
        CHECK(at.said[1].find(words) != std::string::npos);
    }
    at.follow();
    at.run(milliseconds(5));
    at.lead(2);
    at.run(milliseconds(5));
    REQUIRE(at.said.size() == 3);
    CHECK(at.said[2] == at.said[1]);
    CHECK(at.write(at.replicas[0], 2, {"held"}) == ControlledAction::kAbort);
}

TEST_CASE("disputes: a new leader names the digests of a replica that has left") {
    Disputes at(2);
    at.differ(at.replicas[1], 0x99);
    at.disconnect(at.replicas[1].session);
    at.run(milliseconds(5));
    at.follow();
    at.run(milliseconds(5));
    at.lead(2);
    at.run(milliseconds(5));
    CHECK(at.said.back().find("differ: one that has left had 0000000000000099") != std::string::npos);
}

TEST_CASE("disputes: of two replicas the configuration decides") {
    SUBCASE("the application goes on") {
        Disputes at(2, OnDivergence::kContinue);
        at.differ(at.replicas[1], 0x99);
        CHECK(at.write(at.replicas[0], 2, {"second"}) == ControlledAction::kContinue);
        CHECK(at.write(at.gateway, 1, {"taken"}) == ControlledAction::kContinue);
        CHECK(at.said.back().find("`sequencer.on-divergence` lets the application continue") !=
              std::string::npos);
        CHECK(at.let_go_on().find("'engine' is not held") == 0);
    }
    SUBCASE("it waits for an operator") {
        Disputes at(2);
        at.differ(at.replicas[1], 0x99);
        CHECK(at.write(at.replicas[0], 2, {"held"}) == ControlledAction::kAbort);
        CHECK(at.let_go_on().empty());
        CHECK(at.write(at.replicas[0], 2, {"second"}) == ControlledAction::kContinue);
    }
}

TEST_CASE("disputes: the order has no message of one replica after what another one wrote otherwise") {
    Disputes at(2);
    std::array<Outbox, 2> outboxes;
    for (Outbox& outbox : outboxes) {
        outbox.restart(1);  // both have read the first
        for (const char* text : {"2", "3", &outbox == outboxes.data() ? "4" : "four", "5", "6"}) {
            outbox.add(std::as_bytes(std::span(std::string_view(text))), 0, 0);
        }
    }
    CHECK(at.race(at.replicas[0], outboxes[0], 2, 1) == ControlledAction::kContinue);
    CHECK(at.race(at.replicas[1], outboxes[1], 2, 2) == ControlledAction::kContinue);
    CHECK(at.race(at.replicas[0], outboxes[0], 4, 1) == ControlledAction::kContinue);
    // They were on their way when the fourth came into the log.
    CHECK(at.race(at.replicas[1], outboxes[1], 5, 1) == ControlledAction::kContinue);
    CHECK(at.race(at.replicas[1], outboxes[1], 3, 3) == ControlledAction::kContinue);
    CHECK(at.race(at.replicas[0], outboxes[0], 3, 4) == ControlledAction::kContinue);
    at.run(milliseconds(5));
    CHECK(at.texts() ==
          Texts{"engine: first", "engine: 2", "engine: 3", "engine: 4", "engine: 5", "engine: 6"});
}

TEST_CASE("disputes: replicas that are held hear that the leader lives") {
    Disputes at(3);
    at.differ(at.replicas[1], 0x99);
    at.differ(at.replicas[2], 0x99);
    at.run(seconds(2));
    (void)at.heard<Progress>(at.replicas[0].session);
    for (int turn = 0; turn < 50; ++turn) {
        REQUIRE(at.write(at.replicas[0], 2, {"waits"}) == ControlledAction::kAbort);
        at.run(milliseconds(10));
    }
    CHECK(at.heard<Progress>(at.replicas[0].session) >= 4);
}

}  // namespace fulmar::sequencer::test
