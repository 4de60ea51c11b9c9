#include "pmd_glue/placement.h"

#include <filesystem>
#include <numaif.h>
#include <thread>
#include <unistd.h>

#include <doctest/doctest.h>

#include "pmd_glue/kernel_cpus.h"
#include "pmd_glue/polling_core.h"
#include "tests/unit/skip.h"

using namespace fulmar;
using pmd_glue::CpuInfo;
using pmd_glue::PlacementRequest;

namespace {

/// Two nodes of two cores with two hyper-threads; the second core of node 1 is isolated.
const std::vector<CpuInfo> kMachine = {{0, 0, 0, false}, {1, 1, 0, false}, {2, 2, 1, false}, {3, 3, 1, true},
    {4, 0, 0, false}, {5, 1, 0, false}, {6, 2, 1, false}, {7, 3, 1, true}};

/// Of the calling thread; -1 where the system does not tell.
int memory_policy() {
    int policy = 0;
    return ::get_mempolicy(&policy, nullptr, 0, nullptr, 0) == 0 ? policy : -1;
}

}  // namespace

TEST_CASE("dpdk placement: a processor list keeps its order") {
    const auto list = pmd_glue::parse_cpu_list("6,1-3");
    REQUIRE(list);
    CHECK(*list == std::vector<int>{6, 1, 2, 3});
}

TEST_CASE("dpdk placement: a bad processor list is refused with its bad part") {
    for (const auto* text :
        {"", ",", "1,", "a", "1-", "-1", "3-1", "1,1", "1-3,2", "4096", "1 ", "99999999999"}) {
        CAPTURE(text);
        CHECK_FALSE(pmd_glue::parse_cpu_list(text).has_value());
    }
    CHECK(pmd_glue::parse_cpu_list("2,x7").error().message.find("x7") != std::string::npos);
}

TEST_CASE("dpdk placement: isolated cores come first, then the device's node") {
    const auto plan =
        pmd_glue::plan_placement({.roles = {"receiver", "sender", "conductor"}, .numa_node = 1}, kMachine);
    REQUIRE(plan);
    CHECK(plan->assignments[0].cpu == 3);
    CHECK(plan->assignments[0].exclusive);
    CHECK(plan->assignments[1].cpu == 2);
    CHECK_FALSE(plan->assignments[1].exclusive);
    CHECK(plan->assignments[2].cpu == 1);
    CHECK(plan->enough());
}

TEST_CASE("dpdk placement: the user's list overrides our choice") {
    const auto plan = pmd_glue::plan_placement({.roles = {"receiver", "sender"}, .cpus = {5, 0}}, kMachine);
    REQUIRE(plan);
    CHECK(plan->assignments[0].cpu == 5);
    CHECK(plan->assignments[1].cpu == 0);
    CHECK(plan->assignments[0].exclusive);
    CHECK(plan->to_text() == "receiver: cpu 5 node 0 exclusive\nsender: cpu 0 node 0 exclusive\n");
}

TEST_CASE("dpdk placement: a shorter list than roles is shared and not exclusive") {
    const auto plan = pmd_glue::plan_placement({.roles = {"a", "b", "c"}, .cpus = {6, 7}}, kMachine);
    REQUIRE(plan);
    CHECK(plan->assignments[2].cpu == 6);
    CHECK_FALSE(plan->assignments[0].exclusive);
}

TEST_CASE("dpdk placement: a listed processor that is not ours is refused") {
    const auto plan = pmd_glue::plan_placement({.roles = {"a"}, .cpus = {8}}, kMachine);
    REQUIRE_FALSE(plan);
    CHECK(plan.error().message.find("processor 8") != std::string::npos);
}

TEST_CASE("dpdk placement: without a core for everybody nobody is pinned") {
    const std::vector<CpuInfo> small = {{0, 0, 0, false}, {1, 1, 0, false}};
    const auto plan = pmd_glue::plan_placement({.roles = {"a", "b", "c"}}, small);
    REQUIRE(plan);
    for (const auto& assignment : plan->assignments) {
        CHECK(assignment.cpu == -1);
    }
    CHECK_FALSE(plan->enough());
}

