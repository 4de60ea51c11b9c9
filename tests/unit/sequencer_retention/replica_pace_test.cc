// Which replicas stay behind, which are asked for a quick-start snapshot, and how long a recovery would take.
#include "sequencer/retention/replica_pace.h"

#include "tests/unit/sequencer_retention/retention_scene.h"

namespace fulmar::sequencer::test::pace_test {

constexpr Duration kSetting = seconds(10);

/// Two live writers, each of which has worked for as long as the setting allows.
struct TwoWriters {
    TwoWriters() {
        for (const char* name : {"a", "b"}) {
            all.push_back({.said = {.replica = name,
                               .role = ReplicaRole::kWriter,
                               .is_live = true,
                               .restart = RestartReport{kSetting, {}, QuickSnapshots::kAble}}});
        }
    }
    /// Replica `a` handles an index each millisecond, and `b` handles it so much later.
    void run(Duration time, Duration delay) {
        for (const Instant until = now + time; now < until;) {
            now = now + kHeartbeatInterval;
            for (RegisteredReplica& each : all) {
                const Duration since =
                    now - Instant{} + seconds(1000) - (&each == &all[0] ? Duration{} : delay);
                each.said.applied = static_cast<std::uint64_t>(since.ns / milliseconds(1).ns);
                each.heard = now;
                measure_lag(all, each, all[0].said.applied, now);
            }
        }
    }
    RestartReport& restart(std::size_t replica) { return all[replica].said.restart.value(); }
    [[nodiscard]] ApplicationPace pace(std::optional<Duration> setting = kSetting) const {
        return pace_of(all, setting, now);
    }
    [[nodiscard]] std::string words() const {
        const health::Troubles troubles = pace().troubles("bank");
        return troubles.size() == 1 ? words_for(troubles[0]).text : "";
    }

