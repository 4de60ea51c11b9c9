// Two lenders of the C library compete for one place. Each thread also shows handles that it must not use.
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "drivers/bindings/c/loan_place.h"
#include "model_test.h"
#include "sim_atomic.h"

using namespace fulmar::model;

namespace {

/// Stands in for the pointer to a turn, and shows its accesses to the race detector.
struct Turn {
    Turn& operator=(const Turn& other) {
        sim_plain_write(this, sizeof *this);
        number = other.number;
        return *this;
    }
    [[nodiscard]] int read() const {
        sim_plain_read(this, sizeof *this);
        return number;
    }

    Turn() = default;
    Turn(const Turn&) = default;
    explicit Turn(int given) : number(given) {}
    int number = 0;
};

constexpr std::size_t kPlaces = 4;
constexpr std::size_t kNumber = 1;

struct State {
    /// Its address stands for a thread.
    using Thread = char;

    void call_back(const Thread& thread, int turn) {
        place.lend(Turn(turn), &thread);
        const std::uintptr_t handle = place.handle();
        check(handle % kPlaces == kNumber, "a handle names its place");
        check(handle > latest, "no handle is null or comes twice");
        const std::uintptr_t kept = std::exchange(latest, handle);
        check(place.is_lent(handle, &thread), "a callback may use its handle");
        check(place.target().read() == turn, "a handle gives the turn of its callback");
        check(!place.is_lent(kept, &thread), "an earlier callback's handle is refused");
        place.end_loan();
    }
    /// The latest handle may be this thread's own, or that of a callback that runs on another.
    void misuse(const Thread& thread) const {
        check(!place.is_lent(latest, &thread), "a handle is refused outside its callback");
    }
    void run_lender(const Thread& thread, int turns) {
        if (place.try_take(kNumber)) {
            for (int turn = 0; turn < turns; ++turn) {
                call_back(thread, ++callbacks);
            }
            place.free();
        }
        misuse(thread);
    }

    fulmar::c::LoanPlace<Turn, kPlaces, SimAtomic> place;
    std::array<Thread, 2> threads{};
    std::uintptr_t latest = 0;
    int callbacks = 0;
};

void two_lenders(Program& program) {
    auto s = std::make_shared<State>();
    program.thread([s] { s->run_lender(s->threads[0], 2); });
    program.thread([s] {
        s->run_lender(s->threads[1], 1);
        s->run_lender(s->threads[1], 1);
    });
    program.finally(
        [s] { check(s->place.try_take(kNumber), "the place is free when its lenders are gone"); });
}

}  // namespace

TEST_CASE("model loan: a handle works in its callback and on its thread, and nowhere else") {
    expect_pass(explore({}, two_lenders));
}

TEST_CASE("model loan: the release and the acquire are needed") {
    CHECK(explore({}, two_lenders).ordered_sites.size() == 2);
    CHECK(sites_not_needed({}, "loan_place.h", two_lenders) == std::vector<std::string>{});
}