TEST_CASE("dpdk placement: isolated cores are ours by default, and not against an affinity set on purpose") {
    const auto cpu_for = [](const std::vector<int>& affinity, std::vector<int> named = {}) {
        const auto plan = pmd_glue::plan_placement(
            {.roles = {"driver"}, .cpus = std::move(named)}, pmd_glue::usable_cpus(kMachine, affinity));
        return plan ? plan->assignments[0].cpu : -2;
    };
    CHECK(cpu_for({0, 1, 2, 4, 5, 6}) == 3);
    CHECK(cpu_for({0, 1}) == 1);
    CHECK(cpu_for({3, 7}) == 3);
    CHECK(cpu_for({0, 1}, {3}) == 3);
    CHECK(cpu_for({0, 1}, {2}) == 2);
    CHECK(cpu_for({0, 1}, {8}) == -2);
}

TEST_CASE("dpdk placement: a driver takes no core that another one has, until that one ends") {
    const auto root = std::filesystem::temp_directory_path() / ("fulmar-cpus-" + std::to_string(::getpid()));
    std::vector<CpuInfo> machine = kMachine;
    for (CpuInfo& cpu : machine) {
        cpu.isolated = cpu.core >= 2;
        std::filesystem::create_directories(
            root / "sys/devices/system/cpu" / ("cpu" + std::to_string(cpu.cpu)));
    }
    const auto place = [&](pmd_glue::CpuClaims& claims) {
        return pmd_glue::claim_placement({.roles = {"driver"}}, machine, claims).value().assignments[0];
    };
    pmd_glue::CpuClaims first(root);
    pmd_glue::CpuClaims second(root);
    pmd_glue::CpuClaims third(root);
    CHECK(place(first).cpu == 2);
    CHECK(place(second).cpu == 3);
    CHECK_FALSE(place(third).exclusive);  // 6 and 7 are hyper-threads of those cores
    first.release();
    CHECK(place(third).cpu == 2);
    std::filesystem::remove_all(root);
}

TEST_CASE("dpdk placement: this machine has processors and lets us use one") {
    const auto cpus = pmd_glue::usable_cpus();
    REQUIRE(cpus);
    REQUIRE_FALSE(cpus->empty());
    CHECK(pmd_glue::pin_this_thread(cpus->front().cpu).has_value());
    CHECK_FALSE(pmd_glue::pin_this_thread(1023).has_value());
}

TEST_CASE("dpdk placement: a thread's workers inherit its NUMA node, and the user's own policy stays") {
    if (memory_policy() != MPOL_DEFAULT) {
        test::skip_case("the process has a memory policy of its own, or may not read it");
        return;
    }
    std::thread([] {
        const pmd_glue::PreferredMemory anywhere(-1);
        CHECK(memory_policy() == MPOL_DEFAULT);
        {
            const pmd_glue::PreferredMemory first(0);
            std::thread([] { CHECK(memory_policy() == MPOL_PREFERRED); }).join();
        }
        CHECK(memory_policy() == MPOL_DEFAULT);

        const unsigned long first_node = 1;
        CHECK(::set_mempolicy(MPOL_BIND, &first_node, 2) == 0);
        (void)pmd_glue::PreferredMemory(0);
        CHECK(memory_policy() == MPOL_BIND);
    }).join();
}

TEST_CASE("polling core: another thread may name it too, and all threads get it back") {
    const auto usable = [] { return pmd_glue::usable_of(pmd_glue::online_cpus()); };
    const auto own_cpus = [] {
        cpu_set_t cpus{};
        (void)::sched_getaffinity(0, sizeof cpus, &cpus);
        return CPU_COUNT(&cpus);
    };
    const int before = own_cpus();
    const std::string cpu = std::to_string(::sched_getcpu());
    const auto enter = [&] { return pmd_glue::PollingCore::enter(cpu, usable()); };
    std::thread([&] {
        const auto first = enter();
        CHECK((first && own_cpus() == 1));
        std::thread([&] {
            const auto second = enter();
            CHECK((second && (*second)->is_shared()));
        }).join();
    }).join();
    CHECK(own_cpus() == before);
    std::thread([&] { CHECK(own_cpus() == before); }).join();
}
