// The work that a restart would repeat, and the snapshots that a replica takes to keep it short.
#include <cstdlib>
#include <filesystem>

#include "drivers/sequencer_runtime/snapshot_folder.h"
#include "follower_scene.h"
#include "sequencer/client/replica/hosted_replica.h"
#include "sequencer/client/replica/work_meter.h"
#include "tests/temporary_directory.h"

namespace fulmar::sequencer::test::quick_start_test {

using drivers::SnapshotFolder;

/// Returns the folder of a replica to which systemd has given this STATE_DIRECTORY.
Result<std::unique_ptr<SnapshotFolder>> folder_of_unit(const std::string& state, std::uint32_t version = 1) {
    ::setenv("STATE_DIRECTORY", state.c_str(), 1);  // NOLINT(concurrency-mt-unsafe)
    auto folder = SnapshotFolder::of_unit(version);
    ::unsetenv("STATE_DIRECTORY");  // NOLINT(concurrency-mt-unsafe)
    return folder;
}

/// A replica whose only folder is that of its unit.
struct Deployed : fulmar::test::TemporaryDirectory, ReplicaPartsScene {
    Deployed() { shared.store = folder_of_unit(path() + "/fulmar-replica-engine").value(); }

    [[nodiscard]] RestartReport restart() const { return told().restart.value(); }
    void ask() {
        snapshots.on_answer({.asks_quick_snapshot = true});
        take_due();
    }
};

TEST_CASE("work meter: the work after an index is never too low, and hardly too high") {
    WorkMeter meter;
    CHECK(meter.after(0) == Duration{});
    constexpr std::uint64_t kLast = 200'000;  // The marks are thinned out many times.
    for (std::uint64_t index = 1; index <= kLast; ++index) {
        meter.add(milliseconds(1));
        meter.mark(index);
    }
    for (std::uint64_t index = 0; index <= kLast; index += 1 + (kLast - index) / 50) {
        CAPTURE(index);
        const Duration work = milliseconds(static_cast<std::int64_t>(kLast - index));
        CHECK(meter.after(index) >= work);
        CHECK(meter.after(index) <= work + work / 6 + milliseconds(10));
    }
    meter.add(seconds(3));
    CHECK(meter.after(kLast) == seconds(3));
}

TEST_CASE("quick start: only a replica's unit has a folder, and it has one for each version") {
    const fulmar::test::TemporaryDirectory directory;
    CHECK(folder_of_unit("").value() == nullptr);
    CHECK(folder_of_unit(directory.path() + "/other").value() == nullptr);
    CHECK(std::filesystem::is_empty(directory.path()));

    const std::string state = directory.path() + "/fulmar-replica-bank";
    const auto folder = folder_of_unit(state + ":" + directory.path() + "/second", 2).value();
    REQUIRE(folder != nullptr);
    CHECK(folder->is_for_quick_starts());
    CHECK(folder->path_of("x") == state + "/quick-start.v2/x");
    CHECK_FALSE(folder_of_unit(state, 2));
    CHECK(folder_of_unit(state, 3).value() != nullptr);
    CHECK_FALSE(SnapshotFolder::lock(directory.path() + "/own").value()->is_for_quick_starts());
}

TEST_CASE_FIXTURE(Deployed, "quick start: a snapshot is taken only when asked for, and is not uploaded") {
    shared.work.add(seconds(12));
    shared.work.mark(2);
    take_due(shared.options.snapshot_interval * 2);
    CHECK(shared.store->names().empty());
    CHECK(restart() == RestartReport{seconds(12), {}, QuickSnapshots::kAble});
    ask();
    CHECK(shared.store->names() == std::vector{snapshot_name(2, suffix_for(shared.options.build))});
    CHECK_FALSE(taker.is_uploading());
    CHECK_FALSE(told().is_taking);
    CHECK(restart() == RestartReport{{}, {}, QuickSnapshots::kResting});
}

TEST_CASE_FIXTURE(Deployed, "quick start: a replica rests nine times as long as its snapshot took") {
    application.on_snapshot = [this] {
        CHECK(restart().quick == QuickSnapshots::kTaking);
        stage.run(milliseconds(200));
    };
    ask();
    CHECK(restart().pause == milliseconds(200));
    apply(log.tick());
    stage.run(milliseconds(1799));
    ask();
    CHECK(shared.store->names().size() == 1);
    stage.run(milliseconds(1));
    ask();
    CHECK(shared.store->names().size() == 2);
}

TEST_CASE_FIXTURE(Deployed, "quick start: a replica takes none without a folder, or when it is doubted") {
    SUBCASE("without a folder") {
        shared.store = SnapshotFolder::temporary();
        CHECK(restart().quick == QuickSnapshots::kNoFolder);
    }
    SUBCASE("doubted") {
        snapshots.doubt();
    }
    snapshots.on_answer({.asks_quick_snapshot = true});
    CHECK(snapshots.due() == ReplicaSnapshots::Due::kNone);
}

TEST_CASE_FIXTURE(Deployed, "quick start: a withdrawal deletes these snapshots") {
    ask();
    CHECK(told().quick_start == 2);
    snapshots.doubt();
    CHECK(shared.store->names().empty());
    CHECK(told().quick_start == 0);
}

TEST_CASE("quick start: only its build begins with it, and only while the replicas have not differed") {
    const SnapshotCandidate file{
        {.application = 1, .version = 1, .place = {640, 10}}, snapshot_name(10, suffix_for("a"))};
    Registration registration{.application = 1};
    CHECK(why_no_quick_start(file, registration, "a").empty());
    CHECK_FALSE(why_no_quick_start(file, registration, "b").empty());
    CHECK_FALSE(why_no_quick_start({file.snapshot, snapshot_name(10, "")}, registration, "a").empty());
    SUBCASE("a dispute") {
        registration.is_disputed = true;
    }
    SUBCASE("a doubt of an earlier snapshot") {
        registration.doubts = {{.index = 9, .state_hash = 7}};
    }
    SUBCASE("a later acceptance") {
        registration.rules.apply({ChangeKind::kAccepted, 1, 1, 12, 768, 768});
    }
    SUBCASE("a withdrawal") {
        registration.withdrawn_at = 10;
    }
    CHECK_FALSE(why_no_quick_start(file, registration, "a").empty());
}

TEST_CASE("quick start: a replica that diverges deletes these snapshots") {
    const fulmar::test::TemporaryDirectory directory;
    FollowerOptions options;
    options.writes = false;
    options.from_start = true;  // It then loads without a leader.
    FollowerScene scene(options);
    HostedReplica hosted(scene.shared, "engine", 1, scene.application);
    ClusterWait wait;
    hosted.prepare(scene.taker);
    for (int polls = 0; hosted.state() != HostedReplica::State::kLoaded; ++polls) {
        REQUIRE(polls < 10);
        (void)hosted.load(scene.stage.now(), scene.taker, wait);
    }
    hosted.on_feed_opened();
    scene.shared.store = folder_of_unit(directory.path() + "/fulmar-replica-engine").value();
    SnapshotStore& store = *scene.shared.store;
    store.store(store.create().value(), 1, "");
    store.wait();
    scene.apply(scene.log.open("engine", SourceKind::kGroup));
    (void)hosted.write(scene.stage.now(), 1, true);
    REQUIRE(store.names().size() == 1);
    scene.apply(scene.log.batch(1, 1, {{"not its own"}}));
    (void)hosted.write(scene.stage.now(), 1, true);
    CHECK(std::filesystem::is_empty(store.path_of("")));
}

}  // namespace fulmar::sequencer::test::quick_start_test
