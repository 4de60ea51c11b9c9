// A slow disk, a client that does not poll and a handler that blocks end nothing.
#include "fulmar/archive/persistent_subscription.h"
#include "fulmar/archive/replay_merge.h"
#include "recorded_rig.h"

using namespace fulmar;
using namespace fulmar::archive_server::test;

TEST_CASE("archive timeouts: a replay waits for a slow disk, and then for its subscriber") {
    RecordedRig at;
    const std::int64_t id = at.record(0, RecordedRig::kFrame);
    ArchiveClientOptions options = at.session_options();
    options.message_timeout = seconds(30);
    at.session = at.try_connect(options).value();
    at.storage().is_stalled = true;
    const std::int64_t request = at.session->async_start_replay(id, "aeron:ipc", kStream + 1, {}).value();
    at.run(at.options.connect_timeout + seconds(1));
    at.storage().is_stalled = false;
    REQUIRE(at.session->await_response(request));
    at.run(seconds(1));
    const auto subscription = at.client->add_subscription("aeron:ipc", kStream + 1).value();
    CHECK(at.run_until([&] { return subscription->poll([](auto, const Header&) {}, 1) == 1; }));
    CHECK(at.errors.empty());
}

TEST_CASE("archive timeouts: a replication waits for a slow disk") {
    RecordedRig at;
    const std::int64_t id = at.record(0, RecordedRig::kFrame);
    at.storage().is_stalled = true;
    REQUIRE(at.session->replicate(id, kControlChannel, 10, {}));
    at.run(at.options.message_timeout + seconds(1));
    at.storage().is_stalled = false;
    CHECK(at.await(RecordingSignal::kSync).position == RecordedRig::kFrame);
    CHECK(at.errors.empty());
}

TEST_CASE("archive timeouts: a client that does not poll for a long time keeps its session") {
    Rig at;
    at.options.session_liveness_interval = milliseconds(1);  // so that pings would fill the window soon
    at.options.connect_timeout = seconds(1);
    at.start();
    REQUIRE(at.connected().start_recording("aeron:ipc", kStream, SourceLocation::kLocal));
    const auto unpolled = std::move(at.session);
    at.run(seconds(2));
    const auto publication = at.client->add_exclusive_publication("aeron:ipc", kStream).value();
    at.run(seconds(2));
    CHECK(at.server_errors.empty());
    CHECK(unpolled->recording_position(0));
    CHECK(at.has_signal(RecordingSignal::kStart));
}

// Without the fix this reads freed memory, which only the address sanitizer is sure to notice.
TEST_CASE("archive timeouts: a persistent subscription survives a pause in which its image is freed") {
    RecordedRig at;
    auto publication = at.publish(0);
    const std::int64_t id = at.begin(*publication);
    const auto stream = PersistentSubscription::create(*at.session, {.recording_id = id,
                                                                        .start_position = kFromLive,
                                                                        .live_channel = "aeron:ipc",
                                                                        .live_stream_id = kStream,
                                                                        .replay_channel = "aeron:ipc",
                                                                        .replay_stream_id = kStream + 1})
                            .value();
    const auto ignore = [](std::span<const std::byte>, const Header&) {};
    REQUIRE(at.run_until([&] { return stream->poll(ignore, 1), stream->is_live(); }));
    at.send(*publication, id, 1);
    const auto end_and_pause = [&] {
        publication->revoke();
        publication.reset();
        at.run(seconds(8));
    };
    SUBCASE("between polls") {
        end_and_pause();
    }
    SUBCASE("in the handler") {
        stream->poll(
            [&](std::span<const std::byte> message, const Header&) {
                end_and_pause();
                CHECK(std::ranges::count(message, std::byte{0}) == RecordedRig::kFrame - 32);
            },
            1);
        REQUIRE(publication == nullptr);
        at.run(milliseconds(10));
    }
    stream->poll(ignore, 1);
    CHECK_FALSE(stream->is_live());
    CHECK_FALSE(stream->has_failed());
}

TEST_CASE("archive timeouts: a persistent subscription connects again after its session has ended") {
    RecordedRig at;
    const auto publication = at.publish(0);
    const std::int64_t id = at.begin(*publication);
    at.send(*publication, id, 4);
    const auto own = at.try_connect(at.session_options()).value();
    const auto stream = PersistentSubscription::create(*own, {.recording_id = id,
                                                                 .start_position = kFromStart,
                                                                 .live_channel = "aeron:ipc",
                                                                 .live_stream_id = kStream,
                                                                 .replay_channel = "aeron:ipc",
                                                                 .replay_stream_id = kStream + 1})
                            .value();
    int messages = 0;
    const auto count = [&messages](std::span<const std::byte>, const Header&) { ++messages; };
    REQUIRE(at.run_until([&] { return stream->poll(count, 1), messages == 1; }));
    own->close();
    at.run(seconds(8));
    CHECK(at.run_until([&] { return stream->poll(count, 1), stream->is_live(); }, seconds(30)));
    CHECK(messages == 4);
}

// As above, only the address sanitizer is sure to notice the use of the freed image.
TEST_CASE("archive timeouts: a replay merge fails with a reason after a pause in which its image is freed") {
    RecordedRig at;
    const auto publication = at.publish(0);
    const std::int64_t id = at.begin(*publication);
    at.send(*publication, id, 1);
    const auto subscription =
        at.client->add_subscription("aeron:udp?control-mode=manual|session-id=77", kStream + 1).value();
    const auto merge = ReplayMerge::create(*at.session, *subscription,
        {.recording_id = id,
            .replay_channel = "aeron:udp?session-id=77",
            .replay_destination = "aeron:udp?endpoint=10.77.0.1:5001",
            .live_destination = "aeron:udp?endpoint=10.77.0.1:5002"})
                           .value();
    REQUIRE(at.run_until([&] { return merge->do_work(), merge->image() != nullptr; }));
    REQUIRE(at.session->stop_all_replays(id));
    const auto ignore = [](std::span<const std::byte>, const Header&) {};
    REQUIRE(at.run_until(
        [&] { return subscription->poll(ignore, 1), subscription->images().empty(); }, seconds(30)));
    at.run(ClientOptions().resource_linger + seconds(2));
    merge->poll(ignore, 1);
    REQUIRE(merge->has_failed());
    CHECK(merge->error()->archive_code == ArchiveErrorCode::kNotConnected);
}
