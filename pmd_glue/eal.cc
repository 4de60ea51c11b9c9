#include "pmd_glue/eal.h"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <fmt/format.h>
#include <optional>
#include <pthread.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_hypervisor.h>
#include <rte_lcore.h>
#include <rte_version.h>
#include <sched.h>
#include <unistd.h>

#include "pmd_glue/adoption.h"
#include "pmd_glue/card_defaults.h"
#include "pmd_glue/hugepages.h"
#include "pmd_glue/log_capture.h"
#include "pmd_glue/packed_drivers.h"
#include "pmd_glue/runtime_dir.h"
#include "pmd_glue/signal_scope.h"

namespace fulmar::pmd_glue {
namespace {

struct EalState {
    std::optional<EalMode> mode;
    std::string failure;
    RuntimeDir runtime_dir;
    std::atomic<bool> running{false};
};

EalState& state() {
    static auto* const instance = new EalState;  // threads may end, and ask, after static destruction
    return *instance;
}

int first_allowed_cpu(const cpu_set_t& allowed) {
    for (int cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
        if (CPU_ISSET(cpu, &allowed)) {
            return cpu;
        }
    }
    return 0;
}

bool decide_hugepages(const EalOptions& options, HugepageStatus& status) {
    status = hugepage_status(std::int64_t{options.hugepage_memory_mib} << 20);
    switch (options.hugepages) {
        case EalOptions::Hugepages::kOn: return true;
        case EalOptions::Hugepages::kOff: return false;
        case EalOptions::Hugepages::kAuto: break;
    }
    return status.usable;
}

std::vector<std::string> build_args(
    const EalOptions& options, bool hugepages, int cpu, const std::string& prefix) {
    std::vector<std::string> args = {
        "fulmar", fmt::format("--lcores=0@{}", cpu), "--file-prefix=" + prefix, "--no-shconf"};
    if (hugepages) {
        // Anonymous pages need no mount and no root; one file per segment list is what memif's zero copy
        // maps.
        args.insert(args.end(),
            {"--in-memory", "--single-file-segments", "-m", std::to_string(options.hugepage_memory_mib)});
    } else {
        args.insert(args.end(), {"--no-huge", "-m", std::to_string(options.memory_mib)});
    }
    const bool user_allows_cards = std::ranges::any_of(options.extra_args,
        [](const std::string& word) { return word.starts_with("-a") || word.starts_with("--allow"); });
    if (options.pci_devices.empty() && !user_allows_cards) {
        args.insert(args.end(), {"--no-pci", "--iova-mode=va"});
    }
    // The first -a for a device counts. So a port's own arguments go before the user's -a, and a bare address
    // after it.  source: pci_devargs_lookup
    const auto allow = [&](bool with_arguments) {
        for (const auto& device : options.pci_devices) {
            if ((device.find(',') != std::string::npos) == with_arguments) {
                args.insert(args.end(), {"-a", device});
            }
        }
    };
    allow(true);
    args.insert(args.end(), options.extra_args.begin(), options.extra_args.end());
    allow(false);
    return args;
}

/// On Hyper-V that driver takes the kernel's spare interfaces, unless its own arguments say otherwise.
/// source: vdev_netvsc_scan_callback
void leave_netvsc_alone(std::vector<std::string>& args) {
    const auto names_it = [](const std::string& word) {
        return word.find("vdev_netvsc") != std::string::npos;
    };
    if (::rte_hypervisor_get() == RTE_HYPERVISOR_HYPERV && std::ranges::none_of(args, names_it) &&
        has_driver_file("net_vdev_netvsc")) {
        args.emplace_back("--vdev=net_vdev_netvsc,ignore=1");
    }
}

int call_init(std::vector<std::string>& args, bool mute) {
    std::vector<char*> argv;
    argv.reserve(args.size() + 1);
    for (auto& arg : args) {
        argv.push_back(arg.data());
    }
    argv.push_back(nullptr);
    const StdioMute silence(mute);
    const AllSignalsBlocked quiet;
    return ::rte_eal_init(static_cast<int>(args.size()), argv.data());
}

std::string explain_failure(int error, const HugepageStatus& hugepages, bool with_hugepages) {
    auto reason = last_log_line();
    if (reason.empty()) {
        reason = ::rte_strerror(error);
    }
    if (with_hugepages && !hugepages.usable) {
        reason += "; " + hugepages.reason;
    }
    return "cannot start the device library: " + reason;
}

/// Undoes adopt_data_thread when its thread ends.
struct ThreadIdentity {
    bool registered = false;
    ~ThreadIdentity() {
        if (registered && eal_started()) {
            ::rte_thread_unregister();
        }
    }
};

}  // namespace

Result<EalMode> start_eal(const EalOptions& options) {
    auto& eal = state();
    if (eal.mode) {
        return *eal.mode;
    }
    if (!eal.failure.empty()) {
        return fail(ErrorCode::kGeneric, eal.failure);
    }
    if (is_eal_running()) {
        FULMAR_TRY(adopted, adopt_eal(options));
        eal.mode = adopted;
        eal.running.store(true, std::memory_order_release);
        return adopted;
    }

    cpu_set_t allowed;
    CPU_ZERO(&allowed);
    ::pthread_getaffinity_np(::pthread_self(), sizeof allowed, &allowed);

    HugepageStatus hugepages;
    const bool with_hugepages = decide_hugepages(options, hugepages);
    const auto prefix =
        options.file_prefix.empty() ? fmt::format("fulmar-{}", ::getpid()) : options.file_prefix;
    auto args = build_args(options, with_hugepages, first_allowed_cpu(allowed), prefix);
    const std::string defaults = add_card_defaults(args, options.pci_devices);

    install_log_sink(options.verbose);
    FULMAR_TRY(moved_to, choose_runtime_dir(options.spare_folder));
    load_packed_drivers();
    leave_netvsc_alone(args);
    const int started = call_init(args, !options.verbose);
    const int error = rte_errno;
    // EAL pins its caller; where our threads run is decided elsewhere.
    ::pthread_setaffinity_np(::pthread_self(), sizeof allowed, &allowed);
    if (started < 0) {
        // Another program may have taken the pages meanwhile.
        eal.failure = explain_failure(
            error, hugepage_status(std::int64_t{options.hugepage_memory_mib} << 20), with_hugepages);
        return fail(ErrorCode::kGeneric, eal.failure);
    }

    eal.runtime_dir.hold(::rte_eal_get_runtime_dir());
    if (options.file_prefix.empty()) {
        eal.runtime_dir.remove_stale_neighbours();
    }
    static const pid_t owner = ::getpid();  // A forked child's exit must leave the directory alone.
    std::atexit([] {
        if (::getpid() == owner) {
            state().runtime_dir.remove();
        }
    });
    EalMode mode;
    mode.hugepages = with_hugepages;
    mode.version = ::rte_version();
    mode.file_prefix = prefix;
    mode.complaints = logged_errors();
    mode.description = with_hugepages ? fmt::format("{}, hugepages ({})", mode.version, hugepages.reason)
                                      : fmt::format("{}, no hugepages ({} MiB of plain memory)", mode.version,
                                            options.memory_mib);
    mode.description += defaults + (moved_to.empty() ? "" : ", runtime files in " + moved_to);
    eal.mode = mode;
    eal.running.store(true, std::memory_order_release);
    return mode;
}

bool eal_started() {
    return state().running.load(std::memory_order_acquire);
}

const EalMode& eal_mode() {
    static const EalMode none{};
    const auto& eal = state();
    return eal.mode ? *eal.mode : none;
}

void stop_eal() {
    auto& eal = state();
    if (!eal.running.exchange(false, std::memory_order_acq_rel)) {
        return;
    }
    // No rte_eal_cleanup(): it unmaps memory under the library's interrupt thread, which it leaves running,
    // and all that we took is anonymous and goes with the process.
    eal.runtime_dir.remove();
}

bool adopt_data_thread() {
    if (::rte_lcore_id() != LCORE_ID_ANY) {
        return true;
    }
    thread_local ThreadIdentity identity;
    if (!identity.registered) {
        identity.registered = ::rte_thread_register() == 0;
    }
    return identity.registered;
}

}  // namespace fulmar::pmd_glue
