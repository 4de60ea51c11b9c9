// A standby's old copy stays whole through power cuts at any step of its moves.
#include "cluster/directory_marks.h"

#include <doctest/doctest.h>

#include "base/prng.h"
#include "cluster/name_changes.h"
#include "cluster/snapshot_file.h"
#include "drivers/storage_memory/memory_disk.h"
#include "drivers/storage_memory/memory_storage.h"

namespace fulmar::cluster::marks_test {

/// The files of the first log have one byte, and those of the second have two.
class TwoLogs {
  public:
    explicit TwoLogs(std::uint64_t seed) : draws_(seed) {
        put({"0-0.rec", "0-65536.rec", "archive.catalog", snapshot_name(64)}, 1);
        put({"fetched"}, 2);
    }

    void put(const std::vector<std::string>& names, std::uint64_t length) {
        for (const std::string& name : names) {
            const auto file = disk_.create(name, length).file;
            disk_.sync(file);
            disk_.close(file);
        }
        disk_.sync_directory();
    }
    /// Takes the steps, and settles the directory. The power may fail at any time.
    void take(NameSteps steps) {
        for (; !steps.empty(); steps = steps_to_settle(disk_.list())) {
            const bool is_cut = draws_.chance(0.5);
            steps.resize(is_cut ? draws_.below(steps.size()) : steps.size());
            carry_out(steps);
            if (is_cut) {
                disk_.power_cut({.torn = true}, draws_);
            }
        }
    }
    [[nodiscard]] DirectoryMarks marks() const { return DirectoryMarks::of(disk_.list()); }
    /// Counts the files of the first log in the old copy and outside it, and those of the second.
    [[nodiscard]] std::array<int, 3> counts() const {
        std::array<int, 3> counts{};
        for (const auto& [name, length] : disk_.list()) {
            counts.at(name.starts_with(port::kOldCopyFolder) ? 0 : length) +=
                length > 0 && name != "fetched" ? 1 : 0;
        }
        return counts;
    }

  private:
    void carry_out(const NameSteps& steps) {
        drivers::MemoryStorage storage(disk_, {});
        archive::StorageHub hub(storage);
        NameChanges changes(hub, steps);
        while (!changes.is_done()) {
            changes.poll();
            (void)hub.poll(1);
        }
        REQUIRE_FALSE(changes.error());
    }

    base::Prng draws_;
    drivers::MemoryDisk disk_;
};

TEST_CASE("directory marks: each move of the old copy happens wholly or not at all") {
    for (std::uint64_t seed = 0; seed < 300; ++seed) {
        CAPTURE(seed);
        TwoLogs logs(seed);
        while (!logs.marks().old_copy_end) {
            REQUIRE(logs.counts() == std::array{0, 4, 0});
            logs.take(steps_to_keep(96, "fetched", 128));
        }
        logs.put({"0-0.rec", "archive.catalog"}, 2);
        const bool returns = seed % 2 == 0;
        while (logs.marks().old_copy_end == 96) {
            REQUIRE(logs.counts() == std::array{4, 0, 3});
            logs.take(returns ? logs.marks().steps_to_return() : logs.marks().steps_to_drop());
        }
        CHECK(logs.counts() == (returns ? std::array{0, 4, 0} : std::array{0, 0, 3}));
    }
}

}  // namespace fulmar::cluster::marks_test
