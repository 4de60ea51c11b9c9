// Where a driver's memory lies. A machine with one NUMA node shows it by the policy that is in force when the
// pages are taken.
#include <fcntl.h>
#include <mutex>
#include <numaif.h>
#include <sched.h>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "fulmar/client.h"
#include "fulmar/driver.h"
#include "tests/dpdk/library.h"
#include "tests/unit/skip.h"

using namespace fulmar;

namespace {

/// Of the calling thread; -1 where the system does not tell.
int memory_policy() {
    int policy = 0;
    return ::get_mempolicy(&policy, nullptr, 0, nullptr, 0) == 0 ? policy : -1;
}

std::mutex g_mutex;
std::vector<int> g_policies;  ///< one for each time that a file got pages

std::vector<int> take_policies() {
    const std::lock_guard lock(g_mutex);
    return std::exchange(g_policies, {});
}

std::unique_ptr<MediaDriver> start(const std::string& name, int cpu) {
    auto driver = MediaDriver::start({.threading = MediaDriverOptions::Threading::kShared,
        .dir = "/dev/shm/fulmar-placement-" + name + std::to_string(::getpid()),
        .settings = {"conductor-cpu-affinity=" + std::to_string(cpu), "dir-delete-on-shutdown=true"}});
    REQUIRE_MESSAGE(driver.has_value(), (driver ? "" : driver.error().message));
    return std::move(driver).value();
}

}  // namespace

extern "C" int fallocate64(int fd, int mode, off64_t offset, off64_t length) {
    {
        const std::lock_guard lock(g_mutex);
        g_policies.push_back(memory_policy());
    }
    return test::library<decltype(fallocate64)>("fallocate64")(fd, mode, offset, length);
}

TEST_CASE("driver placement: on kernel sockets, cnc.dat and the logs lie on the node of the pinned agents") {
    if (memory_policy() != MPOL_DEFAULT) {
        test::skip_case("the process has a memory policy of its own, or may not read it");
        return;
    }
    const auto all_are_placed = [] {
        const auto policies = take_policies();
        return !policies.empty() && policies == std::vector<int>(policies.size(), MPOL_PREFERRED);
    };
    (void)take_policies();
    const auto driver = start("memory", ::sched_getcpu());
    CHECK(all_are_placed());
    CHECK(memory_policy() == MPOL_DEFAULT);
    const auto client = Client::connect({.dir = driver->dir()});
    REQUIRE(client);
    REQUIRE((*client)->add_publication("aeron:ipc?term-length=64k", 1));
    CHECK(all_are_placed());
}

TEST_CASE("driver placement: a driver that is told to take another's processor warns") {
    const int cpu = ::sched_getcpu();
    const auto first = start("first", cpu);
    const auto second = start("second", cpu);
    CHECK(second->description().back().ends_with("WARNING: another driver has that cpu"));
}
