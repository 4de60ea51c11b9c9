/// archive::MarkSearch and archive::MarkListing over any `.time` files: they end, a start lies within the
/// recording and on the right side of its time, and slices go forward within their segment.
///
/// An input has 24 bytes for the question, and then 24 for each mark.
#include <algorithm>
#include <array>
#include <cstring>

#include "archive/mark_listing.h"
#include "base/bytes.h"
#include "drivers/storage_memory/memory_disk.h"
#include "drivers/storage_memory/memory_storage.h"
#include "fuzz.h"

namespace time_marks_fuzz {
namespace {

using namespace fulmar;
using namespace fulmar::archive;

constexpr std::int32_t kSegment = 65'536;
constexpr std::size_t kSegments = 4;

std::int64_t time_in(const std::byte* bytes) {
    return base::load_le<std::int64_t>(bytes, 0) & INT64_MAX;
}

/// It may lie beyond the last segment.
std::int64_t position_in(const std::byte* bytes, std::size_t offset) {
    return base::load_le<std::uint32_t>(bytes, offset) % ((kSegments + 1) * kSegment);
}

/// Byte 20 of a mark chooses its file. It gets a checksum that fits, unless its last byte is 0xff.
void write_marks(drivers::MemoryDisk& disk, std::span<const std::byte> input) {
    std::array<std::vector<std::byte>, kSegments> files;
    for (; input.size() >= sizeof(MarkBytes); input = input.subspan(sizeof(MarkBytes))) {
        const std::size_t segment = std::to_integer<std::size_t>(input[20]) % kSegments;
        std::vector<std::byte>& file = files[segment];
        MarkBytes mark = encode({time_in(input.data()), position_in(input.data(), 8),
                                    base::load_le<std::uint32_t>(input.data(), 16)},
            static_cast<std::int64_t>(segment * kSegment), file.size() / sizeof(MarkBytes));
        if (input[23] == std::byte{0xff}) {
            std::memcpy(mark.data(), input.data(), mark.size());
        }
        file.insert(file.end(), mark.begin(), mark.end());
    }
    files[0].insert(files[0].end(), input.begin(), input.end());  // a torn mark
    for (std::size_t segment = 0; segment < kSegments; ++segment) {
        if (!files[segment].empty()) {
            const auto made = disk.create(
                marks_name(0, static_cast<std::int64_t>(segment * kSegment)), files[segment].size());
            (void)disk.write(made.file, 0, files[segment]);
            disk.close(made.file);
        }
    }
}

void run(StorageHub& hub, StorageTask& task) {
    for (int turns = 0; !task.is_done(); ++turns) {
        FUZZ_CHECK(turns < 100'000);
        task.poll();
        (void)hub.poll(16);
    }
    FUZZ_CHECK(!task.error());
}

void check_search(StorageHub& hub, const MarkSearch::Subject& subject) {
    MarkSearch search(hub, subject);
    run(hub, search);
    FUZZ_CHECK(!search.before() || search.before()->mark.time_ns < subject.time_ns);
    FUZZ_CHECK(!search.at_or_after() || search.at_or_after()->time_ns >= subject.time_ns);
    const std::optional<std::int64_t> position = search.position();
    FUZZ_CHECK(position.has_value() == (search.before() || search.at_or_after()));
    FUZZ_CHECK(!position || (*position >= subject.start_position && *position <= subject.end_position));
}

void check_listing(StorageHub& hub, const MarkSearch::Subject& subject, std::int64_t from) {
    MarkListing listing(hub, subject, from, 0);
    run(hub, listing);
    FUZZ_CHECK(listing.end() > from && listing.end() <= subject.end_position);
    Slice before{from, -MarkListing::kSliceMs};
    for (const Slice& slice : listing.slices()) {
        FUZZ_CHECK(slice.until > from && slice.until >= before.until && slice.until <= listing.end());
        FUZZ_CHECK(slice.rank >= before.rank + MarkListing::kSliceMs);
        before = slice;
    }
}

}  // namespace

FUZZ_TARGET(time_marks)(const std::uint8_t* data, std::size_t size) {
    if (size < sizeof(MarkBytes)) {
        return 0;
    }
    const auto bytes = fuzz::copy_of(data, size);
    std::array places{
        position_in(bytes.data(), 8), position_in(bytes.data(), 12), position_in(bytes.data(), 16)};
    std::ranges::sort(places);
    const auto [start, from, end] = places;
    drivers::MemoryDisk disk;
    write_marks(disk, std::span(bytes).subspan(sizeof(MarkBytes)));
    drivers::MemoryStorage storage(disk, {});
    StorageHub hub(storage);
    const MarkSearch::Subject subject{
        .shape = {.term_length = kSegment, .segment_length = kSegment, .mtu = 1408},
        .start_position = start,
        .end_position = end,
        .time_ns = time_in(bytes.data())};
    check_search(hub, subject);
    if (from < end) {
        check_listing(hub, subject, from);
    }
    return 0;
}

}  // namespace time_marks_fuzz
