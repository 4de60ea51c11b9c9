// An open session while one member leads: commands, questions, messages, and how it ends.
#include "scripted_cluster.h"

using namespace fulmar;
using namespace fulmar::cluster_client::test;

TEST_CASE("cluster client: a command is answered by its number, position and bytes") {
    Stage at;
    ClusterClient& session = at.connected();
    CHECK(session.send(bytes_of("one")).number() == 1);
    CHECK(session.send(bytes_of("two")).number() == 2);
    CHECK(session.open_commands() == 2);
    REQUIRE(at.run_until([&] { return at.replies.size() == 2; }));
    CHECK(session.open_commands() == 0);
    CHECK(at.replies[0].number == 1);
    CHECK(at.replies[0].text == "re one");
    CHECK(at.replies[1].number == 2);
    CHECK(at.replies[1].position == 128);
    CHECK(at.replies[1].text == "re two");
    CHECK(at.cluster.applied == std::vector<std::string>{"one", "two"});
    CHECK(at.errors.empty());
}

TEST_CASE("cluster client: commands say which replies have come, so that the cluster may forget them") {
    Stage at;
    ClusterClient& session = at.connected();
    at.send("one");
    at.send("two");
    REQUIRE(at.run_until([&] { return at.replies.size() == 2; }));
    CHECK(at.cluster.sessions.find(session.cluster_session_id())->replies.size() == 2);
    at.send("three");
    REQUIRE(at.run_until([&] { return at.replies.size() == 3; }));
    CHECK(at.cluster.sessions.find(session.cluster_session_id())->replies.size() == 1);
    CHECK(at.cluster.heard.back().as<cluster::Command>().get<"acknowledged">() == 2);
}

TEST_CASE("cluster client: as many commands as a session may have, then back pressure") {
    Stage at;
    ClusterClient& session = at.connected();
    at.cluster.is_mute = true;
    for (std::size_t i = 0; i < ClusterClient::kCommandsMax; ++i) {
        at.send("x");
    }
    CHECK(session.send(bytes_of("x")).is_back_pressured());
    at.run(milliseconds(10));
    CHECK(session.send(bytes_of("x")).is_back_pressured());
    at.cluster.is_mute = false;
    REQUIRE(at.run_until([&] { return session.open_commands() == 0; }));
    CHECK(session.send(bytes_of("x")).number() == ClusterClient::kCommandsMax + 1);
}

TEST_CASE("cluster client: a handler may send, also when its own reply makes the room") {
    Stage at;
    int left = 3000;
    at.options.on_reply = [&](const ClusterReply& reply) {
        CHECK(text_of(reply.bytes) == "re x");
        if (left > 0) {
            --left;
            CHECK(at.session->send(bytes_of("x")).is_ok());
            CHECK(text_of(reply.bytes) == "re x");
        }
    };
    ClusterClient& session = at.connected();
    while (session.send(bytes_of("x")).is_ok()) {
    }
    REQUIRE(at.run_until([&] { return session.open_commands() == 0; }));
    CHECK(at.cluster.applied.size() == ClusterClient::kCommandsMax + 3000);
}

TEST_CASE("cluster client: long commands go in fragments, longer ones are refused") {
    Stage at;
    ClusterClient& session = at.connected();
    const std::string longest(session.max_length(), 'l');
    at.cluster.script = [&](const Heard& message) {
        if (message.is<cluster::Command>()) {
            CHECK(message.rest<cluster::Command>() == longest);
            at.cluster.reply(session.cluster_session_id(), 1, cluster::ReplyCode::kOk, "long");
        }
        return true;
    };
    CHECK(session.send(bytes_of(longest + "l")).is_bad_length());
    CHECK(session.send(bytes_of(longest)).is_ok());
    REQUIRE(at.run_until([&] { return at.replies.size() == 1; }));
    const auto refused = session.call(bytes_of(longest + "l"));
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message ==
          "8145 bytes are more than the 8144 that a message may have; raise term_length");
}

