// Snapshots on a disk that loses what was not synced, and of processes that die while they write.
#include <memory>
#include <numeric>

#include <doctest/doctest.h>

#include "base/prng.h"
#include "cluster/snapshot_search.h"
#include "cluster/snapshot_shelf.h"
#include "drivers/storage_memory/memory_disk.h"
#include "drivers/storage_memory/memory_storage.h"

namespace cluster_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using drivers::MemoryDisk;

namespace {

const raft::Membership kMembers{{{0, {1, 2}, true}, {1, {3, 4}, true}, {2, {5, 6}, false}}};

/// The process died at the turn that was drawn for it.
struct Died {};

struct Process {
    Process(MemoryDisk& disk, std::uint64_t seed, int turns = -1)
        : storage(disk, {.seed = seed}), turns_left(turns) {}

    void turn() {
        if (turns_left == 0) {
            throw Died{};
        }
        turns_left -= turns_left > 0 ? 1 : 0;
        (void)hub.poll(1);
    }
    template <class Task>
    void run(Task& task) {
        for (int i = 0; !task.is_done(); ++i) {
            REQUIRE(i < 100'000);
            task.poll();
            turn();
        }
    }
    void settle(SnapshotShelf& shelf) {
        while (shelf.is_busy()) {
            shelf.poll();
            turn();
        }
    }

    drivers::MemoryStorage storage;
    archive::StorageHub hub{storage};
    int turns_left;
};

/// `content` is in each of its records, so that no two snapshots have one in common.
std::vector<std::byte> record_of(std::int64_t position, std::size_t number) {
    std::vector<std::byte> record(1 + number * 377 % 5'000);
    std::iota(reinterpret_cast<unsigned char*>(record.data()),
        reinterpret_cast<unsigned char*>(record.data()) + record.size(),
        static_cast<unsigned char>(position + static_cast<std::int64_t>(number)));
    return record;
}
constexpr std::size_t kRecords = 200;

SnapshotHead head_of(std::int64_t position) {
    return {position, position / 100, kMembers};
}

void write(Process& process, SnapshotShelf& shelf, std::int64_t position) {
    SnapshotOutput output(process.hub, unfinished_snapshot_name("taken"));
    SnapshotEncoder encoder(output, head_of(position));
    for (std::size_t number = 0; number < kRecords; ++number) {
        encoder.write(record_of(position, number));
        output.poll();
        process.turn();
    }
    encoder.end();
    process.run(output);
    REQUIRE_FALSE(output.error());
    shelf.put(output.name(), position);
    process.settle(shelf);
    REQUIRE_FALSE(shelf.error());
}

/// Whether the newest snapshot holds what was written; its position.
std::int64_t newest(MemoryDisk& disk, std::uint64_t seed) {
    Process process(disk, seed);
    SnapshotSearch search(process.hub);
    process.run(search);
    REQUIRE_FALSE(search.error());
    if (!search.newest()) {
        return -1;
    }
    const std::int64_t position = search.newest()->position;
    CHECK(*search.newest() == head_of(position));
    CHECK(search.positions().back() == position);
    std::size_t number = 0;
    SnapshotInput input(process.hub, snapshot_name(position), [&](std::span<const std::byte> record) {
        const auto expected = record_of(position, number++);
        return std::equal(record.begin(), record.end(), expected.begin(), expected.end())
                   ? Status(Done{})
                   : Status(fail(ErrorCode::kGeneric, "another record"));
    });
    process.run(input);
    CHECK_FALSE(input.error());
    CHECK(number == kRecords);
    return position;
}

std::size_t files(const MemoryDisk& disk) {
    return disk.list().size();
}

/// Changes one byte by `mask`; the same call again changes it back.
void change(MemoryDisk& disk, const std::string& name, std::uint64_t at, std::byte mask) {
    const auto file = disk.open(name);
    REQUIRE(file.code == MemoryDisk::Code::kOk);
    std::byte byte{};
    (void)disk.read(file.file, at, {&byte, 1});
    byte ^= mask;
    (void)disk.write(file.file, at, {&byte, 1});
    disk.sync(file.file);
    disk.close(file.file);
}

std::uint64_t length_of(const MemoryDisk& disk, const std::string& name) {
    for (const auto& entry : disk.list()) {
        if (entry.name == name) {
            return entry.length;
        }
    }
    return 0;
}

void write_two(MemoryDisk& disk) {
    Process process(disk, 1);
    SnapshotShelf shelf(process.hub, {});
    write(process, shelf, 100);
    write(process, shelf, 200);
}

constexpr std::uint64_t kVersionAt = 8;

}  // namespace

TEST_CASE("snapshot on disk: whenever a process dies, the old one or the new one is there, whole") {
    int old_ones = 0;
    int new_ones = 0;
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        CAPTURE(seed);
        base::Prng draws(seed);
        MemoryDisk disk;
        {
            Process process(disk, seed);
            SnapshotShelf shelf(process.hub, {});
            write(process, shelf, 100);
        }
        auto process = std::make_unique<Process>(disk, seed + 1'000, static_cast<int>(draws.below(450)));
        try {
            SnapshotShelf shelf(process->hub, {100});
            write(*process, shelf, 200);
        } catch (const Died&) {
        }
        process.reset();
        if (draws.chance(0.7)) {
            disk.power_cut({.torn = draws.chance(0.5)}, draws);
        }
        const std::int64_t found = newest(disk, seed);
        CHECK((found == 100 || found == 200));
        (found == 100 ? old_ones : new_ones) += 1;
        CHECK(files(disk) == (found == 100 ? 1 : 2));  // nothing unfinished is left
    }
    CHECK(old_ones > 20);
    CHECK(new_ones > 20);
}

TEST_CASE("snapshot on disk: one that has gone bad is kept, the one before is used, and a mended one again") {
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        CAPTURE(seed);
        base::Prng draws(seed);
        MemoryDisk disk;
        write_two(disk);
        const std::uint64_t length = length_of(disk, snapshot_name(200));
        const std::uint64_t at = draws.below(length);
        const auto mask = static_cast<std::byte>(1 << draws.below(8));
        change(disk, snapshot_name(200), at, mask);
        CHECK(newest(disk, seed) == 100);
        CHECK(newest(disk, seed) == 100);
        CHECK(files(disk) == 2);
        CHECK(length_of(disk, set_aside_name(200, 1)) == length);
        change(disk, set_aside_name(200, 1), at, mask);
        CHECK(newest(disk, seed) == 200);
        CHECK(length_of(disk, snapshot_name(200)) == length);
        CHECK(files(disk) == 2);
    }
}

TEST_CASE(
    "snapshot on disk: one of another version is named before its file is, and waits for that version") {
    MemoryDisk disk;
    write_two(disk);
    change(disk, snapshot_name(200), kVersionAt, std::byte{3});  // 1 becomes 2
    Process process(disk, 1);
    std::vector<std::string> told;
    SnapshotSearch search(process.hub, [&](const Error& error) {
        CHECK(length_of(disk, snapshot_name(200)) > 0);
        told.push_back(error.message);
    });
    process.run(search);
    REQUIRE(told.size() == 1);
    CHECK(told[0] ==
          "the snapshot state-200.snapshot cannot be read: it is of version 2, and this program reads "
          "version 1; it is kept as state-200.unreadable");
    CHECK(search.positions() == std::vector<std::int64_t>{100});
    CHECK(search.set_aside() == "state-200.unreadable");
    REQUIRE(search.notes().size() == 1);
    CHECK(search.notes()[0].find(std::to_string(length_of(disk, set_aside_name(200, 1))) + " bytes") !=
          std::string::npos);
}

TEST_CASE("snapshot on disk: a second bad file of one position replaces none that was set aside") {
    MemoryDisk disk;
    write_two(disk);
    change(disk, snapshot_name(200), 40, std::byte{1});
    CHECK(newest(disk, 1) == 100);
    {
        Process process(disk, 2);
        SnapshotShelf shelf(process.hub, {100});
        write(process, shelf, 200);
    }
    change(disk, snapshot_name(200), 50, std::byte{1});
    CHECK(newest(disk, 3) == 100);
    CHECK(length_of(disk, set_aside_name(200, 1)) > 0);
    CHECK(length_of(disk, set_aside_name(200, 2)) > 0);
}

TEST_CASE("snapshot on disk: a file under the name of another position is not used") {
    MemoryDisk disk;
    write_two(disk);
    REQUIRE(disk.rename(snapshot_name(200), snapshot_name(300)) == MemoryDisk::Code::kOk);
    CHECK(newest(disk, 1) == 100);
    CHECK(length_of(disk, set_aside_name(300, 1)) > 0);
}

TEST_CASE("snapshot shelf: the last two that count stay, with what is newer") {
    MemoryDisk disk;
    Process process(disk, 1);
    SnapshotShelf shelf(process.hub, {});
    CHECK(shelf.newest() == -1);
    for (const std::int64_t position : {100, 200, 300, 400}) {
        write(process, shelf, position);
    }
    CHECK(shelf.log_begin(-1) == 0);
    CHECK(shelf.log_begin(150) == 100);
    CHECK(shelf.log_begin(250) == 100);
    CHECK(shelf.log_begin(300) == 200);
    shelf.tidy(300);
    process.settle(shelf);
    CHECK(shelf.positions() == std::vector<std::int64_t>{200, 300, 400});
    CHECK(files(disk) == 3);
    shelf.tidy(300);
    CHECK_FALSE(shelf.is_busy());
    CHECK(shelf.log_begin(400) == 300);
}

TEST_CASE(
    "snapshot shelf: the one at the start of claimed log stays, and those after it are thinned evenly") {
    MemoryDisk disk;
    Process process(disk, 1);
    SnapshotShelf shelf(process.hub, {100, 200, 210, 300, 390, 400, 500, 600});
    const auto after_tidy = [&](std::int64_t start, std::size_t between_max) {
        shelf.tidy(600, start, between_max);
        process.settle(shelf);
        return shelf.positions();
    };
    CHECK(after_tidy(0, 6).size() == 8);
    CHECK(after_tidy(200, 4) == std::vector<std::int64_t>{200, 210, 300, 390, 400, 500, 600});
    CHECK(after_tidy(200, 2) == std::vector<std::int64_t>{200, 300, 400, 500, 600});
    CHECK(after_tidy(200, 0) == std::vector<std::int64_t>{200, 500, 600});
    CHECK(shelf.at_or_before(499) == 200);
    CHECK(shelf.at_or_before(199) == -1);
    CHECK(shelf.at_or_after(201) == 500);
    CHECK(after_tidy(600, 8) == std::vector<std::int64_t>{500, 600});
}

TEST_CASE("snapshot output: it syncs each MiB, and takes the next one meanwhile") {
    MemoryDisk disk;
    Process process(disk, 1);
    SnapshotOutput output(process.hub, unfinished_snapshot_name("taken"));
    const std::vector<std::byte> part(256 * 1024);
    std::uint64_t most_unsynced = 0;
    std::size_t most_waiting = 0;
    for (int written = 0; written < 48;) {
        for (; output.has_room() && written < 48; ++written) {
            output.write(part);
        }
        most_waiting = std::max(most_waiting, output.waiting());
        output.poll();
        process.turn();
        // The disk counts an appended byte twice: for the length, and for the content.
        most_unsynced = std::max(most_unsynced, disk.unsynced_bytes() / 2);
    }
    output.end();
    process.run(output);
    CHECK(length_of(disk, output.name()) == 48 * part.size());
    CHECK(most_unsynced <= 1024 * 1024);
    CHECK(most_waiting == 1024 * 1024);
}

TEST_CASE("snapshot search: a directory whose restore has not finished is refused") {
    MemoryDisk disk;
    disk.close(disk.create(std::string(kUnfinishedRestoreName), 0).file);
    Process process(disk, 1);
    SnapshotSearch search(process.hub);
    process.run(search);
    REQUIRE(search.error());
    CHECK(search.error()->message.find("fulmar backup restore") != std::string::npos);
}

TEST_CASE("snapshot names: what is none is left alone") {
    CHECK(snapshot_position(snapshot_name(1'234'567'890'123)) == 1'234'567'890'123);
    for (const char* name : {"state-.snapshot", "state-12.snapshot.new", "state--1.snapshot",
             "state-1x.snapshot", "0-0.rec", "state-99999999999999999999.snapshot", "state-taken.new"}) {
        CAPTURE(name);
        CHECK_FALSE(snapshot_position(name));
        CHECK_FALSE(set_aside_position(name));
    }
    CHECK(set_aside_position(set_aside_name(12, 1)) == 12);
    CHECK(set_aside_position(set_aside_name(12, 34)) == 12);
    CHECK_FALSE(snapshot_position(set_aside_name(12, 1)));
}

}  // namespace cluster_tests
