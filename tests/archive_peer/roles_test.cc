// What each role may do at an archive with sealed links. ARCHIVE_DRIVERS names a folder with a driver for
// each name below. The archives' own drivers are readers.
#include <map>
#include <set>

#include "archive_client/connector.h"
#include "archive_server/rights.h"
#include "bench.h"
#include "fulmar/archive/persistent_subscription.h"
#include "fulmar/archive/replay_merge.h"

using namespace fulmar;
using namespace fulmar::archive_peer;

namespace {

const std::string reader_name = "ann.reader.test";
const std::string gateway_name = "teller.gateway.test";
const std::string other_gateway_name = "till.gateway.test";
const std::string operator_name = "night.operator.test";
const std::string member_name = "m0.member.test";
// NOLINTNEXTLINE(bugprone-throwing-static-initialization): a test may end without memory
const std::string archive_name = "archive.gateway.test";
const std::string any_port = "aeron:udp?endpoint=localhost:0";

/// A client on the driver of that name. The archive's driver admits only members to a channel without
/// `peer=`.
struct On : Bench {
    explicit On(const std::string& name, const std::string& channel = control_channel())
        : Bench(channel + (name == archive_name ? "|peer=reader" : ""), true,
              variable("ARCHIVE_DRIVERS") + "/" + name) {}
};

/// A session that sends any request.
struct RawSession {
    explicit RawSession(Bench& bench) {
        const auto connector = value_of(archive_client::Connector::create(
            *bench.client, bench.options_for(bench.archive->options().control_request_channel)));
        bench.await("a session", [&] { return (session = value_of(connector->poll())) != nullptr; });
    }
    template <class M, class Fill>
    ArchiveResult<std::int64_t> ask(Fill&& fill) {
        const std::int64_t id = value_of(session->ask<M>("request", fill));
        for (;; session->wait_step()) {
            FULMAR_TRY(answer, session->find(id));
            if (answer) {
                return *answer;
            }
        }
    }

    std::unique_ptr<archive_client::Session> session;
};

template <class T>
void check_refused(const ArchiveResult<T>& result, const std::string& name, const std::string& rule) {
    REQUIRE(code_of(result) == ArchiveErrorCode::kUnauthorisedAction);
    INFO(result.error().message);
    CHECK(result.error().message.find(name + " has the role ") != std::string::npos);
    CHECK(result.error().message.find(rule) != std::string::npos);
}

template <class M>
void try_request(
    RawSession& raw, const std::string& name, std::map<std::string, std::set<std::string>>& allowed) {
    using namespace fulmar::archive;
    constexpr bool kHasNoAnswer =
        std::is_same_v<M, CloseSessionRequest> || std::is_same_v<M, KeepAliveRequest>;
    constexpr bool kOpens = std::is_same_v<M, AuthConnectRequest> || std::is_same_v<M, ChallengeResponse>;
    if constexpr (!kHasNoAnswer && !kOpens) {
        const auto answer = raw.ask<M>([](auto& request) {
            if constexpr (std::is_same_v<M, ListRecordingsRequest> ||
                          std::is_same_v<M, ListRecordingsForUriRequest>) {
                request.template set<"recordCount">(1);
            }
        });
        auto& names = allowed[std::string(M::kName)];
        if (answer || answer.error().archive_code != ArchiveErrorCode::kUnauthorisedAction) {
            CHECK((answer || answer.error().archive_code != ArchiveErrorCode::kTimeout));
            names.insert(name);
        } else {
            check_refused(answer, name, ", and only ");
        }
    }
}

template <class... M>
auto who_may(sbe::Messages<M...> /*requests*/) {
    std::map<std::string, std::set<std::string>> allowed;
    for (const std::string& name : {reader_name, gateway_name, operator_name, member_name, archive_name}) {
        On bench(name);
        RawSession raw(bench);
        (try_request<M>(raw, name, allowed), ...);
    }
    return allowed;
}

/// Has a stream of the bench recorded. The archive dials it, and so may others.
Recorded record_own(Bench& bench, std::int64_t count) {
    const std::string control = free_endpoint();
    Recorded recorded;
    recorded.stream_id = next_stream_id();
    recorded.publication = value_of(bench.client->add_exclusive_publication(
        "aeron:udp?control-mode=dynamic|term-length=64k|fc=min|control=" + control, recorded.stream_id));
    recorded.channel = any_port + "|control=" + control;
    (void)value_of(
        bench.archive->start_recording(recorded.channel, recorded.stream_id, SourceLocation::kRemote));
    bench.recorded.emplace_back(recorded.stream_id, recorded.channel);
    recorded.recording_id = bench.await_signal(RecordingSignal::kStart).recording_id;
    recorded.publish(bench, count);
    return recorded;
}

template <class Stream>
void read_numbers(Bench& bench, Stream& stream, std::int64_t count) {
    Numbers numbers;
    bench.await("the messages", [&] {
        stream.poll(numbers, 1);
        return numbers.read == count;
    });
}

std::string await_error(Bench& bench) {
    bench.await("an error", [&] { return !bench.errors.empty(); });
    return std::exchange(bench.errors, {}).front().message;
}

}  // namespace

