// A leader times out the sessions of dead writers, even while their messages wait, and no others.
#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {
namespace {

MemberOptions with_short_timeouts() {
    MemberOptions options;
    options.session_timeout = milliseconds(400);
    return options;
}

}  // namespace

TEST_CASE("writer sessions: a gateway that sends only messages is not silent") {
    LeaderScene at(with_short_timeouts());
    const TestWriter gateway = at.open("gate");
    for (std::uint64_t sequence = 1; sequence <= 10; ++sequence) {
        at.offer(gateway, sequence, "order");
        at.run(milliseconds(100));
    }
    CHECK(at.is_open(gateway.session));
    at.run(milliseconds(400));
    CHECK_FALSE(at.is_open(gateway.session));
}

TEST_CASE("writer sessions: a suspension ends only the gateways that are dead") {
    LeaderScene at(with_short_timeouts());
    const TestWriter living = at.open("living");
    const TestWriter dying = at.open("dying");
    at.is_suspended = true;
    at.offer(living, 1, "waits");
    at.offer(dying, 1, "waits");
    at.run(seconds(1));
    CHECK(at.is_open(dying.session));
    at.stop_listening(dying.session);
    at.run(milliseconds(200));
    CHECK_FALSE(at.is_open(dying.session));
    CHECK(at.is_open(living.session));
    CHECK(at.heard<Progress>(living.session) >= 10);
    CHECK(at.texts().empty());
    at.disconnect(dying.session);
    at.is_suspended = false;
    at.run(milliseconds(10));
    CHECK(at.texts() == std::vector<std::string>{"living: waits"});
}

TEST_CASE("writer sessions: a dead gateway is noticed while an application holds it back") {
    LeaderScene at(with_short_timeouts());
    at.leader_options.away_max = seconds(60);
    const TestWriter replica = at.open("engine", SourceKind::kGroup, "a");
    at.write(replica, 1, {"first"});
    const TestWriter gateway = at.open("gate");
    at.offer(gateway, 1, "waits");
    at.run(seconds(1));
    REQUIRE(at.texts().size() == 1);
    CHECK(at.is_open(gateway.session));
    at.stop_listening(gateway.session);
    at.run(milliseconds(200));
    CHECK_FALSE(at.is_open(gateway.session));
}

}  // namespace fulmar::sequencer::test