TEST_CASE("cluster client: who waits gets the reply, and handlers all others") {
    Stage at;
    ClusterClient& session = at.connected();
    at.send("one");
    const auto answer = session.call(bytes_of("two"));
    REQUIRE_MESSAGE(answer, (answer ? "" : answer.error().message));
    CHECK(text_of(answer->bytes) == "re two");
    CHECK(answer->position == 128);
    at.send("three");
    const auto read = session.query(bytes_of("what"));
    REQUIRE(read);
    CHECK(text_of(read->bytes) == "what!");
    REQUIRE(at.run_until([&] { return at.replies.size() == 2; }));
    CHECK(at.replies[0].number == 1);
    CHECK(at.replies[1].number == 3);
    CHECK(at.answers.empty());
}

TEST_CASE("cluster client: who waited in vain is told, and the reply comes to the handler") {
    Stage at;
    at.options.message_timeout = seconds(1);
    ClusterClient& session = at.connected();
    at.cluster.is_mute = true;
    const auto answer = session.call(bytes_of("one"));
    REQUIRE_FALSE(answer);
    CHECK(answer.error().cluster_code == ClusterErrorCode::kTimeout);
    CHECK(answer.error().message.find("no reply from the cluster within 1000 ms") == 0);
    CHECK(at.replies.empty());
    at.cluster.is_mute = false;
    REQUIRE(at.run_until([&] { return at.replies.size() == 1; }));
    CHECK(at.replies[0].text == "re one");
}

TEST_CASE("cluster client: a handler must not wait") {
    Stage at;
    std::string refusal;
    at.options.on_reply = [&](const ClusterReply&) {
        refusal = at.session->call(bytes_of("two")).error().message;
        CHECK(at.session->poll() == 0);
    };
    at.connected();
    at.send("one");
    REQUIRE(at.run_until([&] { return !refusal.empty(); }));
    CHECK(refusal == "a handler must not wait; use send or read");
}

TEST_CASE("cluster client: questions have a bound, and are answered in any order") {
    Stage at;
    ClusterClient& session = at.connected();
    at.cluster.script = [](const Heard& message) { return message.is<cluster::Read>(); };
    for (std::size_t i = 0; i < ClusterClient::kQuestionsMax; ++i) {
        REQUIRE(session.read(bytes_of("q")).is_ok());
    }
    CHECK(session.read(bytes_of("q")).is_back_pressured());
    const auto answer = [&](std::int64_t id, cluster::ReplyCode code) {
        at.cluster.send<cluster::ReadReply>(session.cluster_session_id(), [&](auto& to) {
            to.template set<"leadershipTermId">(at.cluster.term);
            to.template set<"clusterSessionId">(session.cluster_session_id());
            to.template set<"correlationId">(id);
            to.template set<"code">(code);
        });
    };
    answer(2, cluster::ReplyCode::kOk);
    answer(2, cluster::ReplyCode::kOk);
    answer(3, cluster::ReplyCode::kNotLeader);
    answer(1, cluster::ReplyCode::kOk);
    answer(999, cluster::ReplyCode::kOk);
    REQUIRE(at.run_until([&] { return at.answers.size() == 2; }));
    at.run(milliseconds(10));
    REQUIRE(at.answers.size() == 2);
    CHECK(at.answers[0].number == 2);
    CHECK(at.answers[1].number == 1);
    CHECK(session.read(bytes_of("q")).is_ok());
}

TEST_CASE("cluster client: a command that found no room for its reply is said again") {
    Stage at;
    ClusterClient& session = at.connected();
    int refused = 0;
    at.cluster.script = [&](const Heard& message) {
        if (message.is<cluster::Command>() && message.as<cluster::Command>().get<"acknowledged">() < 1) {
            const auto sequence = message.as<cluster::Command>().get<"sequence">();
            if (sequence == 2) {
                ++refused;
                at.cluster.reply(session.cluster_session_id(), 2, cluster::ReplyCode::kFull, "");
            }
            return sequence > 1;
        }
        return false;
    };
    at.send("one");
    at.send("two");
    at.send("three");
    const Instant sent = at.now();
    REQUIRE(at.run_until([&] { return at.replies.size() == 3; }));
    CHECK((at.now() - sent).ns < milliseconds(20).ns);
    CHECK(refused == 1);
    CHECK(at.cluster.applied == std::vector<std::string>{"one", "two", "three"});
}

