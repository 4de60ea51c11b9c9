#include "pmd_glue/adoption.h"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <iterator>
#include <rte_cycles.h>
#include <rte_eal.h>
#include <rte_ethdev.h>
#include <rte_version.h>

#include "pmd_glue/interrupt_thread.h"
#include "pmd_glue/packed_drivers.h"

namespace fulmar::pmd_glue {
namespace {

std::atomic<bool> g_is_adopted{false};

}  // namespace

/// DPDK has no call for this. It measures its clock once it has its memory.  source: rte_eal_timer_init
bool is_eal_running() {
    return ::rte_get_tsc_hz() != 0;
}

Result<EalMode> adopt_eal(const EalOptions& options) {
    if (::rte_eal_process_type() != RTE_PROC_PRIMARY) {
        return fail(ErrorCode::kGeneric,
            "cannot use the program's DPDK: a secondary process cannot set devices up: open the port in the "
            "primary one, or in fulmard");
    }
    load_packed_drivers();
    // That thread writes to a memif's peer, which may be gone.
    run_on_interrupt_thread([] {
        sigset_t pipe;
        ::sigemptyset(&pipe);
        ::sigaddset(&pipe, SIGPIPE);
        ::pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
    });
    EalMode mode;
    mode.hugepages = ::rte_eal_has_hugepages() != 0;
    mode.version = ::rte_version();
    mode.file_prefix = std::filesystem::path(::rte_eal_get_runtime_dir()).filename();
    mode.description =
        fmt::format("{}, {}hugepages, started by the program", mode.version, mode.hugepages ? "" : "no ");
    auto unused = options.extra_args;
    std::ranges::copy_if(options.pci_devices, std::back_inserter(unused),
        [](const std::string& card) { return card.find(',') != std::string::npos; });
    if (!unused.empty()) {
        mode.description += fmt::format("; unused arguments: {}", fmt::join(unused, " "));
    }
    g_is_adopted = true;
    return mode;
}

bool is_eal_adopted() {
    return g_is_adopted;
}

/// DPDK has no call for this either. Only a started port has a list of callbacks for each direction.
/// source: eth_dev_fp_ops_setup, eth_dev_fp_ops_reset
bool is_port_started(std::uint16_t port_id) {
    return rte_eth_fp_ops[port_id].rxq.clbk != rte_eth_fp_ops[port_id].txq.clbk;
}

}  // namespace fulmar::pmd_glue
