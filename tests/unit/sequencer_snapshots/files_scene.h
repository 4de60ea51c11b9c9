/// A member's applications' snapshots on a disk in memory, with a virtual clock.
/// threads: one.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "base/prng.h"
#include "drivers/storage_memory/memory_disk.h"
#include "drivers/storage_memory/memory_storage.h"
#include "sequencer/snapshots/kept_files.h"

namespace fulmar::sequencer::test {

struct Sample {
    KeptSnapshot snapshot;
    std::vector<std::byte> bytes;
};

/// The place's position is a hundred times its index.
inline Sample sample(std::uint64_t index, std::size_t length = 5'000, ApplicationId application = 1) {
    base::Prng draws(index, application);
    std::vector<std::byte> bytes(length);
    std::ranges::generate(bytes, [&] { return static_cast<std::byte>(draws.next()); });
    FileChecksum checksum;
    checksum.add(bytes);
    return {{.application = application,
                .version = 1,
                .place = {static_cast<std::int64_t>(index) * 100, index, 0},
                .length = length,
                .checksum = checksum.value()},
        bytes};
}

inline void put(drivers::MemoryDisk& disk, const std::string& name, std::span<const std::byte> bytes) {
    (void)disk.remove(name);
    const auto made = disk.create(name, 0);
    REQUIRE(disk.write(made.file, 0, bytes) == drivers::MemoryDisk::Code::kOk);
    disk.sync(made.file);
    disk.close(made.file);
    disk.sync_directory();
}

inline std::vector<std::string> names_on(const drivers::MemoryDisk& disk) {
    std::vector<std::string> names;
    for (const auto& entry : disk.list()) {
        names.push_back(entry.name);
    }
    std::ranges::sort(names);
    return names;
}

inline std::vector<std::byte> bytes_on(drivers::MemoryDisk& disk, const std::string& name) {
    const auto opened = disk.open(name);
    REQUIRE(opened.code == drivers::MemoryDisk::Code::kOk);
    std::vector<std::byte> bytes(disk.length(opened.file));
    (void)disk.read(opened.file, 0, bytes);
    disk.close(opened.file);
    return bytes;
}

class FilesScene {
  public:
    explicit FilesScene(drivers::MemoryDisk& disk, std::uint64_t seed = 1) : storage(disk, {.seed = seed}) {}
    virtual ~FilesScene() = default;

    /// Each turn takes a millisecond.
    void run(int turns = 300) {
        for (; turns > 0; --turns) {
            now = now + milliseconds(1);
            (void)hub.poll(1);
            files.poll(now);
            files.want(wanted);
            files.remove_condemned(applied_until, now);
            on_turn();
        }
    }

    drivers::MemoryStorage storage;
    archive::StorageHub hub{storage};
    std::vector<std::string> errors;
    KeptFiles files{hub, {[this](const Error& error) { errors.push_back(error.message); }, {}}};
    std::vector<KeptSnapshot> wanted;
    std::int64_t applied_until = 0;
    Instant now;

  private:
    virtual void on_turn() {}
};

}  // namespace fulmar::sequencer::test
