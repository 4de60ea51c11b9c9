#include "archive/sidecar_reader.h"

#include <vector>

#include <doctest/doctest.h>

#include "drivers/storage_memory/memory_disk.h"
#include "drivers/storage_memory/memory_storage.h"

using namespace fulmar;
using namespace fulmar::archive;

TEST_CASE("sidecar reader: finds an entry far into a long sidecar with few reads") {
    constexpr std::int32_t kSegment = 8 << 20;
    constexpr std::int64_t kBlock = 64;
    constexpr std::int64_t kEntries = 60'000;
    // Empty slots follow the entries, as in a sidecar that still grows.
    std::vector<std::byte> slots(80'000 * kSidecarSlotLength);
    write_sidecar_header(slots.data(), 0, kSegment);
    for (std::uint64_t number = 1; number <= kEntries; ++number) {
        write_sidecar_entry(&slots[number * kSidecarSlotLength], 0, number,
            {.position = static_cast<std::int64_t>(number - 1) * kBlock, .length = kBlock});
    }
    drivers::MemoryDisk disk;
    const auto file = disk.create(sidecar_name(1, 0), slots.size()).file;
    REQUIRE(disk.write(file, 0, slots) == drivers::MemoryDisk::Code::kOk);
    disk.close(file);
    drivers::MemoryStorage storage(disk, {.seed = 1});
    StorageHub hub(storage);

    for (const std::int64_t wanted :
        std::vector<std::int64_t>{0, 1023, 1024, 1025, 40'511, 40'512, kEntries - 1, kEntries}) {
        CAPTURE(wanted);
        SidecarReader reader(hub, 1, kSegment);
        reader.open(0);
        int requests = 0;
        auto next = SidecarReader::Next::kWait;
        for (int turn = 0; next == SidecarReader::Next::kWait; ++turn) {
            REQUIRE(turn < 10'000);
            reader.poll();
            requests += hub.poll(1);
            next = reader.next(wanted * kBlock + 32, kEntries * kBlock);
        }
        CHECK(requests < 16);
        CHECK((next == SidecarReader::Next::kEntry ? reader.entry().position / kBlock : kEntries) == wanted);
    }
}