// The archive has no recording yet, so what is allowed changes nothing.
TEST_CASE("archive roles: every role tries every request") {
    const std::set all{reader_name, gateway_name, operator_name, member_name, archive_name};
    const std::set gateways{gateway_name, member_name, archive_name};
    const std::set operators{operator_name, member_name, archive_name};
    const std::set both{gateway_name, operator_name, member_name, archive_name};
    const std::map<std::string, std::set<std::string>> expected{{"ArchiveIdRequest", all},
        {"ListRecordingsRequest", all}, {"ListRecordingsForUriRequest", all}, {"ListRecordingRequest", all},
        {"ListRecordingSubscriptionsRequest", all}, {"FindLastMatchingRecordingRequest", all},
        {"StartPositionRequest", all}, {"RecordingPositionRequest", all}, {"StopPositionRequest", all},
        {"MaxRecordedPositionRequest", all}, {"ReplayRequest", all}, {"BoundedReplayRequest", all},
        {"ReplayTokenRequest", all}, {"StopReplayRequest", all}, {"StopAllReplaysRequest", all},
        {"StartRecordingRequest", gateways}, {"StartRecordingRequest2", gateways},
        {"ExtendRecordingRequest", gateways}, {"ExtendRecordingRequest2", gateways},
        {"StopRecordingRequest", both}, {"StopRecordingSubscriptionRequest", both},
        {"StopRecordingByIdentityRequest", both}, {"TruncateRecordingRequest", operators},
        {"PurgeRecordingRequest", operators}, {"DetachSegmentsRequest", operators},
        {"DeleteDetachedSegmentsRequest", operators}, {"PurgeSegmentsRequest", operators},
        {"AttachSegmentsRequest", operators}, {"MigrateSegmentsRequest", operators},
        {"UpdateChannelRequest", operators}, {"ReplicateRequest", operators},
        {"TaggedReplicateRequest", operators}, {"ReplicateRequest2", operators},
        {"StopReplicationRequest", operators}};
    const auto allowed = who_may(archive::ControlRequests{});
    CHECK(allowed.size() == expected.size());
    for (const auto& each : allowed) {
        INFO(each.first);
        CHECK((expected.contains(each.first) && expected.at(each.first) == each.second));
    }
}

