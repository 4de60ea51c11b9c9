#include "sequencer/client/feed_timing.h"

#include <doctest/doctest.h>

using fulmar::milliseconds;
using fulmar::seconds;
using fulmar::sequencer::FeedTiming;

TEST_CASE("feed timing: a fast answer leaves the timeouts at their minimum") {
    FeedTiming timing;
    timing.on_replay_started(milliseconds(1));
    CHECK(timing.round_trip() == milliseconds(30));
    CHECK(timing.gap(0) == milliseconds(30));
    CHECK(timing.answer(1) == milliseconds(60));
    CHECK(timing.stall(true, 0) == milliseconds(90));
    CHECK(timing.probe() == milliseconds(150));
    CHECK(timing.live_image() == milliseconds(210));
    CHECK(FeedTiming::kResendInterval < timing.answer(0));
}

TEST_CASE("feed timing: a starting reader waits long for its first replay") {
    FeedTiming timing;
    CHECK(timing.answer(1) == milliseconds(500));
    CHECK(timing.gap(0) == milliseconds(30));
    timing.on_joined();
    CHECK(timing.answer(1) == milliseconds(60));
}

TEST_CASE("feed timing: the timeouts follow the measured round trip") {
    FeedTiming timing;
    timing.on_replay_started(milliseconds(200));
    timing.on_joined();
    CHECK(timing.gap(0) == milliseconds(200));
    CHECK(timing.answer(1) == milliseconds(400));
    CHECK(timing.stall(true, 0) == milliseconds(260));
    CHECK(timing.probe() == milliseconds(320));
    CHECK(timing.live_image() == milliseconds(380));
    timing.on_replay_started(milliseconds(100));
    CHECK(timing.round_trip() == milliseconds(150));
}

TEST_CASE("feed timing: one very slow answer has a bounded effect, which fades") {
    FeedTiming timing;
    timing.on_replay_started(seconds(3'600));
    CHECK(timing.round_trip() == FeedTiming::kRoundTripMax);
    for (int i = 0; i < 5; ++i) {
        timing.on_replay_started(milliseconds(1));
    }
    CHECK(timing.round_trip() < milliseconds(40));
}

TEST_CASE("feed timing: a replay at the end of a quiet log outlasts a tick") {
    CHECK(FeedTiming().stall(false, 0) > FeedTiming::kTick);
}

TEST_CASE("feed timing: each failure doubles a timeout, up to a limit") {
    FeedTiming timing;
    timing.on_joined();
    CHECK(timing.gap(2) == milliseconds(120));
    CHECK(timing.answer(3) == milliseconds(240));
    CHECK(timing.stall(true, 1) == milliseconds(180));
    CHECK(timing.gap(1'000) == seconds(1));
    CHECK(timing.answer(1'000) == seconds(4));
    CHECK(timing.stall(true, 1'000) == seconds(2));
    CHECK(timing.stall(false, 1'000) == seconds(8));
}
