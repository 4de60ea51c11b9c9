// Which time a leader writes when the members' clocks agree, differ, and are set.
#include "cluster_member/health/quorum_clock.h"

#include <doctest/doctest.h>

#include "cluster_member/health/leader_time.h"

using namespace fulmar;
using namespace fulmar::cluster;

namespace {

constexpr std::int64_t kTrueOffset = 1'700'000'000'000'000'000;
constexpr Duration kDay = seconds(std::int64_t{24} * 3600);

/// The clocks of three voters, as member 0 reads them.
struct ThreeClocks {
    /// Reads a clock that is `wrong` by so much. The clock is read at the start of the round trip.
    void read(raft::MemberId member, Duration wrong, Duration round_trip = microseconds(200)) {
        const Duration taken = member == 0 ? Duration{} : round_trip;
        clocks.on_reading(member, now - taken, now, kTrueOffset + (now - taken).ns + wrong.ns);
    }
    void read_all(Duration own, Duration one, Duration two) {
        read(0, own);
        read(1, one);
        read(2, two);
    }
    /// Returns how wrong the quorum's time is.
    [[nodiscard]] Duration error() const {
        const auto offset = clocks.judge(membership, now).offset;
        REQUIRE(offset.has_value());
        return Duration{offset.value_or(0) - kTrueOffset};
    }
    [[nodiscard]] bool is_own_wrong() const { return clocks.judge(membership, now).is_own_wrong; }

    raft::Membership membership{{{0, {}, true}, {1, {}, true}, {2, {}, true}}};
    QuorumClock clocks{0};
    Instant now{seconds(100).ns};
};

bool is_near(Duration value, Duration wanted) {
    return std::abs((value - wanted).ns) <= microseconds(100).ns;
}

}  // namespace

TEST_CASE("quorum clock: a member whose clock agrees with a quorum uses it exactly") {
    ThreeClocks at;
    at.read_all(microseconds(7), microseconds(-300), kDay);
    CHECK(at.error() == microseconds(7));
    CHECK_FALSE(at.is_own_wrong());
    CHECK(is_near(at.clocks.difference(2, at.now).value_or(Duration{}), kDay - microseconds(7)));
}

TEST_CASE("quorum clock: a member with a wrong clock uses the time of the others") {
    for (const Duration wrong : {kDay, kDay * -1, seconds(2)}) {
        ThreeClocks at;
        at.read_all(wrong, {}, {});
        CHECK(is_near(at.error(), {}));
        CHECK(at.is_own_wrong());
    }
    ThreeClocks at;
    at.read_all(milliseconds(300), {}, {});
    CHECK(is_near(at.error(), {}));
    CHECK_FALSE(at.is_own_wrong());
}

TEST_CASE("quorum clock: a step forward counts when a quorum has made it") {
    ThreeClocks at;
    at.read_all({}, {}, {});
    at.now = at.now + milliseconds(100);
    at.read_all(kDay, {}, {});
    CHECK(is_near(at.error(), {}));
    at.now = at.now + milliseconds(100);
    at.read(1, kDay, milliseconds(20));
    CHECK(at.error() == kDay);
    CHECK_FALSE(at.is_own_wrong());
}

TEST_CASE("quorum clock: of two members that disagree, the earlier clock counts") {
    ThreeClocks at;
    at.read(0, kDay);
    at.read(1, {});
    CHECK(is_near(at.error(), {}));
    CHECK(at.is_own_wrong());
}

TEST_CASE("quorum clock: there is no time without a quorum of recent readings") {
    ThreeClocks at;
    at.read(0, {});
    CHECK_FALSE(at.clocks.judge(at.membership, at.now).offset);
    CHECK_FALSE(at.is_own_wrong());
    at.read(1, {});
    CHECK(at.error() == Duration{});
    at.now = at.now + QuorumClock::kReadingLife + milliseconds(1);
    at.read(0, {});
    CHECK_FALSE(at.clocks.judge(at.membership, at.now).offset);
    CHECK_FALSE(at.clocks.difference(1, at.now));
}

TEST_CASE("quorum clock: a slow round trip does not replace a fast one") {
    ThreeClocks at;
    at.read_all({}, {}, {});
    at.now = at.now + milliseconds(100);
    at.read(1, {}, milliseconds(80));
    CHECK(is_near(at.clocks.difference(1, at.now).value_or(kDay), {}));
}

TEST_CASE("quorum clock: readings that cannot be true are ignored") {
    ThreeClocks at;
    at.read(0, {});
    at.clocks.on_reading(1, at.now + seconds(1), at.now, kTrueOffset);
    at.clocks.on_reading(1, Instant{INT64_MIN}, at.now, kTrueOffset);
    at.clocks.on_reading(1, at.now, at.now, INT64_MAX);
    at.clocks.on_reading(1, at.now, at.now, INT64_MIN);
    CHECK_FALSE(at.clocks.difference(1, at.now));
}

TEST_CASE("leader time: it follows a step forward at once, and a step back by a millisecond a second") {
    LeaderTime time;
    Instant now{seconds(5).ns};
    time.aim_at(kTrueOffset);
    time.advance(now, true);
    time.aim_at(kTrueOffset + kDay.ns);
    time.advance(now, true);
    CHECK(time.at(now) == kTrueOffset + kDay.ns + now.ns);

    time.aim_at(kTrueOffset);
    const std::int64_t before = time.at(now);
    now = now + seconds(1);
    time.advance(now, true);
    CHECK(time.at(now) - before == milliseconds(999).ns);

    // A follower has written nothing, so it steps.
    time.advance(now, false);
    CHECK(time.at(now) == kTrueOffset + now.ns);
}

TEST_CASE("leader time: a new leader goes on from a log that is ahead, so timers keep firing") {
    LeaderTime time;
    Instant now{seconds(5).ns};
    time.aim_at(kTrueOffset);
    time.advance(now, true);
    const std::int64_t logged = kTrueOffset + kDay.ns;
    time.go_on_from(logged, now);
    CHECK(time.at(now) == logged);
    now = now + seconds(2);
    time.advance(now, true);
    CHECK(time.at(now) == logged + milliseconds(1998).ns);
}
