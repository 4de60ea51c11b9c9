#include "transport/schedule.h"

#include <algorithm>
#include <array>
#include <optional>

#include <doctest/doctest.h>

#include "base/prng.h"

using namespace fulmar;

namespace {

struct Stream {
    transport::Turn turn;
    std::optional<Instant> rests_until;  // what the schedule is to know
    Duration slack;

    [[nodiscard]] Instant latest_turn(Instant due) const { return due + slack; }
};

using Schedule = transport::Schedule<Stream>;

}  // namespace

TEST_CASE("schedule: a stream rests until it is due or woken") {
    Schedule schedule;
    Stream stream;
    schedule.add(stream);
    CHECK(schedule.active().size() == 1);
    schedule.rest(stream, Instant{100});
    CHECK(schedule.active().empty());
    CHECK(schedule.next_due(Instant{99}) == nullptr);
    CHECK(schedule.next_due(Instant{100}) == &stream);
    schedule.wake(stream);
    CHECK(schedule.next_due(Instant{100}) == nullptr);
    schedule.wake(stream);
    CHECK(schedule.active().size() == 1);
    schedule.rest(stream, Instant{200});
    schedule.remove(stream);
    CHECK(schedule.size() == 0);
    CHECK(schedule.next_due(Instant::never()) == nullptr);
}

TEST_CASE("schedule: a sleeper uses a stream's slack only until another stream must be served") {
    Schedule schedule;
    CHECK(schedule.last_moment() == Instant::never());
    Stream idle{.slack = nanoseconds(50)};
    Stream urgent;
    schedule.add(idle);
    schedule.add(urgent);
    schedule.rest(idle, Instant{100});
    CHECK(schedule.last_moment() == Instant{150});
    schedule.rest(urgent, Instant{120});
    CHECK(schedule.last_moment() == Instant{120});
    CHECK(schedule.first_due() == Instant{100});
}

TEST_CASE("schedule: many streams that are due together wake one by one, and none later than the bound") {
    std::array<Stream, 1000> streams;
    Schedule schedule;
    const Instant due = Instant{} + seconds(1);
    for (Stream& stream : streams) {
        schedule.add(stream);
        schedule.rest(stream, due);
    }
    schedule.wake_due(due - Duration{1});
    CHECK(schedule.active().empty());
    schedule.wake_due(due);
    schedule.wake_due(due + Schedule::kWakeInterval / 2);
    CHECK(schedule.active().size() == 1);
    schedule.wake_due(due + Schedule::kWakeInterval);
    CHECK(schedule.active().size() == 2);
    // A stall leaves all of them late.
    const Instant resumed = due + seconds(1);
    schedule.wake_due(resumed);
    CHECK(schedule.active().size() == 2 + Schedule::kLatePerCall);
    schedule.wake_due(resumed + Schedule::kCatchUpMax - Duration{1});
    CHECK(schedule.active().size() == 2 + 2 * Schedule::kLatePerCall);
    schedule.wake_due(resumed + Schedule::kCatchUpMax);
    CHECK(schedule.active().size() == streams.size());
}

TEST_CASE("schedule: a few streams wake as soon as they are due") {
    std::array<Stream, Schedule::kFew> streams;
    Schedule schedule;
    for (Stream& stream : streams) {
        schedule.add(stream);
        schedule.rest(stream, Instant{100});
    }
    schedule.wake_due(Instant{100});
    CHECK(schedule.active().size() == streams.size());
}

TEST_CASE("schedule: whatever is done to it, those that are due come first and none is lost") {
    base::Prng prng(7);
    std::array<Stream, 50> streams;
    Schedule schedule;
    for (Stream& stream : streams) {
        schedule.add(stream);
    }
    Instant now;
    for (int step = 0; step < 20'000; ++step) {
        now = now + Duration{prng.between(0, 3)};
        Stream& stream = streams.at(static_cast<std::size_t>(prng.between(0, 49)));
        if (stream.rests_until) {
            schedule.wake(stream);
            stream.rests_until.reset();
        } else {
            stream.rests_until = now + Duration{prng.between(1, 100)};
            schedule.rest(stream, *stream.rests_until);
        }
        while (Stream* due = schedule.next_due(now)) {
            REQUIRE(due->rests_until);
            CHECK(*due->rests_until <= now);
            schedule.wake(*due);
            due->rests_until.reset();
        }
        const auto resting = std::count_if(streams.begin(), streams.end(),
            [&](const Stream& each) { return each.rests_until && *each.rests_until > now; });
        REQUIRE(schedule.active().size() + static_cast<std::size_t>(resting) == streams.size());
    }
    std::size_t seen = 0;
    schedule.for_each([&seen](Stream&) { ++seen; });
    CHECK(seen == streams.size());
}
