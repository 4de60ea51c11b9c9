// Tables of callbacks, on the bench.
#include <chrono>
#include <cstddef>
#include <stdexcept>

#include "fulmar/running_hash.h"
#include "rig.h"

namespace c_test {
namespace {

struct Bench {
    /// Returns the difference, or "equal".
    std::string run(std::uint64_t seed = 1) {
        settings.seed = seed;
        REQUIRE_OK(fulmar_bench_run(&settings, &outcome));
        return outcome->difference != nullptr ? outcome->difference : "equal";
    }
    void expect_difference(const char* words) {
        const std::string text = run();
        CHECK_MESSAGE(text.find(words) != std::string::npos, text);
    }

    fulmar_application table = Echo::table();
    fulmar_factory factory = Echo::factory(table);
    std::vector<fulmar_bytes> inputs = std::vector<fulmar_bytes>(2000, {"hello", 5});
    fulmar_bench settings{sizeof settings, &factory, inputs.data(), inputs.size()};
    const fulmar_bench_outcome* outcome = nullptr;
};

}  // namespace

TEST_CASE_FIXTURE(
    Bench, "c bench: a sound application passes, and its digests follow the order and the state") {
    CHECK(run() == "equal");
    const fulmar_bench_outcome first = *outcome;
    CHECK((first.outputs == inputs.size() && first.crashes > 0 && first.snapshots > 0));
    CHECK(run() == "equal");
    CHECK((outcome->order_digest == first.order_digest && outcome->state_digest == first.state_digest));
    table.state_hash = [](void* self, std::uint64_t* hash) {
        return *hash = ~Echo::of(self).total, FULMAR_OK;
    };
    CHECK(run() == "equal");
    CHECK((outcome->order_digest == first.order_digest && outcome->state_digest != first.state_digest));
    inputs[7] = {"other", 5};
    CHECK(run() == "equal");
    CHECK(outcome->order_digest != first.order_digest);
}

TEST_CASE_FIXTURE(Bench, "c bench: it finds a clock and a forgotten field") {
    table.load_snapshot = [](void*, const std::uint8_t*, std::size_t, std::uint32_t) { return FULMAR_OK; };
    expect_difference("snapshot");
    settings.input_count = 1;
    expect_difference("snapshot");
    table = Echo::table();
    table.on_message = [](void*, const fulmar_message*, fulmar_turn* turn) {
        const auto now = std::chrono::steady_clock::now();
        return fulmar_turn_reply(turn, &now, sizeof now);
    };
    expect_difference("clock");
}

TEST_CASE_FIXTURE(Bench, "c bench: a failure of each callback shows with its trace") {
    const auto fails = [](auto...) { return fulmar_fail("the summary\nthe trace"); };
    SUBCASE("create") {
        factory.create = fails;
    }
    SUBCASE("on_message") {
        table.on_message = fails;
    }
    SUBCASE("take_snapshot") {
        table.take_snapshot = fails;
    }
    SUBCASE("load_snapshot") {
        table.load_snapshot = fails;
    }
    SUBCASE("state_hash") {
        table.state_hash = fails;
    }
    SUBCASE("running_hash") {
        table.running_hash = fails;
    }
    SUBCASE("on_source") {
        table.on_source = fails;
    }
    SUBCASE("on_live") {
        table.on_live = fails;
    }
    SUBCASE("on_version") {
        factory.version = 2;
        table.oldest_version = 1;
        table.on_version = fails;
    }
    SUBCASE("on_timer") {
        table.on_message = [](void*, const fulmar_message* message, fulmar_turn* turn) {
            return fulmar_turn_schedule(turn, 1, message->time_ns);
        };
        table.on_timer = fails;
    }
    SUBCASE("on_refused") {
        table.on_message = [](void*, const fulmar_message* message, fulmar_turn* turn) {
            const std::string too_long(message->sequence == 1 ? 3 << 20 : 0, 'x');
            return fulmar_turn_reply(turn, too_long.data(), too_long.size());
        };
        table.on_refused = fails;
    }
    expect_difference("the summary");
    expect_difference("the trace");
}

TEST_CASE_FIXTURE(
    Bench, "c bench: a lack of memory, an interrupt and a failed watch end the run with their status") {
    table.on_message = [](auto...) { return FULMAR_NO_MEMORY; };
    CHECK(fulmar_bench_run(&settings, &outcome) == FULMAR_NO_MEMORY);
    table = Echo::table();
    table.state_hash = [](auto...) { return FULMAR_INTERRUPTED; };
    CHECK(fulmar_bench_run(&settings, &outcome) == FULMAR_INTERRUPTED);
    table = Echo::table();
    settings.watch = [](auto...) { return fulmar_fail("not expected"); };
    expect_error(fulmar_bench_run(&settings, &outcome), FULMAR_FAILED, "not expected");
    CHECK(outcome == nullptr);
}

TEST_CASE_FIXTURE(Bench, "c bench: a turn or a writer that was kept is refused, also in a later callback") {
    table.on_message = [](void*, const fulmar_message*, fulmar_turn* turn) {
        static fulmar_turn* const first = turn;
        return fulmar_turn_reply(first, "x", 1);
    };
    expect_difference("do not keep it");
    table = Echo::table();
    table.take_snapshot = [](void*, fulmar_writer* writer, std::size_t, int*) {
        static fulmar_writer* const first = writer;
        return fulmar_writer_write(first, "12345678", 8);
    };
    expect_difference("do not keep it");
    table.on_message = [](void*, const fulmar_message*, fulmar_turn* turn) {
        return fulmar_turn_reply(turn, nullptr, 1);
    };
    expect_difference("NULL");
}

TEST_CASE_FIXTURE(Bench, "c bench: a struct may be older or newer than the library") {
    table.size = offsetof(fulmar_application, on_timer);
    table.on_source = [](auto...) { return fulmar_fail("this lies beyond the struct's end"); };
    factory.size = offsetof(fulmar_factory, build);
    factory.build = reinterpret_cast<const char*>(&factory.size) + (std::size_t{1} << 46);
    settings.size = offsetof(fulmar_bench, upgrade);
    settings.replicas = 1000;
    CHECK(run() == "equal");

    struct {
        fulmar_bench known;
        std::uint64_t added;
    } newer{{sizeof newer, &factory}, 0};
    CHECK(fulmar_bench_run(&newer.known, &outcome) == FULMAR_OK);
    newer.added = 1;
    expect_error(fulmar_bench_run(&newer.known, &outcome), FULMAR_INVALID, "newer library");
    table.size = 0;
    expect_difference("sizeof");
    settings.size = 0;
    expect_error(fulmar_bench_run(&settings, &outcome), FULMAR_INVALID, "sizeof");
}

TEST_CASE_FIXTURE(Bench, "c bench: without a state hash the records stand in, even of a snapshot in steps") {
    table.state_hash = nullptr;
    CHECK(run() == "equal");
    table.load_snapshot = [](auto...) { return FULMAR_OK; };
    expect_difference("snapshot");
    table.take_snapshot = [](void*, fulmar_writer*, std::size_t, int* is_complete) {
        return *is_complete = 0, FULMAR_OK;
    };
    expect_difference("never ends");
}

TEST_CASE_FIXTURE(Bench, "c bench: it switches to a second version") {
    const fulmar_factory second = Echo::factory(table, "echo", 2);
    settings.upgrade = &second;
    expect_difference("take_older_snapshot");
    settings.stays_upgraded = 1;
    CHECK(run() == "equal");
    CHECK(outcome->switches == 1);
    settings.upgrade = &factory;
    expect_error(fulmar_bench_run(&settings, &outcome), FULMAR_INVALID, "higher");
}

TEST_CASE_FIXTURE(Bench, "c bench: wrong arguments reach no assertion") {
    const auto expect_refused = [&](fulmar_status status, const char* words) {
        expect_error(fulmar_bench_run(&settings, &outcome), status, words);
    };
    const std::string text(3 << 20, 'x');
    SUBCASE("no name") {
        factory.name = nullptr;
        expect_refused(FULMAR_INVALID, "NULL");
    }
    SUBCASE("a long name") {
        factory.name = text.c_str();
        expect_refused(FULMAR_INVALID, "255");
    }
    SUBCASE("the name of the bench's own gateway") {
        factory.name = "gateway";
        expect_difference("rename");
    }
    SUBCASE("a long input") {
        inputs[9] = {text.data(), text.size()};
        expect_refused(FULMAR_TOO_LONG, "parts");
    }
    SUBCASE("empty inputs") {
        inputs.assign(inputs.size(), {nullptr, 0});
        CHECK(run() == "equal");
    }
    SUBCASE("no inputs") {
        settings.inputs = nullptr;
        expect_refused(FULMAR_INVALID, "NULL");
    }
    SUBCASE("a reply that is too long") {
        table.on_message = [](void*, const fulmar_message*, fulmar_turn* turn) {
            const std::string reply(3 << 20, 'x');
            return fulmar_turn_reply(turn, reply.data(), reply.size());
        };
        settings.input_count = 1;
        expect_difference("no on_refused");
    }
    SUBCASE("a missing callback") {
        table.load_snapshot = nullptr;
        expect_difference("set all three");
    }
    SUBCASE("a callback of C++ that throws") {
        table.on_message = [](auto...) -> fulmar_status { throw std::runtime_error("thrown"); };
        expect_difference("thrown");
    }
}

TEST_CASE("c bench: the steps of a hash are those of RunningHash") {
    fulmar::RunningHash expected;
    expected.add("a longer name", -5);
    CHECK(fulmar_hash_number(fulmar_hash_bytes(FULMAR_HASH_SEED, "a longer name", 13),
              static_cast<std::uint64_t>(-5)) == expected.value());
    CHECK(fulmar_hash_bytes(1, nullptr, 9) == fulmar_hash_bytes(1, "", 0));
}

}  // namespace c_test
