// What a sequencer's counters show and what its leader warns of.
#include "sequencer/leader/status/monitor.h"

#include "base/bytes.h"
#include "cluster_member/member_counters.h"
#include "health/verdict.h"
#include "sequencer/leader/status/service_troubles.h"
#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {
namespace {

/// A gateway and one replica of an application that has answered.
class Monitored : public LeaderScene {
  public:
    Monitored() {
        leader_options.away_max = milliseconds(100);
        options.on_error = [this](const Error& error) { said.push_back(error.message); };
        write(replica, 1, {"first"});
        run(milliseconds(5));
        report(replica, applied.index());
        watch(milliseconds(120));
    }

    const TestWriter gateway = open("gate");
    const TestWriter replica = open("engine", SourceKind::kGroup, "a");
    Monitor::Facts facts{.leads = true, .log = {.end = 1 << 20, .allowed = 100 << 20}};
    std::vector<std::string> said;

    void watch(Duration duration = milliseconds(60)) {
        for (const Instant end = now() + duration; now() < end;) {
            run(milliseconds(1));
            if (monitor_.is_due(now(), facts.leads)) {
                monitor_.update(now(), facts);
            }
        }
    }
    /// Returns whether the update has further steps.
    bool take_step() {
        monitor_.take_step(now(), facts);
        return monitor_.is_due(now(), facts.leads);
    }
    /// The value of the one counter with this type and name.
    std::int64_t value(std::int32_t type_id, std::string_view name = "") {
        std::vector<std::int64_t> values;
        client().counters().for_each([&](const observe::CounterView& counter) {
            if (counter.type_id == type_id && name_in(counter.key) == name) {
                values.push_back(counter.value);
            }
        });
        REQUIRE(values.size() == 1);
        return values.front();
    }
    template <class State>
    bool shows(std::int32_t type_id, State state, std::string_view name = "") {
        return value(type_id, name) == static_cast<std::int64_t>(state);
    }
    void announce_standby(std::string_view name, std::uint32_t version, std::uint64_t handled) {
        say(encode<Standby>([&](auto& standby) {
            standby.template set<"applied">(handled).template set<"version">(version);
            standby.template data<"application">("engine");
            standby.template data<"replica">(name);
        }));
    }
    void tell_snapshot(std::int64_t position) {
        say(encode<Snapshot>([&](auto& snapshot) {
            snapshot.template set<"clusterSessionId">(replica.session)
                .template set<"source">(replica.source)
                .template set<"position">(position);
            snapshot.template data<"replica">("a");
        }));
    }

  private:
    static std::string_view name_in(std::span<const std::byte> key) {
        return {reinterpret_cast<const char*>(key.data()) + kNameInKey,
            base::load_le<std::uint32_t>(key.data(), kNameLengthInKey)};
    }

    Monitor monitor_{options, client(), applied, leader};
};

}  // namespace

using namespace counter_type;

TEST_CASE("monitor: different names get different counters") {
    CHECK(name_in_counter("bär") == "bär");
    CHECK(name_in_counter("a\n") == "a\\x0a");
    const std::string stem(kNameInKeyMax, 'x');
    CHECK(name_in_counter(stem) == stem);
    CHECK(name_in_counter(stem + "a").size() == kNameInKeyMax);
    CHECK(name_in_counter(stem + "a") != name_in_counter(stem + "b"));
}

TEST_CASE("monitor: an update in steps counts each gateway once, and begins again when the lead is lost") {
    Monitored at;
    for (int i = 0; i < 40; ++i) {
        (void)at.open("gate-" + std::to_string(i));
    }
    int steps = 1;
    for (; at.take_step(); ++steps) {
        CHECK(at.value(kGatewaysOpen) == 1);
    }
    CHECK(steps > 3);
    CHECK(at.value(kGatewaysOpen) == 41);

    REQUIRE(at.take_step());
    at.facts.leads = false;
    while (at.take_step()) {
    }
    CHECK(at.value(kInputs) == -1);
    CHECK(at.value(kGatewaysOpen) == -1);
}

