// A handle of the C library is opened, used and closed by three threads, and its slot is taken again.
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "drivers/bindings/c/slot.h"
#include "model_test.h"
#include "sim_atomic.h"

using namespace fulmar::model;

namespace {

struct Table {
    using Turnstile = fulmar::c::BasicTurnstile<SimAtomic>;

    /// Returns the opening, or 0.
    std::uint64_t open() {
        const std::uint64_t opening = slot.try_take();
        if (opening != 0) {
            object.set(opening);
            slot.open();
        }
        return opening;
    }
    void use(std::uint64_t opening) {
        if (slot.pin(opening)) {
            check(object.get() == opening, "a pinned object is that of its handle, and lives");
        }
        slot.unpin();
    }
    void close(std::uint64_t opening) {
        const bool is_closer = slot.pin(opening) && slot.try_close(opening);
        slot.unpin();
        if (is_closer && !slot.is_pinned()) {  // The library waits here, and the model gives up.
            object.set(0);
            slot.free();
        }
    }

    fulmar::c::BasicSlot<SimAtomic> slot;
    SimVar<std::uint64_t> object;
    Turnstile turnstile;
    SimVar<int> calls;
};

void use_and_close(Program& program) {
    auto table = std::make_shared<Table>();
    program.thread([table] { table->close(table->open()); });
    program.thread([table] { table->use(1); });
    program.thread([table] { (void)table->open(); });
}

void two_calls(Program& program) {
    using enum Table::Turnstile::Holder;
    auto table = std::make_shared<Table>();
    for (const auto caller : {kCall, kClose}) {
        program.thread([table, caller] {
            if (table->turnstile.try_enter(caller) == kNobody) {
                table->calls.set(table->calls.get() + 1);
                table->turnstile.leave();
            }
        });
    }
    program.finally([table] { check(table->calls.get() > 0, "one of two gets in"); });
}

}  // namespace

TEST_CASE("model handle: no call sees an object that is closed, or that of another handle") {
    expect_pass(explore({}, use_and_close));
}

TEST_CASE("model handle: a turnstile lets one call in") {
    expect_pass(explore({}, two_calls), 3);
}

TEST_CASE("model handle: each release and each acquire is needed") {
    for (const auto& program : {use_and_close, two_calls}) {
        CHECK(sites_not_needed({}, "slot.h", program) == std::vector<std::string>{});
    }
}
