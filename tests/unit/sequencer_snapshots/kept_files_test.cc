// Which applications' snapshots a member takes to be there, and which it removes.
#include "sequencer/snapshots/listed_snapshots.h"
#include "tests/unit/sequencer_snapshots/files_scene.h"

namespace sequencer_snapshots_tests {

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;
using drivers::MemoryDisk;
using Holding = KeptFiles::Holding;

TEST_CASE("snapshot key: only the names that members give are parsed") {
    const SnapshotKey key{7, 3, 123'456'789'012};
    CHECK(SnapshotKey::parse(key.file_name()) == key);
    for (const char* name : {"application-07-v3-1.snapshot", "application-7-v3-1.snapshot.new",
             "application-7-v3", "application--7-v3-1.snapshot", "application-99999999999-v3-1.snapshot",
             "state-1.snapshot", ""}) {
        CHECK_FALSE(SnapshotKey::parse(name));
    }
}

TEST_CASE("kept files: a start checks what is wanted, and removes only leftovers") {
    MemoryDisk disk;
    const Sample whole = sample(1, 512 * 1024);
    Sample changed = sample(2);
    const Sample cut = sample(3);
    const Sample unlisted = sample(4);
    changed.bytes[77] ^= std::byte{1};
    put(disk, whole.snapshot.file_name(), whole.bytes);
    put(disk, changed.snapshot.file_name(), changed.bytes);
    put(disk, cut.snapshot.file_name(), std::span(cut.bytes).first(100));
    put(disk, unlisted.snapshot.file_name(), unlisted.bytes);
    put(disk, unfinished_file_name("sent-3"), cut.bytes);
    put(disk, "notes.new", cut.bytes);

    FilesScene scene(disk);
    scene.wanted = {whole.snapshot, changed.snapshot, cut.snapshot};
    CHECK(scene.files.holding(whole.snapshot) == Holding::kUnknown);
    scene.run();
    CHECK(scene.files.holding(whole.snapshot) == Holding::kHeld);
    CHECK(scene.files.holding(changed.snapshot) == Holding::kMissing);
    CHECK(scene.files.holding(cut.snapshot) == Holding::kMissing);
    CHECK(scene.files.use(SnapshotKey::of(changed.snapshot), scene.now) == Holding::kMissing);
    CHECK(scene.files.holding(sample(5).snapshot) == Holding::kMissing);
    CHECK(scene.errors.size() == 2);
    CHECK(names_on(disk).size() == 5);
    CHECK(names_on(disk).back() == "notes.new");

    put(disk, unfinished_file_name("fetched"), sample(2).bytes);
    const auto arrival = scene.files.take_in(
        unfinished_file_name("fetched"), changed.snapshot, FileContent::of(changed.snapshot));
    scene.run();
    CHECK(arrival->is_done);
    CHECK(scene.files.holds(changed.snapshot));
    CHECK(bytes_on(disk, changed.snapshot.file_name()) == sample(2).bytes);
}

TEST_CASE("kept files: a new file counts by the sum of what has arrived, and is read back later") {
    MemoryDisk disk;
    FilesScene scene(disk);
    scene.run();
    const Sample one = sample(1);
    const std::string name = unfinished_file_name("fetched");
    scene.wanted = {one.snapshot};

    put(disk, name, sample(2).bytes);
    const auto damaged = scene.files.take_in(name, one.snapshot, FileContent::of(sample(2).snapshot));
    scene.run();
    CHECK((damaged->is_done && damaged->error));
    CHECK(names_on(disk).empty());

    put(disk, name, sample(2).bytes);  // The disk has not stored what it was given.
    (void)scene.files.take_in(name, one.snapshot, FileContent::of(one.snapshot));
    scene.run();
    CHECK(scene.files.holds(one.snapshot));
    scene.run(10'500);
    CHECK_FALSE(scene.files.holds(one.snapshot));
}

TEST_CASE("kept files: damage is found after somebody has read the file") {
    MemoryDisk disk;
    Sample one = sample(1);
    put(disk, one.snapshot.file_name(), one.bytes);
    FilesScene scene(disk);
    scene.wanted = {one.snapshot};
    scene.run();
    one.bytes.back() ^= std::byte{1};
    put(disk, one.snapshot.file_name(), one.bytes);
    CHECK(scene.files.use(SnapshotKey::of(one.snapshot), scene.now) == Holding::kHeld);
    scene.run(1'500);
    CHECK_FALSE(scene.files.holds(one.snapshot));
}

TEST_CASE("kept files: a file goes only when the log can no longer list it") {
    MemoryDisk disk;
    const Sample one = sample(1);
    put(disk, one.snapshot.file_name(), one.bytes);
    FilesScene scene(disk);
    scene.run();
    scene.files.condemn_unwanted(1'000);
    scene.applied_until = 999;
    scene.run();
    REQUIRE(names_on(disk).size() == 1);

    SUBCASE("the log does not list it") {
        scene.applied_until = 1'000;
        scene.run();
        CHECK(names_on(disk).empty());
    }
    SUBCASE("the log lists it, and a later loss of the entry needs a new word of the leader") {
        scene.wanted = {one.snapshot};
        scene.applied_until = 1'000;
        scene.run();
        scene.wanted.clear();
        scene.run();
        CHECK(names_on(disk).size() == 1);
    }
    SUBCASE("a reader delays it, but not for ever") {
        scene.wanted = {one.snapshot};
        scene.run();
        scene.wanted.clear();
        scene.run(1);
        scene.files.condemn_unwanted(0);
        int seconds_read = 0;
        for (; scene.files.use(SnapshotKey::of(one.snapshot), scene.now) == Holding::kHeld; ++seconds_read) {
            REQUIRE(seconds_read < 100);
            scene.run(900);
        }
        CHECK(seconds_read > 50);
    }
}

namespace {

class FixedLedger final : public SnapshotLedger {
  public:
    std::vector<ClaimedApplication> kept;

  private:
    [[nodiscard]] std::span<const ClaimedApplication> applications() const override { return kept; }
    [[nodiscard]] std::int64_t claimed_from() const override { return 0; }
    Status may_keep(const KeptSnapshot&, std::string_view, std::span<const std::byte>) override {
        return Done{};
    }
    bool log_kept(const KeptSnapshot&) override { return false; }
};

}  // namespace

TEST_CASE("listed snapshots: a member keeps its log from the snapshots that it holds itself") {
    MemoryDisk disk;
    const Sample held = sample(20);
    put(disk, held.snapshot.file_name(), held.bytes);
    FilesScene scene(disk);
    scene.wanted = {held.snapshot};
    scene.run();
    FixedLedger ledger;
    ListedSnapshots listed;
    Rules rules;
    const auto needed = [&](const std::vector<KeptSnapshot>& kept, std::int64_t log_begin) {
        ledger.kept = {{.id = 1, .rules = rules}, {.id = 2}};
        for (const KeptSnapshot& each : kept) {
            ledger.kept[each.application - 1].snapshots.push_back(each);
        }
        listed.read(ledger);
        return log_needed_for_lacked(ledger, scene.files, log_begin);
    };
    CHECK(needed({sample(10).snapshot, held.snapshot}, 0) == INT64_MAX);
    CHECK(needed({held.snapshot, sample(30, 9'000).snapshot}, 0) == 2'000);
    CHECK(listed.held_digest(scene.files) != listed.digest());
    CHECK(listed.reserve() == 9'000);
    const KeptSnapshot of_another = sample(5, 100, 2).snapshot;
    CHECK(needed({held.snapshot, of_another}, 500) == 0);
    CHECK(needed({held.snapshot, of_another}, 501) == INT64_MAX);
    CHECK(listed.reserve() == 5'100);
    CHECK(needed({held.snapshot}, 0) == INT64_MAX);
    CHECK(listed.held_digest(scene.files) == listed.digest());
    // No replica can start from the snapshot of a version that hands over.
    rules.apply({ChangeKind::kBegun, 1, 2, 20, 1'900, 1'900});
    CHECK(needed({sample(10).snapshot, held.snapshot}, 0) == 0);
}

}  // namespace sequencer_snapshots_tests
