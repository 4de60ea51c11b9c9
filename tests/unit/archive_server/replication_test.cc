// Copies of recordings; the source is the same archive.
#include "recorded_rig.h"

using namespace fulmar;
using namespace fulmar::archive_server::test;

namespace {

constexpr std::int64_t kMessages = 40;

/// A stopped recording of id 0; answers its stop position.
std::int64_t record(Rig& at) {
    ArchiveClient& session = *at.session;
    auto publication = session.add_recorded_exclusive_publication("aeron:ipc?term-length=64k", kStream);
    REQUIRE(publication);
    std::int64_t sent = 0;
    REQUIRE(at.run_until([&] {
        const std::vector<std::byte> message(1000, static_cast<std::byte>(sent));
        sent += sent < kMessages && (*publication)->offer(message).is_ok() ? 1 : 0;
        return sent == kMessages && session.recording_position(0).value() == (*publication)->position();
    }));
    REQUIRE(session.stop_recording(**publication));
    const std::int64_t stopped = session.stop_position(0).value();
    REQUIRE(stopped == (*publication)->position());
    return stopped;
}

}  // namespace

TEST_CASE("archive replication: the replay comes by an endpoint or over a response channel") {
    for (const std::string channel :
        {"aeron:udp?endpoint=10.77.0.1:0", "aeron:udp?control-mode=response|control=10.77.0.1:10001"}) {
        CAPTURE(channel);
        Rig at;
        at.start();
        ArchiveClient& session = at.connected();
        const std::int64_t stopped = record(at);
        ReplicationParams params;
        params.replication_channel = channel;
        const auto id = session.replicate(0, kControlChannel, 10, params);
        REQUIRE_MESSAGE(id, (id ? "" : id.error().message));
        CHECK(at.run_until([&] { return at.has_signal(RecordingSignal::kReplicateEnd); }));
        CHECK(at.has_signal(RecordingSignal::kSync));
        REQUIRE(at.run_until([&] { return session.stop_position(1).value() == stopped; }));
        CHECK(at.errors.empty());

        auto replay = session.replay(1, "aeron:ipc", kStream + 1, {});
        REQUIRE(replay);
        std::int64_t read = 0;
        CHECK(at.run_until([&] {
            (*replay)->poll(
                [&](std::span<const std::byte> message, const Header&) {
                    CHECK(message[0] == static_cast<std::byte>(read));
                    ++read;
                },
                10);
            return read == kMessages;
        }));
    }
}

TEST_CASE("archive replication: a response channel takes neither tags nor a live destination") {
    Rig at;
    at.start();
    ArchiveClient& session = at.connected();
    (void)record(at);
    ReplicationParams params;
    params.replication_channel = "aeron:udp?control-mode=response|control=10.77.0.1:10001";
    SUBCASE("live") {
        params.live_destination = "aeron:udp?endpoint=10.77.0.1:5000";
    }
    SUBCASE("channel tag") {
        params.channel_tag_id = 1;
    }
    SUBCASE("subscription tag") {
        params.subscription_tag_id = 1;
    }
    const auto refused = session.replicate(0, kControlChannel, 10, params);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message.find("control-mode=response") != std::string::npos);
    CHECK(session.find_last_matching_recording(1, "", kStream, 0).value() == kNullRecordingId);
}

TEST_CASE("archive replication: signals come in Aeron's order") {
    using enum RecordingSignal;
    RecordedRig at;
    ReplicationParams params;
    std::int64_t length = 10 * RecordedRig::kFrame;
    std::vector<RecordingSignal> expected{kReplicate, kExtend, kSync, kReplicateEnd, kStop};
    SUBCASE("of a whole recording") {}
    SUBCASE("up to a position") {
        params.stop_position = RecordedRig::kFrame;
        expected = {kReplicate, kExtend, kReplicateEnd, kStop};
    }
    SUBCASE("of an empty recording") {
        length = 0;
        expected = {kReplicate, kSync, kReplicateEnd};
    }
    REQUIRE(at.session->replicate(at.record(0, length), kControlChannel, 10, params));
    REQUIRE(at.run_until([&] { return at.has_signal(kReplicateEnd); }));
    CHECK(at.session->stop_position(1).value() == (params.stop_position > 0 ? params.stop_position : length));
    CHECK(std::ranges::equal(at.signals, expected, {}, &fulmar::RecordingSignalEvent::signal));
}

TEST_CASE("archive replication: a copy that is complete before the source has answered signals SYNC") {
    using enum RecordingSignal;
    RecordedRig at;
    REQUIRE(at.session->replicate(at.record(0, RecordedRig::kFrame), kControlChannel, 10, {}));
    const std::int64_t copy = at.await(kReplicate).recording_id;
    at.network().lost_stream = ArchiveClientOptions().control_response_stream_id;
    REQUIRE(at.run_until([&] { return at.session->stop_position(copy).value() == RecordedRig::kFrame; }));
    at.run(milliseconds(100));
    CHECK_FALSE(at.has_signal(kSync));  // The answer is really missing.
    at.network().lost_stream.reset();
    REQUIRE(at.run_until([&] { return at.has_signal(kStop); }));
    const std::vector expected{kExtend, kSync, kReplicateEnd, kStop};
    CHECK(std::ranges::equal(at.signals, expected, {}, &fulmar::RecordingSignalEvent::signal));
    CHECK(at.errors.empty());
}

TEST_CASE("archive replication: a copy has stopped when the request to stop it is answered") {
    RecordedRig at;
    const auto publication = at.publish(0);
    const std::int64_t source = at.begin(*publication);
    at.send(*publication, source, 10);
    const std::int64_t id = at.session->replicate(source, kControlChannel, 10, {}).value();
    const std::int64_t copy = at.await(RecordingSignal::kExtend).recording_id;
    REQUIRE(at.run_until(
        [&] { return at.session->recording_position(copy).value() == publication->position(); }));
    const std::int64_t first = at.session->async_stop_replication(id).value();
    const std::int64_t second = at.session->async_stop_replication(id).value();
    REQUIRE(at.session->await_response(first));
    CHECK(at.session->stop_position(copy).value() == publication->position());
    const auto refused = at.session->await_response(second);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().archive_code == ArchiveErrorCode::kUnknownReplication);
    (void)at.await(RecordingSignal::kReplicateEnd);
    CHECK(at.await(RecordingSignal::kStop).recording_id == copy);
}

TEST_CASE("archive replication: it waits until its destination's old segments are deleted") {
    RecordedRig at;
    const std::int64_t copy = at.record(0, 2 * RecordedRig::kSegment);
    const std::int64_t source = at.record(0, 2 * RecordedRig::kSegment);
    at.storage().held_back = port::StorageRequest::Op::kRemove;
    REQUIRE(at.session->truncate_recording(copy, RecordedRig::kFrame));
    REQUIRE(at.session->replicate(source, kControlChannel, 10, {.dst_recording_id = copy}));
    at.run(seconds(1));
    at.storage().held_back.reset();
    CHECK(at.await(RecordingSignal::kSync).position == 2 * RecordedRig::kSegment);
    at.check_replay(copy, 2 * RecordedRig::kSegment);
}