TEST_CASE("monitor: an application that goes away shows, and so does each refused message") {
    Monitored at;
    CHECK(at.shows(kInputs, InputState::kTaken));
    CHECK(at.value(kReplicasLive, "engine") == 1);
    CHECK(at.value(kGatewaysOpen) == 1);
    CHECK(at.said.empty());
    at.disconnect(at.replica.session);
    at.watch(milliseconds(300));
    at.write(at.gateway, 1, {"one", "two"});
    at.watch();
    CHECK(at.shows(kInputs, InputState::kRefused));
    CHECK(at.value(kInputsStoppedMs) >= 250);
    CHECK(at.value(kMessagesRefused) == 2);
    CHECK(at.shows(kApplicationState, ApplicationState::kAway, "engine"));
    CHECK(at.value(kApplicationAwaited, "engine") == 1);
    CHECK(at.value(kReplicasLive, "engine") == 0);
    CHECK(at.shows(kSequencerIndex, at.applied.index()));
    REQUIRE(at.said.size() == 1);
    CHECK(at.said[0].starts_with("gateways' messages are refused after index"));
    CHECK(at.said[0].ends_with("`fulmar sequencer halt engine`"));
    at.disconnect(at.gateway.session);
    at.watch();
    CHECK(at.shows(kGatewayState, GatewayState::kGone, "gate"));
    CHECK(at.value(kGatewaysGone) == 1);
}

TEST_CASE("monitor: refused requests stop the service, also before the application's first answer") {
    Monitored at;
    const auto headline = [&at] {
        at.watch(milliseconds(300));
        return headline_of(
            health::verdict_of(service_troubles(at.applied, Claims(), at.leader, at.facts.log, at.now())));
    };
    const TestWriter silent = at.open("bank", SourceKind::kGroup, "a");
    at.disconnect(silent.session);
    CHECK(headline() == "At risk");
    at.say(encode<Recipient>([&](auto& recipient) {
        recipient.template set<"clusterSessionId">(at.gateway.session)
            .template set<"source">(at.gateway.source)
            .template set<"application">(silent.source);
    }));
    CHECK(headline() == "Stopped");
    at.disconnect(at.gateway.session);
    CHECK(headline() == "Stopped");
    REQUIRE(at.leader.admission().verdict_for(silent.source) == AdmissionControl::Verdict::kRefuse);
    CHECK(at.value(kApplicationAwaited, "bank") == 1);

    at.leader.versions().on_appended("bank", {ChangeKind::kOptional, 1, 1, at.applied.index(), 100, 200});
    CHECK(headline() == "At risk");
}

TEST_CASE("monitor: the leader tells of a hold only when it lasts") {
    Monitored at;
    at.leader_options.lead_max = 1;
    at.write(at.gateway, 1, {"one", "two", "three"});
    at.watch(seconds(1));
    CHECK(at.shows(kInputs, InputState::kHeld));
    CHECK(at.shows(kApplicationState, ApplicationState::kBehind, "engine"));
    CHECK(at.value(kApplicationLag, "engine") >= 3);
    CHECK(at.said.empty());
    at.watch(milliseconds(1200));
    REQUIRE(at.said.size() == 1);
    CHECK(at.said[0].find("lead-max") != std::string::npos);
}

TEST_CASE("monitor: an application without progress shows as stalled, and inputs are still taken") {
    Monitored at;
    at.write(at.gateway, 1, {"one", "two"});
    at.watch(StallWatch::kStallTime - milliseconds(500));
    CHECK(at.shows(kApplicationState, ApplicationState::kRunning, "engine"));
    at.watch(seconds(1));
    CHECK(at.shows(kApplicationState, ApplicationState::kStalled, "engine"));
    CHECK(at.shows(kInputs, InputState::kTaken));
    CHECK(at.value(kApplicationAwaited, "engine") == 0);
    CHECK(at.value(kReplicasLive, "engine") == 1);

    at.report(at.replica, at.applied.index() - 1);  // It still lags, but it advances.
    at.watch();
    CHECK(at.shows(kApplicationState, ApplicationState::kRunning, "engine"));
}

TEST_CASE("monitor: an application is not stalled while a suspension keeps its reports from the leader") {
    Monitored at;
    at.write(at.gateway, 1, {"one"});
    at.is_suspended = true;
    at.offer(at.replica, 2, "waits");
    at.watch(StallWatch::kStallTime + seconds(1));
    CHECK(at.shows(kApplicationState, ApplicationState::kRunning, "engine"));
}

TEST_CASE("monitor: standbys and versions show for as long as they are announced") {
    Monitored at;
    CHECK(at.value(kVersionLowest, "engine") == -1);
    at.say(encode<ReplicaVersion>([&](auto& told) {
        told.template set<"clusterSessionId">(at.replica.session)
            .template set<"source">(at.replica.source)
            .template set<"version">(3U);
    }));
    at.announce_standby("ready", 4, 1);
    at.announce_standby("catching up", 3, 0);
    at.announce_standby("a", 3, 1);
    at.watch();
    CHECK(at.value(kStandbys, "engine") == 1);
    CHECK(at.value(kVersionLowest, "engine") == 3);
    CHECK(at.value(kVersionHighest, "engine") == 4);
    at.watch(ReplicaRoster::kStandbyTimeout + milliseconds(60));
    CHECK(at.value(kStandbys, "engine") == 0);
    CHECK(at.value(kVersionHighest, "engine") == 3);
}