    std::vector<RegisteredReplica> all;
    Instant now;
};

TEST_CASE_FIXTURE(TwoWriters, "replica pace: a replica stays behind if it is seconds late for some time") {
    run(seconds(60), seconds(1));
    CHECK(pace().behind == nullptr);
    run(seconds(5), seconds(3));
    CHECK(pace().behind == nullptr);
    run(seconds(5), seconds(3));
    CHECK(pace().behind == &all[1]);
    CHECK_MESSAGE(has(words(), "replica 'b' of"), words());
    CHECK(all[1].lag.time == seconds(3));
    SUBCASE("it catches up") {
        run(kHeartbeatInterval, {});
    }
    SUBCASE("it is an observer") {
        all[1].said.role = ReplicaRole::kObserver;
    }
    SUBCASE("it has diverged") {
        all[1].said.diverged_at = 3;
    }
    SUBCASE("it is silent") {
        now = now + seconds(3);
    }
    CHECK_FALSE(stays_behind(all[1], now));
}

TEST_CASE_FIXTURE(TwoWriters, "replica pace: a slow replica stays behind after the quick one has gone") {
    run(seconds(20), seconds(9));
    const std::uint64_t last_index = all[0].said.applied;
    all.erase(all.begin());
    measure_lag(all, all[0], last_index, now);
    CHECK(stays_behind(all[0], now));
    all[0].said.applied = last_index;
    measure_lag(all, all[0], last_index, now);
    CHECK_FALSE(stays_behind(all[0], now));
}

TEST_CASE_FIXTURE(TwoWriters, "replica pace: no writer is asked while the other has the backlog of a pause") {
    run(seconds(1), {});
    now = now + seconds(2);
    run(kHeartbeatInterval, seconds(2));
    CHECK_FALSE(is_quick_snapshot_due(all, all[0], kSetting, now));
    run(kHeartbeatInterval, {});
    CHECK(is_quick_snapshot_due(all, all[0], kSetting, now));
}

TEST_CASE_FIXTURE(TwoWriters, "replica pace: a standby that has diverged is named") {
    run(seconds(1), {});
    all[1].said.diverged_at = 3;
    CHECK(pace().diverged_standby == nullptr);
    all[1].said.role = ReplicaRole::kStandby;
    CHECK_MESSAGE(has(words(), "replica 'b' of"), words());
}

TEST_CASE_FIXTURE(
    TwoWriters, "replica pace: a replica that starts has a minute, and a quick observer sets no pace") {
    SUBCASE("a start") {
        all[1].said.is_live = false;
        run(seconds(60), seconds(100));
        CHECK_FALSE(stays_behind(all[1], now));
        run(seconds(5), seconds(100));
        CHECK(stays_behind(all[1], now));
    }
    SUBCASE("an observer") {
        all[0].said.role = ReplicaRole::kObserver;
        run(seconds(60), seconds(10));
        CHECK_FALSE(stays_behind(all[1], now));
    }
}

TEST_CASE_FIXTURE(
    TwoWriters, "replica pace: a quick-start snapshot is due after enough work, if the replica is able") {
    all[0].said.role = ReplicaRole::kStandby;
    all.pop_back();
    CHECK(is_quick_snapshot_due(all, all[0], kSetting, now));
    Duration setting = kSetting;
    SUBCASE("the setting is higher") {
        setting = kSetting + milliseconds(1);
    }
    SUBCASE("the setting is off") {
        setting = {};
    }
    SUBCASE("it rests") {
        restart(0).quick = QuickSnapshots::kResting;
    }
    SUBCASE("it is of an older build") {
        all[0].said.restart.reset();
    }
    SUBCASE("it has diverged") {
        all[0].said.diverged_at = 3;
    }
    SUBCASE("its state is disputed") {
        all[0].said.build.tied_at = 3;
    }
    CHECK_FALSE(is_quick_snapshot_due(all, all[0], setting, now));
}

TEST_CASE_FIXTURE(
    TwoWriters, "replica pace: a writer pauses for a quick start only while another one answers") {
    CHECK(is_quick_snapshot_due(all, all[0], kSetting, now));
    SUBCASE("the other is a standby") {
        all[1].said.role = ReplicaRole::kStandby;
    }
    SUBCASE("the other is its own earlier process") {
        all[1].said.replica = "a";
    }
    SUBCASE("the other catches up") {
        all[1].said.is_live = false;
    }
    SUBCASE("the other is a second late") {
        run(seconds(3), seconds(1));
    }
    SUBCASE("the other has missed heartbeats") {
        now = now + seconds(1);
    }
    SUBCASE("the other takes one") {
        restart(1).quick = QuickSnapshots::kTaking;
    }
    SUBCASE("the other takes one for the members") {
        all[1].said.is_taking = true;
    }
    CHECK_FALSE(is_quick_snapshot_due(all, all[0], kSetting, now));
}

TEST_CASE_FIXTURE(
    TwoWriters, "replica pace: a recovery takes the slowest replica's time, and six settings are long") {
    restart(1) = {seconds(60), seconds(2), QuickSnapshots::kNoFolder};
    CHECK(pace().recovery == seconds(62));
    CHECK(pace().recovers_slowly == nullptr);
    restart(1).work = seconds(61);
    CHECK(pace().recovers_slowly == &all[1]);
    CHECK_MESSAGE(has(words(), "start the replica with --snapshots"), words());
    CHECK(pace(Duration{}).recovers_slowly == nullptr);
    all[1].said.from_start = true;
    CHECK(pace().recovers_slowly == nullptr);
    all[1].said.role = ReplicaRole::kObserver;
    CHECK(pace().recovery == kSetting);
    all[0].said.restart.reset();
    CHECK_FALSE(pace().recovery);
}

TEST_CASE_FIXTURE(
    TwoWriters, "replica pace: a replica that always starts from the beginning hides no slow one") {
    all[0].said.from_start = true;
    restart(0).work = seconds(600);
    restart(1).work = seconds(100);
    CHECK(pace().recovers_slowly == &all[1]);
}

TEST_CASE_FIXTURE(TwoWriters, "replica pace: without the setting there is a warning, and no snapshot") {
    all[0].said.restart = RestartReport{seconds(60), {}, QuickSnapshots::kAble};
    CHECK(is_quick_snapshot_due(all, all[0], kSetting, now));
    CHECK_FALSE(is_quick_snapshot_due(all, all[0], std::nullopt, now));
    CHECK(pace(std::nullopt).recovers_slowly == nullptr);
    all[0].said.restart = RestartReport{seconds(61), {}, QuickSnapshots::kAble};
    CHECK(pace(std::nullopt).recovers_slowly == all.data());
}

TEST_CASE("replica pace: the leader asks one writer at a time for a quick-start snapshot") {
    RetentionScene at;
    at.retention.set_recovery_time(kSetting);
    ReplicaHeartbeat& a = at.start("engine", "a");
    a.restart = {kSetting, {}, QuickSnapshots::kAble};
    CHECK_FALSE(at.answer(a).asks_quick_snapshot);
    ReplicaHeartbeat& b = at.start("engine", "b");
    b.restart = a.restart;
    CHECK(at.answer(a).asks_quick_snapshot);
    CHECK_FALSE(at.answer(b).asks_quick_snapshot);
    a.restart = {{}, seconds(1), QuickSnapshots::kResting};
    CHECK_FALSE(at.answer(a).asks_quick_snapshot);
    CHECK(at.answer(b).asks_quick_snapshot);
    CHECK(at.retention.pace_of("engine").recovery == kSetting);
}

}  // namespace fulmar::sequencer::test::pace_test
