// Two writers post more logs than the arrivals hold, and a reader follows them.
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "layout/arrivals.h"
#include "model_test.h"

#ifndef FULMAR_MODEL_SHADOW
#error "build this against tests/model/shadow: else nothing reaches the scheduler"
#endif

using namespace fulmar::model;
using fulmar::layout::Arrivals;

namespace {

constexpr std::size_t kLogs = Arrivals::kSlots + 1;

struct State {
    alignas(8) std::array<std::byte, Arrivals::kBytes> words{};
    Arrivals arrivals{words.data()};
    Arrivals::Reader reader{arrivals};
    std::array<SimAtomic<std::uint64_t>, kLogs> frames{};
    std::array<bool, kLogs> is_heard{};

    void write(std::size_t from, std::size_t to) {
        for (std::size_t log = from; log < to; ++log) {
            frames[log].store(1, std::memory_order_relaxed);
            arrivals.post(static_cast<std::int64_t>(log));
        }
    }
    void poll(std::size_t log) {
        is_heard[log] = is_heard[log] || frames[log].load(std::memory_order_relaxed) == 1;
    }
    void read() {
        const bool is_complete =
            reader.read([this](std::int64_t log) { poll(static_cast<std::size_t>(log)); });
        for (std::size_t log = 0; log < kLogs && !is_complete; ++log) {
            poll(log);
        }
    }
};

void two_writers(Program& program) {
    auto s = std::make_shared<State>();
    program.thread([s] { s->write(0, 2); });
    program.thread([s] { s->write(2, kLogs); });
    program.thread([s] {
        s->read();
        s->read();
    });
    program.finally([s] {
        s->read();
        for (const bool is_heard : s->is_heard) {
            check(is_heard, "each frame is found by its post, or by the poll of all logs");
        }
    });
}

Options bounds() {
    Options options;
    options.preemptions_max = 2;
    options.stale_loads_max = 1;
    return options;
}

}  // namespace

TEST_CASE("model arrivals: no frame is left unheard") {
    expect_pass(explore(bounds(), two_writers));
}

TEST_CASE("model arrivals: every release and acquire is needed") {
    CHECK(sites_not_needed(bounds(), "arrivals.h", two_writers) == std::vector<std::string>{});
}