TEST_CASE("archive roles: a gateway records, stops and extends only its own streams") {
    On gateway(gateway_name);
    On other(other_gateway_name);
    On admin(operator_name);
    const std::int32_t stream = next_stream_id();
    const std::string port = "aeron:udp?term-length=64k|endpoint=" + free_endpoint();
    check_refused(
        gateway.archive->start_recording("aeron:ipc", 10, SourceLocation::kRemote), gateway_name, "IPC");
    check_refused(
        gateway.archive->start_recording(port, stream, SourceLocation::kLocal), gateway_name, "LOCAL");
    check_refused(gateway.archive->start_recording("aeron-spy:" + port, stream, SourceLocation::kRemote),
        gateway_name, "spy");
    check_refused(gateway.archive->start_recording(
                      port + "|peer=" + other_gateway_name, stream, SourceLocation::kRemote),
        gateway_name, "streams of others");

    const std::int64_t subscription =
        value_of(gateway.archive->start_recording(port, stream, SourceLocation::kRemote));
    auto foreign = value_of(other.client->add_exclusive_publication(port, stream));
    CHECK(await_error(gateway).find("peer=" + other_gateway_name + " is not recorded") != std::string::npos);
    CHECK(gateway.signals.empty());

    // Both may use one port.
    (void)value_of(other.archive->start_recording(port, stream, SourceLocation::kRemote));
    const std::int64_t others = other.await_signal(RecordingSignal::kStart).recording_id;
    const auto own = value_of(gateway.client->add_exclusive_publication(port, stream));
    const std::int64_t id = gateway.await_signal(RecordingSignal::kStart).recording_id;
    CHECK(value_of(admin.archive->list_recording(id)).source_identity.ends_with(" peer=" + gateway_name));
    CHECK(value_of(admin.archive->list_recordings_for_uri(0, 9, "", stream, [](const auto&) {})) == 2);

    check_refused(other.archive->stop_recording(subscription), other_gateway_name, "only an operator");
    check_refused(other.archive->stop_recording_by_identity(id), other_gateway_name, "only an operator");
    require_ok(other.archive->stop_recording(port, stream));
    CHECK(value_of(other.archive->stop_position(others)) == 0);
    check_refused(other.archive->stop_recording(port, stream), other_gateway_name, "only an operator");
    CHECK(value_of(admin.archive->stop_recording_by_identity(id)));

    check_refused(other.archive->extend_recording(id, port, stream, SourceLocation::kRemote),
        other_gateway_name, "its sender");
    require_ok(gateway.archive->stop_recording(value_of(
        gateway.archive->extend_recording(id, port + "|session-id=1", stream, SourceLocation::kRemote))));
    (void)value_of(admin.archive->purge_recording(id));
    CHECK(code_of(gateway.archive->list_recording(id)) == ArchiveErrorCode::kUnknownRecording);
}

TEST_CASE("archive roles: a replay goes only to who has asked, unless that is an operator") {
    On gateway(gateway_name);
    On reader(reader_name);
    On admin(operator_name);
    const Recorded recorded = record_own(gateway, 10);
    const std::int64_t id = recorded.recording_id;
    const std::int32_t stream = next_stream_id();
    const std::string elsewhere = "aeron:udp?endpoint=" + free_endpoint();
    const auto bystander = value_of(gateway.client->add_subscription(elsewhere, stream));

    check_refused(reader.archive->start_replay(id, "aeron:ipc", 10, {}), reader_name, "shared memory");
    check_refused(admin.archive->start_replay(id, "aeron:ipc", 10, {}), operator_name, "shared memory");
    check_refused(
        reader.archive->start_replay(id, elsewhere + "|ats=false", stream, {}), reader_name, "in the clear");
    const std::int64_t wanted =
        value_of(admin.archive->start_replay(id, elsewhere + "|tags=71", stream + 1, {}));
    const auto addressee = value_of(gateway.client->add_subscription(elsewhere, stream + 1));
    read_numbers(gateway, *addressee, 10);
    const std::vector<std::string> tricks{"", "|peer=reader", "|peer=" + gateway_name, "|tags=71"};
    for (const std::string& trick : tricks) {
        (void)value_of(reader.archive->start_replay(id, elsewhere + trick, stream, {}));
    }
    reader.await("the replays fail", [&] { return reader.errors.size() == tricks.size(); });
    for (const ArchiveError& error : reader.errors) {
        CHECK(error.message.find("it goes only to " + reader_name) != std::string::npos);
    }
    CHECK(bystander->image_count() == 0);

    // It stops only its own replays.
    const auto own = value_of(reader.archive->replay(id, any_port, stream, {}));
    CHECK(own->channel().find("peer=" + archive_name) != std::string::npos);
    read_numbers(reader, *own, 10);
    check_refused(reader.archive->stop_replay(wanted), reader_name, "only an operator");
    require_ok(reader.archive->stop_all_replays(kNullRecordingId));
    reader.await("its own replay ends", [&] { return own->image_count() == 0; });
    check_refused(reader.archive->stop_replay(wanted), reader_name, "only an operator");
    require_ok(admin.archive->stop_replay(wanted));
}