TEST_CASE("cluster client: messages without a number go Aeron's way, and what comes back to their handler") {
    Stage at;
    ClusterClient& session = at.connected();
    CHECK(session.offer(bytes_of("hello")).is_ok());
    REQUIRE(at.run_until([&] { return at.messages.size() == 1; }));
    CHECK(at.messages[0] == "re hello");
    const auto header = at.cluster.heard.back().as<cluster::SessionMessageHeader>();
    CHECK(header.get<"leadershipTermId">() == at.cluster.term);
    CHECK(header.get<"timestamp">() == 0);
    // Nobody says it again.
    at.cluster.is_mute = true;
    CHECK(session.offer(bytes_of("again")).is_ok());
    at.run(milliseconds(5));
    at.cluster.elect(1);
    at.cluster.is_mute = false;
    at.run(seconds(1));
    CHECK(at.cluster.applied == std::vector<std::string>{"hello", "again"});
    CHECK(session.offer(bytes_of("new")).is_ok());
    REQUIRE(at.run_until([&] { return at.messages.size() == 2; }));
    CHECK(at.messages[1] == "re new");
}

TEST_CASE("cluster client: a silent client keeps its session alive, a busy one need not") {
    Stage at;
    at.connected();
    at.run(milliseconds(5500));
    CHECK(at.cluster.count<cluster::SessionKeepAlive>(0) == 5);
    CHECK(at.cluster.count<cluster::SessionKeepAlive>(1) == 0);
    at.cluster.heard.clear();
    for (int i = 0; i < 20; ++i) {
        at.send("x");
        at.run(milliseconds(200));
    }
    CHECK(at.cluster.count<cluster::SessionKeepAlive>(0) == 0);
}

TEST_CASE("cluster client: a session that the cluster gave up ends, and open commands are unknown") {
    Stage at;
    ClusterClient& session = at.connected();
    at.cluster.script = [](const Heard& message) { return message.is<cluster::Command>(); };
    at.send("one");
    at.send("two");
    at.run(milliseconds(5));
    const cluster::SessionId id = session.cluster_session_id();
    std::string why;
    SUBCASE("it says so") {
        const std::string channel = at.cluster.sessions.find(id)->opening.response_channel;
        at.cluster.send_raw(0, channel, at.cluster.event(-1, id + 1, cluster::EventCode::kClosed, "other"));
        at.run(milliseconds(5));
        CHECK(session.is_open());
        at.cluster.send_raw(0, channel, at.cluster.event(-1, id, cluster::EventCode::kClosed, "TIMEOUT"));
        why = "the cluster ended the session: 'TIMEOUT'";
    }
    SUBCASE("it answers a command so") {
        at.cluster.reply(id, 1, cluster::ReplyCode::kUnknown, "");
        why = "the cluster does not know this session any more";
    }
    REQUIRE(at.run_until([&] { return !session.is_open(); }));
    REQUIRE(at.replies.size() == 2);
    CHECK(at.replies[0].number == 1);
    CHECK(at.replies[0].outcome == ClusterOutcome::kUnknown);
    CHECK(at.replies[1].outcome == ClusterOutcome::kUnknown);
    REQUIRE(at.errors.size() == 1);
    CHECK(at.errors[0].message == why);
    CHECK(to_string(session.end_reason()) == "DECLARED_GONE");
    CHECK(session.send(bytes_of("three")).is_closed());
    CHECK(session.offer(bytes_of("three")).is_closed());
    CHECK(session.call(bytes_of("three")).error().message == why);
    CHECK(at.cluster.applied.empty());
}

TEST_CASE("cluster client: a request that fails says why, and the session goes on") {
    Stage at;
    ClusterClient& session = at.connected();
    const cluster::SessionId id = session.cluster_session_id();
    at.cluster.script = [&](const Heard& message) {
        if (message.is<cluster::Command>()) {
            at.cluster.reply(id, 1, cluster::ReplyCode::kFailed, "its reply is too long");
        } else if (message.is<cluster::Read>()) {
            at.cluster.send<cluster::ReadReply>(
                id,
                [&](auto& to) {
                    to.template set<"leadershipTermId">(at.cluster.term)
                        .template set<"clusterSessionId">(id)
                        .template set<"correlationId">(message.as<cluster::Read>().get<"correlationId">())
                        .template set<"code">(cluster::ReplyCode::kFailed);
                },
                "the service threw");
        }
        return true;
    };
    CHECK(session.call(bytes_of("one")).error().message ==
          "the command was applied, but its reply is too long");
    CHECK(session.query(bytes_of("what")).error().message == "the question has no answer: the service threw");
    REQUIRE(session.read(bytes_of("what")).is_ok());
    REQUIRE(at.run_until([&] { return !at.answers.empty(); }));
    CHECK(at.answers[0].outcome == ClusterOutcome::kFailed);
    CHECK(at.answers[0].text == "the service threw");
    CHECK(to_string(session.end_reason()) == "NONE");
}

