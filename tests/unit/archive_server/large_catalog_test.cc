// An archive with many recordings finds the files that it deletes without listing its directory.
#include "archive/segment.h"
#include "archive/sidecar.h"
#include "server_rig.h"

namespace fulmar::archive_server::test {
namespace {

/// Recording 0 has five segments of two terms each, and begins with the second term of its stream.
struct LargeCatalog : Rig {
    static constexpr std::int64_t base(int segment) { return std::int64_t{64 + 128 * segment} * 1024; }

    LargeCatalog() {
        options.segment_file_length = 128 * 1024;
        start();
        REQUIRE(connected().start_recording("aeron:ipc", kStream, fulmar::SourceLocation::kLocal));
        record("aeron:ipc?term-length=64k|init-term-id=0|term-id=1|term-offset=0", base(4) + 1);
        for (int i = 0; i < 60; ++i) {
            record("aeron:ipc?term-length=64k", 1);
        }
    }
    void record(const std::string& channel, std::int64_t end) {
        signals.clear();
        auto publication = client->add_exclusive_publication(channel, kStream).value();
        REQUIRE(run_until([&] { return has_signal(fulmar::RecordingSignal::kStart); }));
        REQUIRE(run_until([&] {
            (void)publication->offer(std::vector<std::byte>(992));
            return publication->position() >= end;
        }));
        publication.reset();
        REQUIRE(run_until([&] { return has_signal(fulmar::RecordingSignal::kStop); }));
    }
    /// Waits for the deletion to end, and compares the files of recording 0 with those of these segments.
    void check_left(const std::vector<int>& segments) {
        REQUIRE(run_until([&] { return has_signal(fulmar::RecordingSignal::kDelete); }));
        std::set<std::string> expected;
        for (const int segment : segments) {
            expected.insert({segment_name(0, base(segment)), sidecar_name(0, base(segment))});
        }
        std::set<std::string> left;
        for (const port::DirectoryEntry& file : disk.list()) {
            if (file.name.starts_with("0-") && file.name.ends_with(".time")) {
                CHECK(expected.contains(file.name.substr(0, file.name.size() - 4) + "rec"));
            } else if (file.name.starts_with("0-")) {
                left.insert(file.name);
            }
        }
        CHECK(left == expected);
        CHECK(server_errors.empty());
    }
};

TEST_CASE_FIXTURE(LargeCatalog, "large catalog: a deletion finds its files without a listing") {
    const int listings_before = listings();
    SUBCASE("a purge takes detached segments behind a gap, and one beyond the stop position") {
        REQUIRE(session->detach_segments(0, base(3)));
        REQUIRE((disk.remove(segment_name(0, base(1))) == drivers::MemoryDisk::Code::kOk));
        REQUIRE((disk.remove(sidecar_name(0, base(1))) == drivers::MemoryDisk::Code::kOk));
        (void)disk.remove("0-" + std::to_string(base(1)) + ".time");
        disk.close(disk.create(segment_name(0, base(5)), 1).file);
        CHECK(session->purge_recording(0).value() == 5);
        check_left({});
    }
    SUBCASE("a purge of segments stops at the new start") {
        CHECK(session->purge_segments(0, base(2)).value() == 2);
        check_left({2, 3, 4});
    }
    SUBCASE("a truncation keeps the segment in which it cuts") {
        CHECK(session->truncate_recording(0, base(1) + 1024).value() == 3);
        check_left({0, 1});
    }
    CHECK(listings() == listings_before);
}

}  // namespace
}  // namespace fulmar::archive_server::test
