// A leader times out the sessions that are silent, and no others.
#include <set>

#include "tests/unit/cluster_member/session_scene.h"

namespace fulmar::cluster::test {
namespace {

MemberOptions with_short_timeouts() {
    MemberOptions options;
    options.session_timeout = milliseconds(400);
    return options;
}

Bytes first_command(SessionId session) {
    return encode<Command>([&](auto& command) {
        command.template set<"clusterSessionId">(session).template set<"sequence">(1);
    });
}

}  // namespace

TEST_CASE("client sessions: each of many is told who leads, and times out once") {
    MemberOptions options;
    options.session_timeout = seconds(1);
    SessionScene scene(options);
    std::multiset<SessionId> open;
    for (int i = 0; i < 140; ++i) {
        const SessionId id = scene.connect();
        if (i % 20 == 0) {
            scene.disconnect(id);
        } else {
            open.insert(id);
        }
    }
    CHECK(scene.log.empty());
    scene.run(options.session_timeout + milliseconds(50));
    std::multiset<SessionId> timed_out;
    for (const Bytes& message : scene.log) {
        const auto event = sbe::Decoder<SessionCloseEvent>::decode(message);
        REQUIRE(event);
        CHECK((event->get<"closeReason">() == CloseReason::kTimeout));
        timed_out.insert(event->get<"clusterSessionId">());
    }
    CHECK(timed_out == open);
    for (const SessionId id : open) {
        CHECK(scene.heard<NewLeaderEvent>(id) == 1);
    }
}

TEST_CASE("client sessions: a new leader opens streams in turn, but at once for a client that asks") {
    constexpr SessionId kSessions = 140;
    SessionScene scene;
    SessionTable table({});
    for (SessionId id = 1; id <= kSessions; ++id) {
        REQUIRE(table.open({.id = id,
                               .response_stream_id = static_cast<std::int32_t>(1000 + id),
                               .response_channel = "aeron:ipc?term-length=64k"},
            0));
    }
    ClientSessions& sessions = scene.sessions();
    sessions.prepare(table, scene.now());
    CHECK(sessions.find(1)->egress->is_opening());
    CHECK_FALSE(sessions.find(kSessions)->egress->is_opening());
    sessions.tell_again(*sessions.find(kSessions));
    CHECK(sessions.find(kSessions)->egress->is_opening());
    for (SessionId id = 1; id < kSessions; ++id) {
        sessions.tell_again(*sessions.find(id));
    }
    CHECK_FALSE(sessions.find(kSessions - 1)->egress->is_opening());  // Only a few skip their turn.
    scene.run(milliseconds(400));
    for (SessionId id = 1; id <= kSessions; ++id) {
        CHECK(sessions.find(id)->egress->frame_length() > 0);
    }
}

TEST_CASE("client sessions: a client whose command waits hears that the leader lives, until it dies") {
    SessionScene at(with_short_timeouts());
    const SessionId ours = at.connect();
    const SessionId stock = at.connect();
    at.is_suspended = true;
    at.offer(ours, first_command(ours));
    at.offer(stock, encode<SessionMessageHeader>([&](auto& header) {
        header.template set<"leadershipTermId">(1).template set<"clusterSessionId">(stock);
    }));
    at.run(seconds(1));
    CHECK(at.last<Reply>(ours).get<"sequence">() == 0);
    CHECK(at.heard<Reply>(ours) >= 5);
    CHECK(at.heard<Reply>(stock) == 0);
    CHECK(at.is_open(ours));
    CHECK(at.is_open(stock));
    at.stop_listening(ours);
    at.run(milliseconds(200));
    CHECK_FALSE(at.is_open(ours));
}

TEST_CASE("client sessions: time in which the leader stood still is no silence") {
    SessionScene at(with_short_timeouts());
    const SessionId session = at.connect();
    at.freeze(seconds(1));
    at.run(milliseconds(200));
    CHECK(at.is_open(session));
    at.run(milliseconds(300));
    CHECK_FALSE(at.is_open(session));
}

TEST_CASE("client sessions: a reply that is too long fails its request and keeps the session") {
    SessionScene at;
    const SessionId session = at.connect();
    CHECK(at.last<SessionEvent>(session).data<"detail">().starts_with("command-max="));
    const Bytes too_long(Egress::kHeldMax / 2 + 1);
    at.sessions().post<Reply>(
        session, [](auto& reply) { reply.template set<"sequence">(7); }, too_long);
    at.run(milliseconds(20));
    const auto reply = at.last<Reply>(session);
    CHECK(reply.get<"sequence">() == 7);
    CHECK((reply.get<"code">() == ReplyCode::kFailed));
    CHECK(at.rest_of_last<Reply>().starts_with("an answer of 8388609 bytes does not fit"));
    at.sessions().post<ReadReply>(
        session, [](auto&) {}, too_long);
    at.run(milliseconds(20));
    CHECK((at.last<ReadReply>(session).get<"code">() == ReplyCode::kFailed));
    CHECK(at.is_open(session));
    // A service's own message belongs to no request.
    at.sessions().post<SessionMessageHeader>(
        session, [](auto&) {}, too_long);
    at.run(milliseconds(20));
    CHECK(at.end_of(session).starts_with("TOO_LONG: an answer of 8388609 bytes"));
}

TEST_CASE("client sessions: the answers of a closed session wait for one more session timeout") {
    SessionScene at(with_short_timeouts());
    const std::string channel = "aeron:ipc?term-length=64k";
    const auto unread = at.client().add_subscription(channel, 1).value();
    at.sessions().open(
        {.opening = {.id = 1, .response_stream_id = 1, .response_channel = channel}}, nullptr, at.now());
    at.run(milliseconds(20));
    for (int i = 0; i < 100; ++i) {
        at.sessions().post<SessionMessageHeader>(
            1, [](auto&) {}, Bytes(1000));
    }
    at.disconnect(1);
    const auto answers_after = [&](Duration pause, Duration interval = milliseconds(2)) {
        at.run(pause);
        int answers = 0;
        bool is_told = false;
        const auto hear = [&](std::span<const std::byte> message, const Header&) {
            answers += sbe::Decoder<SessionMessageHeader>::decode(message) ? 1 : 0;
            is_told = sbe::Decoder<SessionEvent>::decode(message).has_value();
        };
        for (int i = 0; i < 100; ++i) {
            unread->poll(hear, 100);
            at.run(is_told ? Duration{} : interval);
        }
        CHECK(is_told);
        return answers;
    };
    SUBCASE("the client reads in time") {
        CHECK(answers_after(milliseconds(200)) == 100);
    }
    SUBCASE("it reads slowly, for longer than the timeout") {
        CHECK(answers_after(milliseconds(300), milliseconds(150)) == 100);
    }
    SUBCASE("it reads too late") {
        CHECK(answers_after(milliseconds(500)) < 100);
    }
}

TEST_CASE("client sessions: only a backlog of the last second is a burst") {
    SessionScene at;
    Egress unread(at.client(), "aeron:ipc", 1);
    unread.post(Bytes(Egress::kHeldMax / 2), {});
    CHECK_FALSE(unread.is_in_burst(0, at.now()));
    at.freeze(milliseconds(900));
    unread.post(Bytes(1), {});
    CHECK(unread.is_in_burst(0, at.now()));
    at.freeze(milliseconds(100));
    CHECK_FALSE(unread.is_in_burst(0, at.now()));
}

TEST_CASE("client sessions: a stock client's message may be as long as the log's") {
    SessionScene at;
    const SessionId session = at.connect();
    const auto like_log = at.client().add_exclusive_publication("aeron:ipc", 1).value();
    Bytes longest = encode<SessionMessageHeader>([session](sbe::Encoder<SessionMessageHeader>& header) {
        header.set<"leadershipTermId">(1).set<"clusterSessionId">(session);
    });
    longest.resize(static_cast<std::size_t>(like_log->max_message_length()));
    at.offer(session, longest);
    at.run(milliseconds(100));
    CHECK(at.is_open(session));
    CHECK(std::ranges::count(at.log, longest.size(), &Bytes::size) == 1);
}

TEST_CASE("client sessions: a leader has lost its clients when the last ones time out") {
    SessionScene at(with_short_timeouts());
    CHECK_FALSE(at.sessions().has_lost_clients());
    const SessionId first = at.connect();
    const SessionId second = at.connect();
    at.run(milliseconds(100));
    SUBCASE("until another one connects, or the leadership ends") {
        at.disconnect(first);
        CHECK_FALSE(at.sessions().has_lost_clients());
        at.disconnect(second);
        CHECK(at.sessions().has_lost_clients());
        const SessionId third = at.connect();
        CHECK_FALSE(at.sessions().has_lost_clients());
        at.disconnect(third);
        CHECK(at.sessions().has_lost_clients());
        at.sessions().clear();
    }
    SUBCASE("but not when the last one closes its session") {
        at.disconnect(first);
        at.sessions().close(second, CloseReason::kClientAction);
    }
    SUBCASE("and not when one has closed its session since the last one fell silent") {
        at.sessions().close(first, CloseReason::kClientAction);
        at.disconnect(second);
    }
    CHECK_FALSE(at.sessions().has_lost_clients());
}

}  // namespace fulmar::cluster::test
