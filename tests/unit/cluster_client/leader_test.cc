// Leaders that come and go: what is open reaches the next one at once, and nothing is applied twice.
#include <set>

#include "scripted_cluster.h"

using namespace fulmar;
using namespace fulmar::cluster_client::test;

namespace {

std::vector<std::string> numbered(int from, int to) {
    std::vector<std::string> texts;
    for (int i = from; i <= to; ++i) {
        texts.push_back("c" + std::to_string(i));
    }
    return texts;
}

/// Each number from 1 on has had its one reply, in order.
void check_replies(const Stage& at, std::size_t count) {
    REQUIRE(at.replies.size() == count);
    for (std::size_t i = 0; i < count; ++i) {
        CHECK(at.replies[i].number == i + 1);
        CHECK(at.replies[i].outcome == ClusterOutcome::kOk);
        CHECK(at.replies[i].text == "re c" + std::to_string(i + 1));
    }
}

}  // namespace

TEST_CASE("cluster client: open commands go to the new leader with its first word, in order") {
    Stage at;
    at.connected();
    at.send("c1");
    REQUIRE(at.run_until([&] { return at.replies.size() == 1; }));
    at.cluster.is_dead[0] = true;
    at.send("c2");
    at.send("c3");
    at.run(milliseconds(20));
    at.cluster.heard.clear();
    at.cluster.elect(1);
    const Instant elected = at.now();
    REQUIRE(at.run_until([&] { return at.replies.size() == 3; }));
    // A way there and back, and no more.
    CHECK((at.now() - elected).ns <= milliseconds(8).ns);
    check_replies(at, 3);
    CHECK(at.cluster.applied == numbered(1, 3));
    CHECK(at.leaders == std::vector<std::int32_t>{1});
    CHECK(at.session->leader().member_id == 1);
    CHECK(at.session->leader().leadership_term_id == 6);
    CHECK(at.cluster.count<cluster::SessionConnectRequest>(1) == 0);
}

TEST_CASE("cluster client: who leads again hears again what it dropped in between") {
    Stage at;
    at.connected();
    at.cluster.script = [](const Heard& message) { return message.is<cluster::Command>(); };
    at.send("c1");
    at.send("c2");
    at.run(milliseconds(10));
    at.cluster.script = nullptr;
    at.cluster.elect(0);
    const Instant elected = at.now();
    REQUIRE(at.run_until([&] { return at.replies.size() == 2; }));
    CHECK((at.now() - elected).ns <= milliseconds(8).ns);
    CHECK(at.cluster.applied == numbered(1, 2));
}

TEST_CASE("cluster client: a leader that does not answer hears again what is open after 250 ms") {
    Stage at;
    at.connected();
    at.cluster.script = [](const Heard& message) { return message.is<cluster::Command>(); };
    at.send("c1");
    at.run(milliseconds(10));
    at.cluster.script = nullptr;
    const Instant lost = at.now();
    REQUIRE(at.run_until([&] { return at.replies.size() == 1; }));
    CHECK((at.now() - lost).ns >= milliseconds(230).ns);
    CHECK((at.now() - lost).ns <= milliseconds(270).ns);
    CHECK(at.cluster.applied == numbered(1, 1));
}

TEST_CASE("cluster client: what was applied but not answered is answered once by the next leader") {
    Stage at;
    at.connected();
    at.cluster.is_mute = true;
    at.send("c1");
    at.send("c2");
    at.send("c3");
    REQUIRE(at.run_until([&] { return at.cluster.applied.size() == 3; }));
    at.cluster.elect(2);
    at.cluster.is_mute = false;
    REQUIRE(at.run_until([&] { return at.replies.size() == 3; }));
    at.run(milliseconds(100));
    check_replies(at, 3);
    CHECK(at.cluster.applied == numbered(1, 3));
}

TEST_CASE("cluster client: a reply that comes before its turn waits for it") {
    Stage at;
    ClusterClient& session = at.connected();
    at.cluster.script = [](const Heard& message) { return message.is<cluster::Command>(); };
    at.send("c1");
    at.send("c2");
    at.send("c3");
    at.run(milliseconds(5));
    const auto reply = [&](std::uint64_t number) {
        at.cluster.reply(
            session.cluster_session_id(), number, cluster::ReplyCode::kOk, "re c" + std::to_string(number));
        at.run(milliseconds(5));
    };
    reply(3);
    reply(2);
    reply(3);
    CHECK(at.replies.empty());
    CHECK(session.open_commands() == 3);
    reply(1);
    check_replies(at, 3);
    reply(1);
    reply(3);
    check_replies(at, 3);
}

TEST_CASE("cluster client: a leader that nobody announced is found by asking around") {
    Stage at;
    at.connected();
    at.cluster.is_dead[0] = true;
    at.send("c1");
    at.run(milliseconds(10));
    at.cluster.elect(2, false);
    const Instant elected = at.now();
    REQUIRE(at.run_until([&] { return at.replies.size() == 1; }));
    CHECK((at.now() - elected).ns <= milliseconds(70).ns);
    REQUIRE(at.run_until([&] { return at.session->leader().member_id == 2; }));
    // From then on only the leader hears us.
    at.run(milliseconds(20));
    at.cluster.heard.clear();
    at.send("c2");
    REQUIRE(at.run_until([&] { return at.replies.size() == 2; }));
    CHECK(at.cluster.count<cluster::Command>(1) == 0);
    CHECK(at.cluster.count<cluster::Command>(2) == 1);
    check_replies(at, 2);
    CHECK(at.cluster.applied == numbered(1, 2));
}

