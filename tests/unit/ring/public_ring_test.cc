// fulmar/ring.h as a program uses it. Also run under ThreadSanitizer.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <linux/mempolicy.h>
#include <sched.h>
#include <span>
#include <stdexcept>
#include <string>
#include <sys/syscall.h>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "base/prng.h"
#include "fulmar/ring.h"
#include "pmd_glue/cpu_claims.h"
#include "tests/unit/skip.h"

namespace fulmar::public_ring_test {
namespace {

using Record = std::span<const std::byte>;

/// It has no default constructor, and needs more alignment than a record has.
struct alignas(32) Wide {
    Wide(std::size_t its_producer, int its_number) : producer(its_producer), number(its_number) {}
    std::size_t producer;
    int number;
};

cpu_set_t own_cpus() {
    cpu_set_t cpus{};
    (void)::sched_getaffinity(0, sizeof cpus, &cpus);
    return cpus;
}

/// Returns -1 if the system does not say.
int memory_policy_at(const void* address) {
    int policy = -1;
    (void)::syscall(SYS_get_mempolicy, &policy, nullptr, 0L, address, long{MPOL_F_ADDR});
    return policy;
}

/// The consumer throws at each hundredth value, while the producers go on.
template <class Ring>
void check_order_of(std::size_t producers) {
    constexpr int kEach = 20'000;
    auto values = Ring::create(100).value();
    std::vector<std::jthread> threads;
    for (std::size_t producer = 0; producer < producers; ++producer) {
        threads.emplace_back([&values, producer] {
            for (int number = 0; number < kEach; ++number) {
                while (!values.try_write({producer, number})) {
                    std::this_thread::yield();
                }
            }
        });
    }
    CHECK(values.bind_memory(::sched_getcpu()));
    std::vector<int> next(producers);
    int wrong = 0;
    const auto take = [&](const Wide& value) {
        wrong += value.number != next.at(value.producer)++;
        wrong += reinterpret_cast<std::uintptr_t>(&value) % alignof(Wide) != 0;
        if (value.number % 100 == 0) {
            throw std::runtime_error("handler");
        }
    };
    while (std::ranges::min(next) < kEach) {
        try {
            if (values.poll(take, 64) == 0) {
                std::this_thread::yield();
            }
        } catch (const std::runtime_error&) {
            continue;
        }
    }
    CHECK(wrong == 0);
}

TEST_CASE_TEMPLATE("a wrong capacity, length or type is an error", Ring, SpscRecordRing, MpscRecordRing) {
    for (const std::size_t capacity : {0UL, 32UL, 100UL, 1UL << 31, 1UL << 63, ~0UL}) {
        const auto refused = Ring::create(capacity);
        REQUIRE(!refused);
        CHECK(refused.error().message.find("power of two") != std::string::npos);
    }
    auto records = Ring::create(64).value();
    const std::array<std::byte, 25> bytes{std::byte{7}};
    CHECK(records.max_record_length() == 24);
    CHECK(records.try_write(bytes) == WriteResult::kTooLong);
    CHECK(records.try_write({}, -1) == WriteResult::kNegativeType);
    CHECK(records.try_write(Record(bytes).first(24), 5) == WriteResult::kOk);
    CHECK(records.try_write({}) == WriteResult::kOk);
    CHECK(records.try_write(Record(bytes).first(24)) == WriteResult::kFull);

    Ring moved = std::move(records);
    const auto first = [&](Record record, std::int32_t type) {
        CHECK(std::ranges::equal(record, Record(bytes).first(24)));
        CHECK(type == 5);
        CHECK(moved.poll([](Record, std::int32_t) {}, 1) == 0);
    };
    CHECK(moved.poll(first, 0) == 0);
    CHECK(moved.poll(first, -1) == 0);
    CHECK(moved.poll(first, 1) == 1);
    CHECK(moved.poll([](Record record, std::int32_t) { CHECK(record.empty()); }, 10) == 1);
}

TEST_CASE_TEMPLATE("a ring holds its count of values at every offset", Ring,
    SpscValueRing<std::array<char, 13>>, MpscValueRing<std::array<char, 13>>) {
    CHECK(!Ring::create(0));
    CHECK(!Ring::create(std::size_t{1} << 30));
    CHECK(!Ring::create(std::numeric_limits<std::size_t>::max()));
    for (int count = 1; count <= 22; ++count) {
        auto values = Ring::create(static_cast<std::size_t>(count)).value();
        int held = 0;
        for (int round = 0; round < 100; ++round) {
            for (; held < count; ++held) {
                REQUIRE(values.try_write({}));
            }
            held -= values.poll([](const auto&) {}, 1);
        }
    }
}

TEST_CASE_TEMPLATE("a handler that throws gets each record once", Ring, SpscRecordRing, MpscRecordRing) {
    auto records = Ring::create(512).value();
    const std::array<std::byte, 20> bytes{};
    int written = 0;
    int read = 0;
    for (int round = 0; round < 200; ++round) {
        const int before = written;
        while (records.try_write(Record(bytes).first(written % 3 ? 20 : 0), written) == WriteResult::kOk) {
            ++written;
        }
        REQUIRE((written > before || written - read > 12));
        const int last = read + round % 12;
        const auto take = [&](Record, std::int32_t type) {
            CHECK(type == read++);
            if (type == last) {
                throw std::runtime_error("handler");
            }
        };
        CHECK_THROWS_AS(records.poll(take, 100), std::runtime_error);
    }
    CHECK(records.poll([](Record, std::int32_t) {}, 100) == written - read);
}

TEST_CASE_TEMPLATE("a new ring holds two of the longest records", Ring, SpscRecordRing, MpscRecordRing) {
    auto records = Ring::create(64).value();
    const std::array<std::byte, 24> bytes{};
    const std::array<Record, 3> three{bytes, bytes, bytes};
    CHECK(records.try_write_many(three) == 2);
    CHECK(records.depth() == 64);
    CHECK(records.poll([](Record record, std::int32_t) { CHECK(record.size() == 24); }, 9) == 2);
    CHECK(records.depth() == 0);
    CHECK(records.highest_depth() == 64);
}

TEST_CASE_TEMPLATE("a record is written in place", Ring, SpscRecordRing, MpscRecordRing) {
    auto records = Ring::create(64).value();
    const auto fill = [](std::span<std::byte> record) noexcept { std::ranges::fill(record, std::byte{7}); };
    CHECK(records.try_write_in_place(25, fill) == WriteResult::kTooLong);
    CHECK(records.try_write_in_place(3, fill, 5) == WriteResult::kOk);
    const auto check = [](Record record, std::int32_t type) {
        CHECK(std::ranges::count(record, std::byte{7}) == 3);
        CHECK(type == 5);
    };
    CHECK(records.poll(check, 9) == 1);
}

TEST_CASE_TEMPLATE("bursts of any length equal a queue, and show their depth", Ring, SpscValueRing<int>,
    MpscValueRing<int>) {
    auto values = Ring::create(50).value();
    REQUIRE(values.capacity() == 64);
    base::Prng draws(1);
    int written = 0;
    int read = 0;
    std::size_t highest = 0;
    for (int round = 0; round < 5000; ++round) {
        // The ring gets fuller over the rounds, and some bursts are longer than it.
        const std::size_t wanted = draws.below(2 + static_cast<std::uint64_t>(round) / 64);
        const std::size_t fitting = std::min(wanted, 64 - static_cast<std::size_t>(written - read));
        if (draws.chance(0.5)) {
            std::vector<int> burst(wanted);
            std::ranges::generate(burst, [next = written]() mutable { return next++; });
            REQUIRE(values.try_write_many(burst) == fitting);
            written += static_cast<int>(fitting);
        } else {
            REQUIRE(values.try_write_in_place(wanted, [&](int& value) noexcept { value = written++; }) ==
                    fitting);
        }
        REQUIRE(values.depth() == written - read);
        highest = std::max(highest, values.depth());
        const int limit = static_cast<int>(draws.below(60));
        const int expected = std::min(limit, written - read);
        REQUIRE(values.poll([&](int value) { REQUIRE(value == read++); }, limit) == expected);
        REQUIRE(values.highest_depth() <= highest);
        REQUIRE(values.highest_depth() + 4 >= highest);
    }
    CHECK(values.highest_depth() == 64);
}

TEST_CASE("a single producer's exception writes nothing") {
    auto values = SpscValueRing<int>::create(8).value();
    const auto fill = [next = 1](int& value) mutable {
        value = next < 3 ? next++ : throw std::runtime_error("fill");
    };
    CHECK_THROWS_AS((void)values.try_write_in_place(4, auto(fill)), std::runtime_error);
    REQUIRE(values.try_write(9));
    CHECK(values.poll([](int value) { CHECK(value == 9); }, 9) == 1);
}

TEST_CASE("values keep each producer's order between threads") {
    check_order_of<SpscValueRing<Wide>>(1);
    check_order_of<MpscValueRing<Wide>>(3);
}

TEST_CASE_TEMPLATE("a ring's memory is bound to a processor's node", Ring, SpscRecordRing, MpscRecordRing) {
    CHECK(Ring::create(64).value().bind_memory(::sched_getcpu()));
    auto records = Ring::create(1 << 20).value();
    CHECK(records.bind_memory(kAnyCpu));
    CHECK(!records.bind_memory(kBestCpu));
    CHECK(!records.bind_memory(100'000));
    REQUIRE(records.try_write(std::vector<std::byte>(1 << 18)) == WriteResult::kOk);
    const std::byte* inside = nullptr;
    records.poll([&](Record record, std::int32_t) { inside = &record.back(); }, 1);
    if (memory_policy_at(inside) != MPOL_DEFAULT) {
        return test::skip_case("this system shows no memory policy");
    }
    REQUIRE(records.bind_memory(::sched_getcpu()));
    CHECK(memory_policy_at(inside) == MPOL_BIND);
    records = Ring::create(64).value();
    CHECK(memory_policy_at(inside) != MPOL_BIND);
}

TEST_CASE("a pinned thread claims its core until it ends or lets go") {
    CHECK(!pin_thread(-7));
    CHECK(!pin_thread(4095));
    CHECK(pin_thread(kAnyCpu).value().cpu == kAnyCpu);
    const cpu_set_t before = own_cpus();
    const int cpu = ::sched_getcpu();
    std::jthread([cpu] {
        CHECK(pin_thread(cpu).value().cpu == cpu);
        CHECK(pin_thread(kBestCpu).value().cpu == cpu);
        CHECK(!pin_thread(cpu + 1));
        const cpu_set_t pinned = own_cpus();
        CHECK(CPU_COUNT(&pinned) == 1);
        CHECK(::sched_getcpu() == cpu);
        if (pmd_glue::CpuClaims().is_taken(cpu)) {
            std::jthread([cpu] { CHECK(pin_thread(cpu).value().is_shared); }).join();
        }
    }).join();
    cpu_set_t after = own_cpus();
    CHECK(CPU_EQUAL(&before, &after));

    REQUIRE(pin_thread(cpu));
    REQUIRE(pin_thread(kAnyCpu));
    after = own_cpus();
    CHECK(CPU_EQUAL(&before, &after));
}

TEST_CASE("a pin gives each other thread its own processors back") {
    const cpu_set_t all = own_cpus();
    const int own = ::sched_getcpu();
    cpu_set_t only{};
    CPU_SET(static_cast<std::size_t>(own), &only);
    for (int cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
        if (!CPU_ISSET(static_cast<std::size_t>(cpu), &all)) {
            continue;
        }
        REQUIRE(::sched_setaffinity(0, sizeof only, &only) == 0);
        std::jthread([&] {
            REQUIRE(::sched_setaffinity(0, sizeof all, &all) == 0);
            CHECK(pin_thread(cpu));
        }).join();
        const cpu_set_t kept = own_cpus();
        CHECK(CPU_EQUAL(&kept, &only));
        std::jthread([&] {
            const cpu_set_t inherited = own_cpus();
            CHECK(CPU_EQUAL(&inherited, &only));
        }).join();
    }
    REQUIRE(::sched_setaffinity(0, sizeof all, &all) == 0);
}

}  // namespace
}  // namespace fulmar::public_ring_test
