// Writers ring a doorbell while its sleeper goes to sleep, wakes, and goes to sleep again.
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "layout/doorbells.h"
#include "model_test.h"
#include "wake/wake_flag.h"

#ifndef FULMAR_MODEL_SHADOW
#error "build this against tests/model/shadow: else nothing reaches the scheduler"
#endif

using namespace fulmar::model;
using fulmar::layout::Doorbell;

namespace {

constexpr auto kRelaxed = std::memory_order_relaxed;

enum class Mistake : std::uint8_t {
    kNone,
    kLooksBeforeAnnouncing,
    kDrainsAfterLooking,
    kSleepsAreNotNumbered,
    kRingsBeforeWriting,
};

struct State {
    explicit State(Mistake planted) : plant(planted) { doorbell.show_awake(); }

    void write(std::size_t log) {
        const auto ring = [this] { doorbell.ring([this] { (void)pipe.exchange(1, kRelaxed); }); };
        if (plant == Mistake::kRingsBeforeWriting) {
            ring();
        }
        frames[log].store(1, kRelaxed);
        if (plant != Mistake::kRingsBeforeWriting) {
            ring();
        }
        has_rung[log] = true;
    }
    void look() {
        for (std::size_t log = 0; log < frames.size(); ++log) {
            is_read[log] = is_read[log] || frames[log].load(kRelaxed) == 1;
        }
    }
    /// The first sleep ends at any moment, as by a deadline. The second lasts.
    void sleep_twice() {
        for (std::uint64_t sleep = 1; sleep <= 2; ++sleep) {
            doorbell.show_awake();
            if (plant != Mistake::kDrainsAfterLooking) {
                (void)pipe.exchange(0, kRelaxed);
            }
            if (plant == Mistake::kLooksBeforeAnnouncing) {
                look();
            }
            doorbell.announce(plant == Mistake::kSleepsAreNotNumbered ? 1 : sleep);
            if (plant != Mistake::kLooksBeforeAnnouncing) {
                look();
            }
            if (plant == Mistake::kDrainsAfterLooking) {
                (void)pipe.exchange(0, kRelaxed);
            }
        }
    }

    Mistake plant;
    alignas(8) std::array<std::byte, 8> word{};
    Doorbell doorbell{word.data()};
    SimAtomic<std::uint64_t> pipe;  // The kernel's, so every access sees the newest value.
    std::array<SimAtomic<std::uint64_t>, 2> frames{};
    std::array<bool, 2> is_read{};
    std::array<bool, 2> has_rung{};
};

/// The first writer may die, or be stopped, at any point.
std::function<void(Program&)> two_writers(Mistake plant) {
    return [plant](Program& program) {
        auto s = std::make_shared<State>(plant);
        program.mortal_thread([s] { s->write(0); });
        program.thread([s] { s->write(1); });
        program.thread([s] { s->sleep_twice(); });
        program.finally([s] {
            for (std::size_t log = 0; log < s->frames.size(); ++log) {
                check(!s->has_rung[log] || s->is_read[log] || s->pipe.load(kRelaxed) == 1,
                    "a frame was read before the sleep, or the pipe ends the sleep");
            }
        });
    };
}

struct FlagState {
    fulmar::wake::BasicWakeFlag<SimAtomic> flag;
    SimAtomic<std::uint64_t> work;
    bool is_interrupted = false;
    bool is_blocked = false;
    bool is_done = false;
};

void one_waker(Program& program) {
    auto s = std::make_shared<FlagState>();
    program.thread([s] {
        s->work.store(1, kRelaxed);
        s->is_interrupted = s->flag.raise();
    });
    program.thread([s] {
        for (int sleep = 0; sleep < 3; ++sleep) {
            s->flag.wake_up();
            s->is_interrupted = false;  // An interrupt ends one sleep only.
            s->is_done = s->is_done || s->work.load(kRelaxed) == 1;
            s->is_blocked = s->flag.lie_down();
        }
    });
    program.finally([s] {
        check(s->is_done || !s->is_blocked || s->is_interrupted,
            "the sleeper has seen the work, or does not stay blocked");
    });
}

Options bounds() {
    Options options;
    options.preemptions_max = 3;
    options.stale_loads_max = 1;
    return options;
}

}  // namespace

TEST_CASE("model doorbell: no wake-up is lost, also when a writer dies while it rings") {
    expect_pass(explore(bounds(), two_writers(Mistake::kNone)));
}

TEST_CASE("model doorbell: the release and the acquire are needed") {
    CHECK(
        sites_not_needed(bounds(), "doorbells.h", two_writers(Mistake::kNone)) == std::vector<std::string>{});
}

TEST_CASE("model doorbell: each planted fault loses a wake-up") {
    for (const Mistake plant : {Mistake::kLooksBeforeAnnouncing, Mistake::kDrainsAfterLooking,
             Mistake::kSleepsAreNotNumbered, Mistake::kRingsBeforeWriting}) {
        CAPTURE(static_cast<int>(plant));
        CHECK_FALSE(explore(bounds(), two_writers(plant)).passed);
    }
}

TEST_CASE("model wake flag: a waker is seen or interrupts, and needs its release and acquire") {
    expect_pass(explore({}, one_waker), 10);
    CHECK(sites_not_needed({}, "wake_flag.h", one_waker) == std::vector<std::string>{});
}