TEST_CASE("cluster client: a slow leader is not replaced, and applies nothing twice") {
    Stage at;
    at.connected();
    for (int i = 1; i <= 5; ++i) {
        at.cluster.is_dead[0] = true;
        at.send("c" + std::to_string(i));
        at.run(milliseconds(400));
        at.cluster.is_dead[0] = false;
        at.run(milliseconds(50));
    }
    check_replies(at, 5);
    CHECK(at.cluster.applied == numbered(1, 5));
    CHECK(at.leaders.empty());
}

TEST_CASE("cluster client: time in which nobody polled is not the cluster's silence") {
    Stage at;
    ClusterClient& session = at.connected();
    at.cluster.is_dead[0] = true;
    at.send("c1");
    for (int i = 0; i < 5000; ++i) {
        at.step();
        at.client->poll();
    }
    at.cluster.is_dead[0] = false;
    at.cluster.heard.clear();
    REQUIRE(at.run_until([&] { return at.replies.size() == 1; }));
    CHECK(session.is_open());
    CHECK(at.cluster.count<cluster::SessionKeepAlive>(1) == 0);
}

TEST_CASE("cluster client: a stream that a leader does not take any more is begun anew") {
    Stage at;
    at.options.silence_timeout = seconds(60);
    at.connected();
    at.send("c1");
    REQUIRE(at.run_until([&] { return at.replies.size() == 1; }));
    const std::int32_t stream_session = at.cluster.heard.back().stream_session;
    at.cluster.close_ingress(0);
    at.run(seconds(10));
    at.cluster.open_ingress(0);
    at.send("c2");
    REQUIRE(at.run_until([&] { return at.replies.size() == 2; }));
    CHECK(at.cluster.heard.back().stream_session != stream_session);
}

TEST_CASE("cluster client: many leaders and a full window lose nothing and repeat nothing") {
    Stage at;
    ClusterClient& session = at.connected();
    int sent = 0;
    const auto fill = [&] {
        while (session.send(bytes_of("c" + std::to_string(sent + 1))).is_ok()) {
            ++sent;
        }
    };
    for (std::size_t round = 1; round <= 12; ++round) {
        fill();
        at.run(milliseconds(static_cast<std::int64_t>(round)));
        at.cluster.elect(round % 3, round % 4 != 0);
        fill();
        at.run(milliseconds(3));
    }
    REQUIRE(at.run_until([&] { return session.open_commands() == 0; }, seconds(20)));
    check_replies(at, static_cast<std::size_t>(sent));
    CHECK(at.cluster.applied == numbered(1, sent));
    CHECK(sent > 3000);
    CHECK(at.errors.empty());
}

TEST_CASE("cluster client: an earlier leader's last words change nothing") {
    Stage at;
    ClusterClient& session = at.connected();
    at.cluster.elect(1);
    REQUIRE(at.run_until([&] { return session.leader().member_id == 1; }));
    at.cluster.term -= 1;
    at.cluster.leader = 0;
    at.cluster.announce(session.cluster_session_id());
    at.run(milliseconds(20));
    CHECK(session.leader().member_id == 1);
    CHECK(at.leaders == std::vector<std::int32_t>{1});
}

TEST_CASE("cluster client: an open question is asked again, and answered once") {
    Stage at;
    ClusterClient& session = at.connected();
    at.cluster.is_dead[0] = true;
    CHECK(session.read(bytes_of("why")).number() == 1);
    CHECK(session.read(bytes_of("who")).number() == 2);
    at.run(milliseconds(10));
    at.cluster.elect(1);
    REQUIRE(at.run_until([&] { return at.answers.size() == 2; }));
    at.run(milliseconds(100));
    REQUIRE(at.answers.size() == 2);
    std::set<std::string> texts{at.answers[0].text, at.answers[1].text};
    CHECK(texts == std::set<std::string>{"why!", "who!"});
    CHECK(at.replies.empty());
}

TEST_CASE("cluster client: a cluster that stays silent ends the session, and open commands are unknown") {
    Stage at;
    ClusterClient& session = at.connected();
    at.send("c1");
    REQUIRE(at.run_until([&] { return at.replies.size() == 1; }));
    at.cluster.is_dead = {true, true, true};
    at.send("c2");
    (void)session.read(bytes_of("why"));
    const Instant silent = at.now();
    REQUIRE(at.run_until([&] { return !session.is_open(); }, seconds(10)));
    // Twice what the cluster announced.
    CHECK((at.now() - silent).ns >= milliseconds(2 * kLeaderTimeoutMs).ns);
    CHECK((at.now() - silent).ns <= milliseconds(2 * kLeaderTimeoutMs + 100).ns);
    REQUIRE(at.replies.size() == 2);
    CHECK(at.replies[1].number == 2);
    CHECK(at.replies[1].outcome == ClusterOutcome::kUnknown);
    REQUIRE(at.answers.size() == 1);
    CHECK(at.answers[0].outcome == ClusterOutcome::kUnknown);
    REQUIRE(at.errors.size() == 1);
    CHECK(at.errors[0].cluster_code == ClusterErrorCode::kNotConnected);
    CHECK(at.errors[0].message.find("the cluster was silent for 2") == 0);
    CHECK(session.send(bytes_of("c3")).is_closed());
    // Members that come back find nothing of it.
    at.cluster.is_dead = {};
    at.run(milliseconds(100));
    CHECK(at.replies.size() == 2);
}
