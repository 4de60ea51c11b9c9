// Tests the bridge's timers, messages and snapshot records.
#include <doctest/doctest.h>

#include "cluster/service_names.h"
#include "cluster_bridge/owed_entries.h"
#include "cluster_bridge/snapshot_frames.h"
#include "tests/container/packing.h"
#include "wire/frame.h"

namespace fulmar::bridge::test {
namespace {

using container::Message;
using container::to_member;
using container::with_bytes;

constexpr std::int64_t kZero = 0;

Message frame_of(const Message& payload, std::uint8_t flags = wire::flag::kBegin | wire::flag::kEnd) {
    wire::DataHeader header{};
    header.frame_length = wire::kDataHeaderLength + static_cast<std::int32_t>(payload.size());
    header.flags = flags;
    header.type = wire::FrameType::kData;
    Message frame(wire::kDataHeaderLength);
    wire::write_data_header(frame.data(), header);
    frame = with_bytes(frame, payload);
    frame.resize(static_cast<std::size_t>(wire::align_frame(header.frame_length)));
    return frame;
}

Message marker(std::int64_t type) {
    return frame_of(to_member(100, type, kZero, kZero, 0, 0, 0, 0));
}

template <class M>
Message record_with(Bytes rest) {
    const auto head = encoded<M>([](auto& /*to*/) {});
    return with_bytes(Message(head.begin(), head.end()), rest);
}

struct Records final : SnapshotWriter {
    void write(Bytes record) override { all.emplace_back(record.begin(), record.end()); }
    std::vector<Message> all;
};

std::vector<Message> stored(OwedEntries& owed) {
    Records records;
    while (owed.write_next(records) > 0) {
    }
    return records.all;
}

Message timer_event(std::int64_t id) {
    return to_member(20, std::int64_t{1}, id, kZero);
}

TEST_CASE("bridge: only the service's own frames are state") {
    SnapshotFrames frames;
    REQUIRE(frames.begin(1408));
    REQUIRE(frames.add(marker(2)));
    REQUIRE(frames.add(frame_of(to_member(102, kZero, 0), wire::flag::kBegin)));
    REQUIRE(frames.add(frame_of(Message(40), wire::flag::kEnd)));
    REQUIRE(frames.add(marker(2)));
    CHECK_FALSE(frames.has_state());
    for (const Message& own : {marker(7), frame_of({}), frame_of(Message(8))}) {
        REQUIRE(frames.add(own));
        REQUIRE(frames.add(marker(2)));
        CHECK(frames.has_state());
        REQUIRE(frames.begin(1408));
    }
}

TEST_CASE("bridge: frames that are cut short or exceed the MTU are refused") {
    SnapshotFrames frames;
    CHECK_FALSE(frames.begin(100));
    REQUIRE(frames.begin(128));
    const Message whole = frame_of(Message(96));
    CHECK(frames.add(whole));
    CHECK_FALSE(frames.add(Bytes(whole).first(96)));
    CHECK_FALSE(frames.add(frame_of(Message(97))));
    CHECK(frames.length() == 128);
}

TEST_CASE("bridge: only the frames that the service has written hold state") {
    CHECK_FALSE(holds_state(record_with<HeadRecord>({})));
    CHECK_FALSE(holds_state(record_with<FramesRecord>(marker(2))));
    CHECK_FALSE(holds_state(record_with<NumbersRecord>({})));
    CHECK(holds_state(record_with<FramesRecord>(with_bytes(marker(2), frame_of(Message(1))))));
}

TEST_CASE("bridge: an event that comes before its timer's request drops that request, but no later one") {
    OwedEntries owed;
    owed.on_entry(timer_event(5), 100);
    REQUIRE(owed.schedule(5, 10));
    CHECK_FALSE(owed.next_deadline_ns());
    owed.on_entry(timer_event(6), 200);
    owed.on_handled(200);
    REQUIRE(owed.schedule(6, 20));
    CHECK(owed.next_deadline_ns() == 20);
}

TEST_CASE("bridge: a snapshot has the timers, messages and ends that the log lacks") {
    OwedEntries owed;
    REQUIRE(owed.schedule(1, 10));
    REQUIRE(owed.schedule(2, 20));
    REQUIRE(owed.add_message(Message(3)));
    REQUIRE(owed.add_message(Message(100'000)));
    owed.add_ended(7);
    owed.add_ended(8);
    owed.on_entry(timer_event(1), 100);
    owed.on_entry(to_member(1, kZero, INT64_MIN + 1, kZero), 200);
    owed.on_entry(to_member(22, kZero, std::int64_t{7}, kZero, 1), 300);

    const std::vector<Message> records = stored(owed);
    CHECK(records.size() == 5);  // the numbers, a timer, two parts of a message, and an end
    OwedEntries loaded;
    for (const Message& record : records) {
        REQUIRE(loaded.load(record));
    }
    CHECK(loaded.next_deadline_ns() == 20);
    CHECK(stored(loaded) == records);
    CHECK_FALSE(loaded.load(records.back()));
    CHECK_FALSE(OwedEntries().load(records.at(3)));
}

TEST_CASE("bridge: the services' names keep their stored form") {
    for (const std::string text :
        {"", "kv, audit.so, sequencer", R"(aeron; time-unit = "ms", container.app-version = "2.0.0")"}) {
        CHECK(cluster::ServiceNames::parse(text).text() == text);
    }
    const auto parsed = cluster::ServiceNames::parse("a, b; x = 1");
    CHECK(parsed.names == std::vector<std::string>{"a", "b"});
    CHECK(parsed.settings == std::vector<std::string>{"x = 1"});
}

}  // namespace
}  // namespace fulmar::bridge::test
