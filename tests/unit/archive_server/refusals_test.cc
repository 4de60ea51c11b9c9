// A request that cannot be carried out is refused with Aeron's code, and harms nothing else.
#include "archive/segment.h"
#include "recorded_rig.h"

using namespace fulmar;
using namespace fulmar::archive_server::test;

TEST_CASE("archive refusals: all but one of concurrent extensions get ACTIVE_RECORDING") {
    RecordedRig at;
    const std::int64_t id = at.record(0, RecordedRig::kFrame);
    for (const char* session : {"1", "2", "3"}) {
        REQUIRE(at.session->extend_recording(
            id, std::string("aeron:ipc?session-id=") + session, kStream, SourceLocation::kLocal));
    }
    std::vector<std::unique_ptr<ExclusivePublication>> publications;
    for (const char* session : {"1", "2", "3"}) {
        const std::string channel = RecordedRig::channel_at(RecordedRig::kFrame) + "|session-id=" + session;
        publications.push_back(at.client->add_exclusive_publication(channel, kStream).value());
    }
    (void)at.await(RecordingSignal::kExtend);
    REQUIRE(at.run_until([&] { return at.errors.size() == 2; }));
    for (const ArchiveError& error : at.errors) {
        CHECK(error.archive_code == ArchiveErrorCode::kActiveRecording);
    }
}

TEST_CASE("archive refusals: an extension of recording -1 begins no recording") {
    RecordedRig at;
    const auto refused = at.session->extend_recording(-1, "aeron:ipc", kStream, SourceLocation::kLocal);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().archive_code == ArchiveErrorCode::kUnknownRecording);
}

TEST_CASE("archive refusals: a source with a missing segment is not migrated") {
    constexpr std::int64_t kSegment = RecordedRig::kSegment;
    for (const std::int64_t missing : {kSegment, 2 * kSegment, 3 * kSegment}) {
        CAPTURE(missing);
        RecordedRig at;
        const std::int64_t destination = at.record(0, kSegment);
        const std::int64_t source = at.record(kSegment, 3 * kSegment + RecordedRig::kFrame);
        const std::string name = segment_name(source, missing);
        REQUIRE(at.disk.rename(name, "elsewhere") == drivers::MemoryDisk::Code::kOk);
        const auto refused = at.session->migrate_segments(source, destination);
        REQUIRE_FALSE(refused);
        CHECK(refused.error().message.find("missing src segment file " + name) != std::string::npos);
        CHECK(at.session->stop_position(destination).value() == kSegment);

        REQUIRE(at.disk.rename("elsewhere", name) == drivers::MemoryDisk::Code::kOk);
        CHECK(at.session->migrate_segments(source, destination).value() == 3);
        at.check_replay(destination, 3 * kSegment + RecordedRig::kFrame);
    }
}

TEST_CASE("archive refusals: the source's detached segments are no reason to refuse a migration") {
    constexpr std::int64_t kSegment = RecordedRig::kSegment;
    RecordedRig at;
    const std::int64_t destination = at.record(0, kSegment);
    const std::int64_t source = at.record(0, 2 * kSegment);
    REQUIRE(at.session->detach_segments(source, kSegment));
    CHECK(at.session->migrate_segments(source, destination).value() == 1);
    (void)at.await(RecordingSignal::kDelete);
    CHECK(at.has_file(segment_name(source, 0)));
    at.check_replay(destination, 2 * kSegment);
}

TEST_CASE("archive refusals: nothing is migrated to the end of a recording whose extension is beginning") {
    constexpr std::int64_t kSegment = RecordedRig::kSegment;
    RecordedRig at;
    const std::int64_t destination = at.record(0, kSegment);
    const std::int64_t source = at.record(kSegment, 2 * kSegment);
    REQUIRE(at.session->extend_recording(
        destination, "aeron:ipc?session-id=99", kStream, SourceLocation::kLocal));
    at.storage().is_stalled = true;  // The catalog keeps its stop position meanwhile.
    const auto publication =
        at.client->add_exclusive_publication(RecordedRig::channel_at(kSegment) + "|session-id=99", kStream)
            .value();
    REQUIRE(at.run_until([&] { return at.counter(counter_type::kRecordingSessions)->value == 1; }));
    const auto refused = at.session->migrate_segments(source, destination);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message.find("not contiguous") != std::string::npos);
    at.storage().is_stalled = false;
    (void)at.await(RecordingSignal::kExtend);
    at.check_replay(source, kSegment);
}

