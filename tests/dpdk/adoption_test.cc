// Ports in a program that has started DPDK itself. These cases need a process of their own.
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <rte_bus_vdev.h>
#include <rte_eal.h>
#include <rte_ethdev.h>
#include <rte_log.h>
#include <string>
#include <unistd.h>
#include <vector>

#include <doctest/doctest.h>

#include "pmd_glue/device.h"
#include "pmd_glue/eal.h"
#include "pmd_glue/interrupt_thread.h"

TEST_CASE("dpdk adoption: the program keeps its DPDK, its log and its devices") {
    using namespace fulmar::pmd_glue;
    using Kind = DeviceSpec::Kind;
    if (eal_started()) {
        MESSAGE("skipped: another case has started DPDK");
        return;
    }
    std::vector<std::string> words{"handler", "--no-huge", "-m", "128", "--no-pci", "--no-shconf",
        "--no-telemetry", "--log-level=error", "--file-prefix=handler-" + std::to_string(::getpid()),
        "--vdev=net_null0", "--vdev=net_null1", "--vdev=net_ring2"};
    std::vector<char*> arguments;
    arguments.reserve(words.size());
    for (std::string& word : words) {
        arguments.push_back(word.data());
    }
    REQUIRE(::rte_eal_init(static_cast<int>(arguments.size()), arguments.data()) >= 0);
    ::rte_openlog_stream(stdout);
    const auto level = ::rte_log_get_global_level();

    // The program runs net_null0.
    std::uint16_t own = 0;
    REQUIRE(::rte_eth_dev_get_port_by_name("net_null0", &own) == 0);
    const rte_eth_conf plain{};
    rte_mempool* const pool = ::rte_pktmbuf_pool_create("own", 63, 0, 0, RTE_MBUF_DEFAULT_BUF_SIZE, 0);
    REQUIRE(::rte_eth_dev_configure(own, 1, 1, &plain) == 0);
    REQUIRE(::rte_eth_rx_queue_setup(own, 0, 32, 0, nullptr, pool) == 0);
    REQUIRE(::rte_eth_tx_queue_setup(own, 0, 32, 0, nullptr) == 0);
    REQUIRE(::rte_eth_dev_start(own) == 0);

    EalOptions options;
    options.extra_args = {"--log-level=debug"};
    const auto mode = start_eal(options);
    REQUIRE_MESSAGE(mode.has_value(), (mode ? "" : mode.error().message));
    CHECK_FALSE(mode->hugepages);
    CHECK(mode->description.ends_with("started by the program; unused arguments: --log-level=debug"));
    CHECK(::rte_log_get_stream() == stdout);
    CHECK(::rte_log_get_global_level() == level);
    sigset_t blocked;
    run_on_interrupt_thread([&] { ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked); });
    CHECK(::sigismember(&blocked, SIGPIPE) == 1);

    const auto outcome = [](const DeviceSpec& spec) {
        const auto device = Device::open(spec, {});
        return device ? "opened" : device.error().message;
    };
    // The first three would have the names of the program's devices.
    CHECK(outcome({Kind::kNull, ""}) == "opened");
    CHECK(outcome({Kind::kNull, ""}) == "opened");
    CHECK(outcome({Kind::kRing, ""}) == "opened");
    CHECK(outcome({Kind::kPci, "net_null0"}).ends_with("leave it stopped, or take another device"));
    CHECK(outcome({Kind::kVdev, "net_null0"}).ends_with("choose another name"));
    CHECK(outcome({Kind::kPci, "net_null1"}) == "opened");

    stop_eal();
    rte_mbuf* received = nullptr;
    CHECK(::rte_eth_rx_burst(own, 0, &received, 1) == 1);
    ::rte_pktmbuf_free(received);
    const std::filesystem::path folder = ::rte_eal_get_runtime_dir();
    CHECK(std::filesystem::exists(folder));
    CHECK(::rte_eth_dev_stop(own) == 0);
    CHECK(::rte_eal_cleanup() == 0);
    std::filesystem::remove_all(folder);
}
