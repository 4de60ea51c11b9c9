// A leader times out the sessions that are silent, and no others.
#include <deque>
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

/// A client that is sent numbered answers, and reads none of them before read_to_end().
class IdleReader {
  public:
    static constexpr std::size_t kAnswerLength = 100'000;

    IdleReader(SessionScene& at, int id, int answers)
        : at_(at), stream_(at.client().add_subscription(kChannel, id).value()) {
        at.sessions().open({.opening = {.id = id, .response_stream_id = id, .response_channel = kChannel}},
            nullptr, at.now());
        at.run(milliseconds(20));
        const Bytes payload(kAnswerLength);
        for (int i = 0; i < answers; ++i) {
            at.sessions().post<SessionMessageHeader>(
                id, [i](auto& header) { header.template set<"timestamp">(i); }, payload);
        }
    }

    /// Returns how many answers precede the closing event.
    int read_to_end() {
        int answers = 0;
        const auto hear = [&](std::span<const std::byte> message, const Header&) {
            if (const auto answer = sbe::Decoder<SessionMessageHeader>::decode(message)) {
                CHECK(answer->get<"timestamp">() == answers++);
            } else if (const auto event = sbe::Decoder<SessionEvent>::decode(message);
                       event && event->get<"code">() == EventCode::kClosed) {
                reason = event->data<"detail">();
            }
        };
        for (int polls = 0; reason.empty(); ++polls) {
            REQUIRE(polls < 1000);
            stream_->poll(hear, 1000);
            at_.run(milliseconds(2));
        }
        return answers;
    }

    std::string reason;

  private:
    static constexpr const char* kChannel = "aeron:ipc?term-length=1m";

    SessionScene& at_;
    std::unique_ptr<Subscription> stream_;
};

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

TEST_CASE("client sessions: closed sessions keep their answers until too many have stalled") {
    SessionScene at(with_short_timeouts());
    std::deque<IdleReader> readers;
    for (int id = 1; id <= 5; ++id) {
        readers.emplace_back(at, id, 150);
        at.disconnect(id);
    }
    SUBCASE("the oldest one reads in time") {
        CHECK(readers.front().read_to_end() == 150);
    }
    SUBCASE("all read late") {
        at.run(milliseconds(500));
        CHECK(readers.front().read_to_end() < 150);
        CHECK(readers.back().read_to_end() == 150);
    }
}

TEST_CASE("client sessions: a client with too many answers gets those that fit, and the reason") {
    SessionScene at;
    IdleReader reader(at, 1, 200);
    at.run(milliseconds(20));
    REQUIRE_FALSE(at.is_open(1));
    at.sessions().close(1, CloseReason::kServiceAction);
    const int answers = reader.read_to_end();
    CHECK(answers >= Egress::kHeldMax / IdleReader::kAnswerLength);
    CHECK(answers < 200);
    CHECK(reader.reason.starts_with("16 MiB of answers waited"));
}

TEST_CASE("client sessions: no message follows one that is too long for its client") {
    SessionScene at;
    const SessionId id = at.connect();
    for (const std::size_t length : {std::size_t{8}, std::size_t{12} << 20, std::size_t{8}}) {
        at.sessions().post<SessionMessageHeader>(
            id, [](auto& /*header*/) {}, Bytes(length));
    }
    at.run(milliseconds(50));
    CHECK(at.heard<SessionMessageHeader>(id) == 1);
    CHECK(at.end_of(id).starts_with("TOO_LONG: "));
}

TEST_CASE("client sessions: a new leader tells a client of a close that it may have missed") {
    SessionScene at;
    ClientSessions& sessions = at.sessions();
    const SessionTable::Opening opening{.id = 7, .response_stream_id = 7, .response_channel = "aeron:ipc"};
    int expected = 1;
    SUBCASE("its stream has not connected yet") {
        sessions.open({.opening = opening}, nullptr, at.now());
        sessions.close(opening.id, CloseReason::kServiceAction);
    }
    SUBCASE("the last leader has closed it") {
        sessions.note_closed(opening, CloseReason::kServiceAction, 0);
        sessions.tell_closed(seconds(5).ns);
        sessions.tell_closed(seconds(5).ns);
    }
    SUBCASE("it has timed out, and its client goes on") {
        sessions.note_closed(opening, CloseReason::kTimeout, 0);
        sessions.tell_closed(0);
        for (const SessionId id : {opening.id, opening.id, opening.id + 1}) {
            at.offer(
                id, encode<SessionKeepAlive>([id](auto& to) { to.template set<"clusterSessionId">(id); }));
        }
    }
    SUBCASE("its client sends a command after a long time") {
        sessions.note_closed(opening, CloseReason::kServiceAction, 0);
        sessions.tell_closed(seconds(31).ns);
        at.offer(
            opening.id, encode<Command>([&](auto& to) { to.template set<"clusterSessionId">(opening.id); }));
    }
    SUBCASE("it has timed out, and its client is gone") {
        sessions.note_closed(opening, CloseReason::kTimeout, 0);
        sessions.tell_closed(0);
        expected = 0;
    }
    SUBCASE("that was long ago") {
        sessions.note_closed(opening, CloseReason::kServiceAction, 0);
        sessions.tell_closed(seconds(31).ns);
        expected = 0;
    }
    at.run(milliseconds(100));
    const auto stream = at.client().add_subscription("aeron:ipc", 7).value();
    int closes = 0;
    for (int polls = 0; polls < 10; ++polls) {
        at.run(milliseconds(5));
        stream->poll(
            [&](std::span<const std::byte> message, const Header& /*header*/) {
                const auto event = sbe::Decoder<SessionEvent>::decode(message);
                closes += event && event->get<"code">() == EventCode::kClosed ? 1 : 0;
            },
            10);
    }
    CHECK(closes == expected);
}

TEST_CASE("client sessions: the leader may sleep while a client does not read") {
    SessionScene at;
    const IdleReader reader(at, 1, 20);
    CHECK(at.sessions().poll(at.now()) > 0);
    at.run(milliseconds(200));
    CHECK(at.sessions().poll(at.now()) == 0);
    CHECK(at.sessions().next_due(at.now()) <= at.now() + milliseconds(1));
}

TEST_CASE("client sessions: a writer waits a second for a client that takes nothing") {
    SessionScene at;
    constexpr std::int64_t kRate = 1'000'000;
    Egress unread(at.client(), "aeron:ipc", 1);
    unread.post(Bytes(Egress::kHeldMax / 2), {});
    CHECK_FALSE(unread.deserves_wait(0, kRate, at.now()));
    at.freeze(milliseconds(900));
    unread.post(Bytes(1), {});
    CHECK(unread.deserves_wait(0, kRate, at.now()));
    at.freeze(milliseconds(100));
    CHECK_FALSE(unread.deserves_wait(0, kRate, at.now()));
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