TEST_CASE("archive refusals: a deletion that fails after its answer gives an error and the DELETE signal") {
    RecordedRig at;
    const std::int64_t id = at.record(0, RecordedRig::kFrame);
    at.storage().failing = port::StorageRequest::Op::kRemove;
    REQUIRE(at.session->purge_recording(id));
    CHECK(at.await(RecordingSignal::kDelete).recording_id == id);
    CHECK(at.errors.size() == 1);
    CHECK(at.server_errors.size() == 1);
}

TEST_CASE("archive refusals: another client's long channel fails a listing, not the session") {
    RecordedRig at;
    const std::int64_t id = at.record(0, RecordedRig::kFrame);
    const auto other = at.try_connect(at.session_options()).value();
    REQUIRE(other->update_channel(id, "aeron:ipc?alias=" + std::string(4070, 'a')));
    const auto listed = at.session->list_recording(id);
    REQUIRE_FALSE(listed);
    CHECK(listed.error().message.find("longer term-length") != std::string::npos);
    CHECK(at.session->stop_position(id).value() == RecordedRig::kFrame);
    ArchiveClientOptions options = at.session_options();
    options.control_term_length = 128 * 1024;
    CHECK(at.try_connect(options).value()->list_recording(id));
}

TEST_CASE("archive refusals: stopping replay -1 stops no replay that is about to begin") {
    RecordedRig at;
    const std::int64_t id = at.record(0, RecordedRig::kFrame);
    const std::int64_t replay = at.session->async_start_replay(id, "aeron:ipc", kStream + 1, {}).value();
    REQUIRE(at.session->stop_replay(-1));
    CHECK(at.session->await_response(replay));
}

TEST_CASE("archive refusals: replications are bounded") {
    RecordedRig at;
    // Nobody listens at the source, so each one lasts until its timeout.
    const std::string source = "aeron:udp?endpoint=10.77.0.1:8011";
    const auto invalid = at.session->replicate(0, source, 10, {.stop_position = INT64_MIN});
    REQUIRE_FALSE(invalid);
    CHECK(invalid.error().archive_code == ArchiveErrorCode::kInvalidPosition);
    for (int i = 0; i < Replications::kReplicationsMax; ++i) {
        REQUIRE(at.session->replicate(0, source, 10, {}));
    }
    const auto refused = at.session->replicate(0, source, 10, {});
    REQUIRE_FALSE(refused);
    CHECK(refused.error().archive_code == ArchiveErrorCode::kMaxRecordings);
    CHECK(at.try_connect(at.session_options()));
}

TEST_CASE("archive refusals: a wrong position beyond a replay's limit is not taken for damage") {
    RecordedRig at;
    const std::int64_t id = at.record(0, 4 * RecordedRig::kFrame);
    const auto limit = at.client->add_counter({.type_id = 1001, .label = "limit"}).value();
    ReplayParams params;
    params.position = RecordedRig::kFrame + 64;
    params.bounding_limit_counter_id = limit->id();
    limit->set(params.position);
    const auto replay = at.session->replay(id, "aeron:ipc", kStream + 1, params);
    REQUIRE(replay);
    limit->set(4 * RecordedRig::kFrame);
    REQUIRE(at.run_until([&] { return !at.errors.empty(); }));
    CHECK(at.errors[0].archive_code == ArchiveErrorCode::kInvalidPosition);
    CHECK(at.errors[0].message.find("the nearest positions are 1024 and 2048") != std::string::npos);
}
