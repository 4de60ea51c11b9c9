// Aeron's clients send their next request as soon as they have an answer or a signal, or without waiting.
#include "archive/segment.h"
#include "recorded_rig.h"

using namespace fulmar;
using namespace fulmar::archive_server::test;

namespace {

constexpr std::int64_t kWhole = RecordedRig::kSegment;
constexpr std::int64_t kPart = 5 * RecordedRig::kFrame;

}  // namespace

TEST_CASE("archive next request: a truncated recording can be replayed, extended and truncated at once") {
    for (const std::int64_t cut : {kPart, kWhole, 3 * kWhole + kPart}) {
        for (const std::string next : {"replay", "extend", "truncate", "purge"}) {
            CAPTURE(cut);
            CAPTURE(next);
            RecordedRig at(static_cast<std::uint64_t>(cut) + next.size());
            const std::int64_t id = at.record(0, 4 * kWhole);
            const auto publication = at.publish(cut);
            REQUIRE(at.session->truncate_recording(id, cut));
            if (next == "replay") {
                at.check_replay(id, cut);
            } else if (next == "extend") {
                REQUIRE(at.session->extend_recording(
                    id, RecordedRig::channel_of(*publication), kStream, SourceLocation::kLocal));
                CHECK(at.await(RecordingSignal::kExtend).position == cut);
                at.send(*publication, id, 70);
                at.check_replay(id, publication->position());
            } else if (next == "truncate") {
                CHECK(at.session->truncate_recording(id, 0));
            } else {
                CHECK(at.session->purge_recording(id));
            }
            CHECK(at.errors.empty());
            CHECK(at.server_errors.empty());
        }
    }
}

TEST_CASE("archive next request: the rest of a segment is erased when a truncation is answered") {
    RecordedRig at;
    const std::int64_t id = at.record(0, kWhole);
    REQUIRE(at.session->truncate_recording(id, kPart));
    const auto opened = at.disk.open(segment_name(id, 0));
    std::vector<std::byte> rest(kWhole - kPart);
    REQUIRE(at.disk.read(opened.file, kPart, rest) == rest.size());
    at.disk.close(opened.file);
    CHECK(std::ranges::count(rest, std::byte{0}) == kWhole - kPart);
}

TEST_CASE("archive next request: slow deletions delay only the requests that they concern") {
    RecordedRig at;
    const std::int64_t id = at.record(0, 4 * kWhole);
    at.storage().held_back = port::StorageRequest::Op::kRemove;
    SUBCASE("at the end") {
        REQUIRE(at.session->truncate_recording(id, kPart));
        at.check_replay(id, kPart);
    }
    SUBCASE("at the start") {
        REQUIRE(at.session->purge_segments(id, 3 * kWhole));
        at.check_replay(id, kWhole);
        CHECK(at.session->extend_recording(id, "aeron:ipc?session-id=1", kStream, SourceLocation::kLocal));
    }
    // A request that has waited for too long is refused before its client gives up.
    ArchiveClientOptions options = at.session_options();
    options.message_timeout = seconds(10);
    const auto refused = at.try_connect(options).value()->attach_segments(id);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message.find("another delete operation") != std::string::npos);
    CHECK_FALSE(at.has_signal(RecordingSignal::kDelete));
    at.storage().held_back.reset();
    (void)at.await(RecordingSignal::kDelete);
}

TEST_CASE("archive next request: requests that do not wait for each other are carried out in order") {
    RecordedRig at;
    const std::int64_t id = at.record(0, 4 * kWhole);
    ArchiveClient& session = *at.session;
    const std::array requests{session.async_detach_segments(id, 2 * kWhole).value(),
        session.async_attach_segments(id).value(), session.async_purge_segments(id, kWhole).value(),
        session.async_truncate_recording(id, kWhole + kPart).value()};
    std::vector<std::int64_t> counts;
    counts.reserve(requests.size());
    for (const std::int64_t request : requests) {
        counts.push_back(session.await_response(request).value());
    }
    CHECK(counts == std::vector<std::int64_t>{0, 2, 1, 2});
    at.check_replay(id, kPart);
}