TEST_CASE("archive roles: responses go only to who has asked") {
    On gateway(gateway_name);
    On admin(operator_name);
    const std::string elsewhere = "aeron:udp?endpoint=" + free_endpoint();
    const auto bystander = value_of(gateway.client->add_subscription(elsewhere, 20));
    const auto requests = value_of(admin.client->add_exclusive_publication(control_channel(), 10));
    const auto ask = [&](const std::string& channel) {
        std::vector<std::byte> buffer(1024);
        sbe::Encoder<archive::AuthConnectRequest> request(buffer);
        request.set<"responseStreamId">(20).set<"version">(archive::kControlProtocolVersion);
        request.data<"responseChannel">(channel);
        const auto message = *request.finish();
        admin.await("the request", [&] { return requests->offer(message).is_ok(); });
    };
    On local(archive_name);
    const auto shared = value_of(local.client->add_subscription("aeron:ipc", 20));
    const std::string own = "aeron:udp?endpoint=" + free_endpoint();
    const auto asker = value_of(admin.client->add_subscription(own, 20));
    for (const std::string& channel : {elsewhere, elsewhere + "|peer=" + gateway_name,
             elsewhere + "|ats=false", std::string("aeron:ipc"), own + "|ats=false"}) {
        ask(channel);
    }
    // The archive repeats its answer, and so the others have had their time.
    int answers = 0;
    admin.await("answers", [&] { return (answers += asker->poll([](auto, const auto&) {}, 1)) == 3; });
    CHECK(bystander->image_count() == 0);
    CHECK(shared->image_count() == 0);
}

TEST_CASE("archive roles: a session and its tokens are of no use to another peer") {
    On gateway(gateway_name);
    On reader(reader_name);
    On admin(operator_name);
    Recorded recorded = record_own(gateway, 10);
    CHECK(value_of(gateway.archive->stop_recording_by_identity(recorded.recording_id)));
    RawSession thief(reader);
    RawSession victim(admin);
    const auto about_it = [&](auto& request) { request.template set<"recordingId">(recorded.recording_id); };
    const auto as_victim = [&](auto& request) {
        request.template set<"controlSessionId">(victim.session->init().control_session_id);
        about_it(request);
    };
    const std::int64_t token = value_of(victim.ask<archive::ReplayTokenRequest>(about_it));
    const std::string channel = "aeron:udp?endpoint=" + free_endpoint();
    const auto replay = [&](auto& request) {
        as_victim(request);
        request.template set<"replayToken">(token).template set<"length">(kReplayAllAndFollow);
        request.template set<"replayStreamId">(recorded.stream_id);
        request.template data<"replayChannel">(channel);
    };
    On local(archive_name);
    const auto replayed =
        value_of(local.client->add_subscription(channel + "|peer=reader", recorded.stream_id));
    require_ok(thief.session->tell<archive::ReplayRequest>(replay));
    require_ok(thief.session->tell<archive::PurgeRecordingRequest>(as_victim));
    CHECK(value_of(thief.ask<archive::StopPositionRequest>(about_it)) > 0);

    // The token is unused, and works on another stream of its own driver.
    RawSession second(admin);
    require_ok(second.session->tell<archive::ReplayRequest>([&](auto& request) {
        request.template set<"position">(std::int64_t{1056});
        replay(request);
    }));
    Numbers numbers{.read = 1};
    local.await("the replay", [&] {
        replayed->poll(numbers, 1);
        return numbers.read == 10;
    });
}

