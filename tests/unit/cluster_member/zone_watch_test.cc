// How far each zone is behind, whether it could take over, and when that becomes a trouble.
#include "cluster_member/health/zone_watch.h"

#include <array>

#include <doctest/doctest.h>

#include "fulmar/sbe/decoder.h"
#include "health/verdict.h"

namespace fulmar::cluster::zone_test {

/// Members 0 to 2 vote in the zone `main`, and members 3 to 5 learn in `standby`. Member 0 leads.
struct TwoZones {
    static constexpr Duration kStep = milliseconds(20);

    TwoZones() {
        for (std::int32_t id = 0; id < 6; ++id) {
            view.members.push_back({.id = id,
                .zone = id < 3 ? "main" : "standby",
                .is_voter = id < 3,
                .leads = id == 0,
                .answers = true,
                .is_complete = true,
                .position = 0,
                .round_trip = milliseconds(id < 3 ? 0 : 17 + id)});
        }
        run(kStep, 0);
    }

    /// Each step commits so many events. A member that answers acknowledges them one step later.
    void run(Duration time, std::uint64_t events) {
        for (const Instant until = end.at + time; end.at < until;) {
            for (ZoneWatch::MemberView& member : view.members) {
                member.position = member.answers ? end.position : member.position;
            }
            end = {
                end.at + kStep, end.position + static_cast<std::int64_t>(events) * 64, *end.index + events};
            watch.note(end);
            zones = watch.judge(view);
        }
    }
    void set_line(bool is_up) {
        for (ZoneWatch::MemberView& member : view.members) {
            member.answers = is_up || member.is_voter;
        }
    }
    [[nodiscard]] const ZoneHealth& standby() const { return zones.at(1); }