TEST_CASE("archive next request: an extension's stream may come right after a truncation") {
    RecordedRig at;
    const std::int64_t id = at.record(0, 2 * kWhole);
    REQUIRE(at.session->extend_recording(id, "aeron:ipc?session-id=9", kStream, SourceLocation::kLocal));
    at.storage().held_back = port::StorageRequest::Op::kRemove;
    REQUIRE(at.session->truncate_recording(id, kPart));
    const auto publication =
        at.client->add_exclusive_publication(RecordedRig::channel_at(kPart) + "|session-id=9", kStream);
    at.run(milliseconds(100));
    at.storage().held_back.reset();
    CHECK(at.await(RecordingSignal::kExtend).position == kPart);
    CHECK(at.errors.empty());
}

TEST_CASE("archive next request: a recording can be purged when its replay has been stopped") {
    RecordedRig at;
    const std::int64_t id = at.record(0, 4 * kWhole);
    const auto subscription = at.client->add_subscription("aeron:ipc", kStream + 1).value();
    const std::int64_t replay = at.session->start_replay(id, "aeron:ipc", kStream + 1, {}).value();
    at.storage().held_back = port::StorageRequest::Op::kClose;
    std::int64_t stop = 0;
    SUBCASE("by its id") {
        stop = at.session->async_stop_replay(replay).value();
    }
    SUBCASE("with all others") {
        stop = at.session->async_stop_all_replays(kNullRecordingId).value();
    }
    at.run(milliseconds(100));
    CHECK_FALSE(at.session->find_response(stop).value());
    at.storage().held_back.reset();
    REQUIRE(at.session->await_response(stop));
    CHECK(at.session->purge_recording(id));
}

TEST_CASE("archive next request: a replay that is stopped before it begins is answered") {
    RecordedRig at;
    const std::int64_t id = at.record(0, kPart);
    const std::int64_t replay = at.session->async_start_replay(id, "aeron:ipc", kStream + 1, {}).value();
    REQUIRE(at.session->stop_all_replays(id));
    const auto answer = at.session->await_response(replay);
    REQUIRE_FALSE(answer);
    CHECK(answer.error().message.find("stopped before it began") != std::string::npos);
}

TEST_CASE("archive next request: a recording whose stop position is listed can be truncated") {
    RecordedRig at;
    auto publication = at.publish(0);
    const std::int64_t id = at.begin(*publication);
    at.send(*publication, id, 10);
    publication.reset();
    // The stop position is in the catalog, and takes a while to reach the disk.
    at.on_step = [&] { at.storage().is_stalled = at.server->catalog().at(0).stop_position != kNullValue; };
    REQUIRE(at.run_until([&] { return at.session->list_recording(id).value().stop_position > 0; }));
    const std::int64_t request = at.session->async_truncate_recording(id, kPart).value();
    at.run(milliseconds(100));
    at.on_step = nullptr;
    at.storage().is_stalled = false;
    CHECK(at.session->await_response(request));
}

TEST_CASE("archive next request: a channel can be recorded again while its last recording stops") {
    RecordedRig at;
    const auto publication = at.publish(0);
    (void)at.begin(*publication);
    const std::string channel = RecordedRig::channel_of(*publication);
    const std::int64_t stop = at.session->async_stop_recording(channel, kStream).value();
    CHECK(at.session->start_recording(channel, kStream, SourceLocation::kLocal));
    CHECK(at.session->await_response(stop));
}

TEST_CASE("archive next request: a stream that comes while its subscription stops does not delay the stop") {
    RecordedRig at;
    REQUIRE(at.session->start_recording("aeron:ipc", kStream, SourceLocation::kLocal));
    const auto first = at.publish(0);
    (void)at.await(RecordingSignal::kStart);
    at.storage().is_stalled = true;
    const std::int64_t stop = at.session->async_stop_recording("aeron:ipc", kStream).value();
    at.run(milliseconds(20));
    const auto second = at.publish(0);
    at.run(milliseconds(20));
    at.storage().is_stalled = false;
    CHECK(at.session->await_response(stop));
    CHECK(at.server->catalog().size() == 1);
}