TEST_CASE("monitor: it warns once at each step towards an application that cannot start") {
    Monitored at;
    CHECK(at.shows(kApplicationLog, LogClaim::kNone, "engine"));
    CHECK(at.value(kApplicationSnapshotAgeMs, "engine") == -1);
    at.facts.log.has_snapshot = true;
    at.watch(milliseconds(200));
    CHECK(at.shows(kApplicationLog, LogClaim::kWholeLog, "engine"));
    at.facts.log.end = 90 << 20;
    at.watch(milliseconds(200));
    CHECK(at.value(kLogNeeded) == 90 << 20);
    at.facts.log.begin = 1 << 20;
    at.watch(milliseconds(200));
    CHECK(at.shows(kApplicationLog, LogClaim::kLost, "engine"));
    REQUIRE(at.said.size() == 3);
    CHECK(at.said[0].starts_with("'engine' has no snapshot, so the members keep the whole log"));
    CHECK(at.said[1].starts_with("'engine' has no snapshot and needs 94.4 MB"));
    CHECK(at.said[2].find("cannot start again") != std::string::npos);
    at.tell_snapshot(89 << 20);
    at.watch(milliseconds(1200));
    CHECK(at.shows(kApplicationLog, LogClaim::kNone, "engine"));
    CHECK(at.value(kLogNeeded) == 1 << 20);
    CHECK(at.value(kApplicationSnapshotAgeMs, "engine") >= 1000);
    CHECK(at.said.size() == 3);
}

TEST_CASE("monitor: a member that loses the leadership shows only what the log says") {
    Monitored at;
    at.follow();
    at.facts.leads = false;
    at.watch(milliseconds(1));
    for (const std::int32_t type_id : {kInputs, kInputsStoppedMs, kGatewaysOpen, kGatewaysGone}) {
        CHECK(at.value(type_id) == -1);
    }
    for (std::int32_t type_id = kApplicationState; type_id <= kApplicationLag; ++type_id) {
        CHECK(at.value(type_id, "engine") == -1);
    }
    CHECK(at.value(kGatewayState, "gate") == -1);
    at.disconnect(at.replica.session);
    at.watch();
    CHECK(at.shows(kApplicationState, ApplicationState::kAway, "engine"));
}

TEST_CASE("monitor: the counts of inboxes outlast a leadership, but its gateways do not") {
    Monitored at;
    at.facts.inbox_gateways = 2'000;
    at.facts.backlogs_dropped = 3;
    at.facts.gaps = {.filled = 4, .bytes_scanned = 5'000};
    at.watch();
    CHECK(at.value(kInboxGateways) == 2'000);
    at.facts.leads = false;
    at.watch();
    CHECK(at.value(kInboxGateways) == -1);
    CHECK(at.value(kInboxBacklogsDropped) == 3);
    CHECK(at.value(kInboxGapsFilled) == 4);
    CHECK(at.value(kInboxBytesScanned) == 5'000);
}

TEST_CASE("monitor: the number of counters is bounded") {
    Monitored at;
    for (std::size_t i = 0; i < kApplicationsShownMax + 1; ++i) {
        (void)at.open("application " + std::to_string(i), SourceKind::kGroup, "a");
    }
    at.watch();
    CHECK(at.value(kSourcesNotShown) == 2);
}

TEST_CASE("monitor: a backup and an application of one name have counters of their own") {
    Monitored at;
    const RetentionView view{.is_active = true,
        .holders = {{.kind = HolderKind::kBackup, .name = "engine", .bytes = 900},
            {.name = "engine", .bytes = 10}},
        .alarms = {{RetentionAlarmKind::kFourFifths, "engine", "", true}}};
    at.facts.log.retention = &view;
    at.watch(milliseconds(200));
    CHECK(at.value(kClaimBytes, "engine") == 10);
    CHECK(at.shows(kClaimState, ClaimState::kFine, "engine"));
    CHECK(at.value(cluster::counter_type::kBackupClaimBytes, "engine") == 900);
    CHECK(at.shows(cluster::counter_type::kBackupClaimState, ClaimState::kFourFifths, "engine"));
}

}  // namespace fulmar::sequencer::test