    ZoneWatch watch;
    ZoneWatch::View view{.required = {"bank"}, .replicas = {{"bank", "a", 0, false}, {"bank", "d", 3, true}}};
    ZoneWatch::Mark end{.index = 0};
    std::vector<ZoneHealth> zones;
};

TEST_CASE_FIXTURE(TwoZones, "zones: the log in transit is a lag, but no trouble") {
    run(seconds(8), 10);
    CHECK(zones.at(0).time_behind == Duration{});
    CHECK(standby().indexes_behind == 10U);
    CHECK(standby().time_behind == kStep);
    CHECK(standby().round_trip == milliseconds(22));
    CHECK(standby().standbys.size() == 1);
    CHECK(troubles_of(standby()).empty());

    run(seconds(8), 0);
    CHECK(standby().indexes_behind == 0U);
    CHECK(standby().time_behind == Duration{});
    run(kStep, 1);
    CHECK(standby().time_behind == kStep);  // The idle time does not count.
}

TEST_CASE_FIXTURE(TwoZones, "zones: the lag grows while the line is cut, and the verdict has one cause") {
    run(seconds(1), 10);
    run(kStep, 0);
    set_line(false);
    run(seconds(4), 10);
    CHECK(troubles_of(standby()).empty());
    run(seconds(3), 10);
    CHECK(standby().is_behind);
    CHECK(standby().is_not_ready);
    run(seconds(53), 10);  // The marks are thinned out meanwhile.
    CHECK(standby().time_behind == seconds(60));
    CHECK(standby().indexes_behind == 30'000U);
    CHECK_FALSE(standby().round_trip);

    health::Troubles troubles = troubles_of(standby());
    for (const char* member : {"2", "3", "4", "5"}) {
        troubles.push_back({health::Kind::kUnreachable, member});
    }
    const health::Verdict verdict = health::verdict_of(troubles);
    REQUIRE(verdict.others.size() == 1);
    CHECK(verdict.cause->trouble.subject == "2");
    CHECK(verdict.others.front().kind == health::Kind::kZoneNotReady);
    CHECK_FALSE(verdict.cause->stops);

    view.members.at(4).position = end.position - 64 * 15'000;
    run(kStep, 0);
    CHECK(standby().indexes_behind >= 15'000U);
    CHECK(standby().indexes_behind < 18'000U);
    set_line(true);
    run(kStep, 0);
    CHECK(troubles_of(standby()).empty());
}

TEST_CASE_FIXTURE(
    TwoZones, "zones: a takeover needs a majority, the snapshots and each required application") {
    view.members.at(3).answers = false;
    view.members.at(4).is_complete = false;
    run(kStep, 1);
    CHECK(standby().lack == ZoneLack::kNone);
    view.replicas.pop_back();
    run(kStep, 1);
    CHECK(standby().lack_text() == "it has no live replica of 'bank'");
    view.members.at(5).is_complete = false;
    run(kStep, 1);
    CHECK(standby().lack == ZoneLack::kSnapshots);
    view.members.at(4).answers = false;
    run(kStep, 1);
    CHECK(standby().lack == ZoneLack::kMembers);
}

TEST_CASE_FIXTURE(TwoZones, "zones: one that answers is not ready with other logins, or without progress") {
    view.members.at(4).lacks_logins = true;
    run(kStep, 1);
    CHECK(standby().lack == ZoneLack::kLogins);
    view.members.at(4).lacks_logins = false;
    run(kStep, 1);
    CHECK(standby().lack == ZoneLack::kNone);
    watch.note({end.at + seconds(2), end.position + 64, end.index});
    CHECK(watch.judge(view).at(1).lack == ZoneLack::kLog);
}

TEST_CASE_FIXTURE(TwoZones, "zones: one is not ready while all its replicas of an application stay behind") {
    view.replicas.back().is_behind = true;
    run(seconds(6), 1);
    CHECK(standby().lack == ZoneLack::kSlowReplica);
    health::Troubles troubles = troubles_of(standby());
    REQUIRE(troubles.size() == 1);
    CHECK(words_for(troubles[0]).text.find("its replica of 'bank' stays behind: see what slows") !=
          std::string::npos);
    troubles.push_back({health::Kind::kReplicaBehind, "bank"});
    CHECK(health::verdict_of(troubles).others.empty());

    view.replicas.push_back({"bank", "e", 4, true});
    run(kStep, 1);
    CHECK(standby().lack == ZoneLack::kNone);
}

TEST_CASE_FIXTURE(TwoZones, "zones: a replica that has ended stays listed until another runs there") {
    view.replicas.pop_back();
    run(seconds(1), 1);
    REQUIRE(standby().gone.size() == 1);
    CHECK(standby().gone.front().name == "d");
    view.replicas.push_back({"bank", "e", 3, true});
    run(kStep, 1);
    CHECK(standby().gone.empty());
}

TEST_CASE_FIXTURE(TwoZones, "zones: the leader's zone has no trouble, and a new leader waits again") {
    view.replicas.clear();
    run(seconds(6), 1);
    CHECK(zones.at(0).lack == ZoneLack::kReplica);
    CHECK_FALSE(zones.at(0).is_not_ready);
    CHECK(standby().is_not_ready);
    watch.forget_zones();
    run(seconds(4), 1);
    CHECK_FALSE(standby().is_not_ready);

    view.members.erase(view.members.begin(), view.members.begin() + 3);
    run(seconds(6), 1);
    CHECK_FALSE(zones.at(0).is_not_ready);  // It is the only zone.
}

TEST_CASE_FIXTURE(TwoZones, "zones: a zone that has acknowledged nothing is behind by an unknown amount") {
    set_line(false);
    for (ZoneWatch::MemberView& member : view.members) {
        member.position = -1;
    }
    run(seconds(6), 1);

    std::array<std::byte, 512> buffer{};
    sbe::Encoder<ZonesAnswer> answer(buffer);
    encode_zones(answer, {standby()});
    const auto told = sbe::Decoder<ZonesAnswer>::decode(answer.finish().value());
    REQUIRE(told);
    REQUIRE(told->group<"zones">().size() == 1);
    for (const auto zone : told->group<"zones">()) {
        CHECK(zone.get<"timeBehind">() == -1);
        CHECK(zone.get<"isBehind">() == 1);
        CHECK(zone.group<"members">().size() == 3);
        CHECK(zone.data<"name">() == "standby");
        CHECK(zone.data<"lack">() == "too few of its members answer");
    }
}

}  // namespace fulmar::cluster::zone_test