TEST_CASE("archive roles: a reader merges, follows, and gets responses the way that its requests go") {
    On gateway(gateway_name);
    On reader(reader_name);
    Recorded recorded = record_own(gateway, 200);
    const auto go_on = [&] {
        if (recorded.publication->offer(Numbers::message(recorded.numbers.published)).is_ok()) {
            ++recorded.numbers.published;
        }
    };
    Numbers numbers;
    SUBCASE("a replay merge") {
        const std::string session = "session-id=" + std::to_string(recorded.publication->session_id());
        const auto subscription = value_of(
            reader.client->add_subscription("aeron:udp?control-mode=manual|" + session, recorded.stream_id));
        ReplayMergeOptions options;
        options.recording_id = recorded.recording_id;
        options.replay_channel = "aeron:udp?" + session;
        options.live_destination = recorded.channel;
        const auto merge = value_of(ReplayMerge::create(*reader.archive, *subscription, options));
        reader.await("the merge", [&] {
            go_on();
            merge->poll(numbers, 100);
            REQUIRE_MESSAGE(!merge->has_failed(), (merge->has_failed() ? merge->error()->message : ""));
            return merge->is_merged();
        });
        reader.await("the live stream", [&, end = recorded.numbers.published + 200] {
            go_on();
            subscription->poll(numbers, 100);
            return numbers.read >= end;
        });
    }
    SUBCASE("a persistent subscription") {
        PersistentSubscriptionOptions options;
        options.recording_id = recorded.recording_id;
        options.start_position = kFromStart;
        options.live_channel = recorded.channel;
        options.live_stream_id = recorded.stream_id;
        options.replay_stream_id = next_stream_id();
        const auto stream = value_of(PersistentSubscription::create(*reader.archive, options));
        reader.await("the live stream", [&] {
            go_on();
            stream->poll(numbers, 100);
            REQUIRE_MESSAGE(!stream->has_failed(), (stream->has_failed() ? stream->error()->message : ""));
            return stream->is_live() && numbers.read > 200;
        });
    }
    SUBCASE("response channels") {
        ArchiveClientOptions options = reader.options_for(control_channel());
        options.control_response_channel = "aeron:udp?control-mode=response|control=" + free_endpoint();
        reader.archive = value_of(ArchiveClient::connect(*reader.client, options));
        const auto replay = value_of(reader.archive->replay(
            recorded.recording_id, options.control_response_channel, next_stream_id(), {}));
        read_numbers(reader, *replay, 200);
    }
}

TEST_CASE("archive roles: an operator has another archive copy a recording, and join its live stream") {
    On gateway(gateway_name);
    On admin(operator_name, variable("ARCHIVE_SECOND_CHANNEL"));
    Recorded recorded = record_own(gateway, 100);
    ReplicationParams params;
    RecordingSignal last = RecordingSignal::kExtend;
    SUBCASE("by a replay") {}
    SUBCASE("over a response channel") {
        params.replication_channel = "aeron:udp?control-mode=response|control=" + free_endpoint();
    }
    SUBCASE("with a merge") {
        params.live_destination = recorded.channel;
        last = RecordingSignal::kMerge;
    }
    const std::int64_t id =
        value_of(admin.archive->replicate(recorded.recording_id, control_channel(), 10, params));
    const std::int64_t copy = admin.await_signal(last, id).recording_id;
    recorded.publish(gateway, 100);
    admin.await("the copy follows", [&] {
        return value_of(admin.archive->recording_position(copy)) == recorded.publication->position();
    });
    CHECK(value_of(admin.archive->stop_recording_by_identity(copy)));
    read_numbers(admin, *value_of(admin.archive->replay(copy, any_port, next_stream_id(), {})), 200);
}