TEST_CASE("cluster client: it knows the limits of the log and of its replies") {
    Stage at;
    at.cluster.opening_detail = "command-max=1000";
    ClusterClient& session = at.connected();
    CHECK(session.max_length() == 1000);
    CHECK(session.max_reply_length() ==
          static_cast<std::size_t>(at.options.term_length) / 8 - sbe::encoded_length<cluster::Reply>);
    const std::vector<std::byte> too_long(1001);
    CHECK(session.call(too_long).error().message.ends_with("raise the members' log-term-length"));
    CHECK(session.query(too_long));
    CHECK(session.call(std::span(too_long).first(1000)));
}

TEST_CASE("cluster client: it waits for as long as the leader says that it lives") {
    Stage at;
    ClusterClient& session = at.connected();
    at.cluster.script = [](const Heard& message) { return message.is<cluster::Command>(); };
    at.send("waits");
    for (std::int64_t waited_ms = 0; waited_ms < 3 * kLeaderTimeoutMs; waited_ms += 100) {
        at.cluster.reply(session.cluster_session_id(), 0, cluster::ReplyCode::kOk, "");
        at.run(milliseconds(100));
    }
    CHECK(session.is_open());
    CHECK(at.replies.empty());
    REQUIRE(at.run_until([&] { return !session.is_open(); }));
    CHECK(to_string(session.end_reason()) == "TIMED_OUT");
}

TEST_CASE("cluster client: closing tells the cluster, and answers what is open") {
    Stage at;
    ClusterClient& session = at.connected();
    at.cluster.script = [](const Heard& message) { return message.is<cluster::Command>(); };
    at.send("one");
    session.close();
    session.close();
    CHECK_FALSE(session.is_open());
    REQUIRE(at.replies.size() == 1);
    CHECK(at.replies[0].outcome == ClusterOutcome::kUnknown);
    CHECK(at.errors.size() == 1);
    REQUIRE(at.run_until([&] { return at.cluster.sessions.size() == 0; }));
    // So does who just drops it, without a word to the handlers.
    at.session.reset();
    at.connected();
    at.send("two");
    at.session.reset();
    REQUIRE(at.run_until([&] { return at.cluster.sessions.size() == 0; }));
    CHECK(at.replies.size() == 1);
    CHECK(at.errors.size() == 1);
}

TEST_CASE("cluster client: what is no message of the protocol is reported, and harms nothing") {
    Stage at;
    ClusterClient& session = at.connected();
    const std::string channel =
        at.cluster.sessions.find(session.cluster_session_id())->opening.response_channel;
    auto cut = ScriptedCluster::encode<cluster::Reply>([](auto&) {});
    cut.resize(cut.size() - 1);
    at.cluster.send_raw(0, channel, cut);
    at.cluster.send_raw(0, channel, std::vector<std::byte>(7, std::byte{0xFF}));
    at.cluster.send_raw(0, channel, std::vector<std::byte>(100, std::byte{0xFF}));
    // Of a later version, or to another session: not ours to judge.
    at.cluster.send_raw(0, channel, ScriptedCluster::encode<cluster::AdminResponse>([](auto&) {}));
    at.cluster.send_raw(0, channel, ScriptedCluster::encode<cluster::Reply>([&](auto& reply) {
        reply.template set<"clusterSessionId">(session.cluster_session_id() + 1);
        reply.template set<"code">(cluster::ReplyCode::kUnknown);
    }));
    at.send("one");
    REQUIRE(at.run_until([&] { return at.replies.size() == 1; }));
    CHECK(at.errors.size() == 3);
    for (const ClusterError& error : at.errors) {
        CHECK(error.message.find("the cluster sent an invalid message: ") == 0);
    }
}
