#include "drivers/driver_runtime/threading.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "drivers/driver_runtime/hardware.h"
#include "pmd_glue/kernel_cpus.h"
#include "pmd_glue/placement.h"

namespace fulmar::drivers {
namespace {

using config::IdleStrategy;
using config::ThreadingMode;

bool names_cpus(const DriverSettings& settings) {
    return !settings.cpus.empty() && settings.cpus != pmd_glue::kBestCpuWord;
}

std::vector<std::string> roles_of(ThreadingMode mode) {
    switch (mode) {
        case ThreadingMode::kDedicated: return {"conductor", "sender", "receiver"};
        case ThreadingMode::kSharedNetwork: return {"conductor", "network"};
        case ThreadingMode::kShared: return {"driver"};
        case ThreadingMode::kInvoker:
        case ThreadingMode::kAuto: break;
    }
    return {};
}

IdleStrategy idle_of(const DriverSettings& settings, const std::string& role) {
    if (role == "conductor") {
        return settings.conductor_idle;
    }
    if (role == "sender") {
        return settings.sender_idle;
    }
    if (role == "receiver") {
        return settings.receiver_idle;
    }
    return role == "network" ? settings.shared_network_idle : settings.shared_idle;
}

/// As in Aeron, the only thread goes by the conductor's core and a network thread by the sender's. One that
/// is asked for on behalf of another agent of the same thread is better than none.
int affinity_of(const DriverSettings& settings, const std::string& role) {
    const auto first_given = [](std::initializer_list<std::int32_t> cpus) {
        const auto given = std::find_if(cpus.begin(), cpus.end(), [](std::int32_t cpu) { return cpu >= 0; });
        return given == cpus.end() ? -1 : *given;
    };
    if (role == "conductor") {
        return settings.conductor_cpu;
    }
    if (role == "sender") {
        return settings.sender_cpu;
    }
    if (role == "receiver") {
        return settings.receiver_cpu;
    }
    return role == "network"
               ? first_given({settings.sender_cpu, settings.receiver_cpu})
               : first_given({settings.conductor_cpu, settings.sender_cpu, settings.receiver_cpu});
}

Result<std::vector<pmd_glue::CpuInfo>> usable_cpus() {
    return hardware() != nullptr ? hardware()->usable_cpus() : pmd_glue::usable_of(pmd_glue::online_cpus());
}

Result<pmd_glue::Plan> place(const DriverSettings& settings, std::vector<std::string> roles, int numa_node,
    pmd_glue::CpuClaims& claims) {
    pmd_glue::PlacementRequest request;
    request.roles = std::move(roles);
    request.numa_node = numa_node;
    if (names_cpus(settings)) {
        FULMAR_TRY(cpus, pmd_glue::parse_cpu_list(settings.cpus));
        request.cpus = std::move(cpus);
    }
    FULMAR_TRY(usable, usable_cpus());
    return pmd_glue::claim_placement(request, std::move(usable), claims);
}

/// Only looks: the claims end with the call.
Result<pmd_glue::Plan> try_placing(const DriverSettings& settings, ThreadingMode mode, int numa_node) {
    pmd_glue::CpuClaims claims;
    return place(settings, roles_of(mode), numa_node, claims);
}

struct Choice {
    ThreadingMode mode = ThreadingMode::kShared;
    std::string why;
};

/// What was asked for, or by the number of cores; and what a single queue then makes of it.
Result<Choice> choose_mode(const DriverSettings& settings, bool one_network_thread, int numa_node) {
    Choice choice{settings.threading_mode, "as configured"};
    if (choice.mode == ThreadingMode::kAuto) {
        const ThreadingMode wanted =
            one_network_thread ? ThreadingMode::kSharedNetwork : ThreadingMode::kDedicated;
        FULMAR_TRY(plan, try_placing(settings, wanted, numa_node));
        choice.mode = plan.enough() ? wanted : ThreadingMode::kShared;
        choice.why = std::to_string(plan.cores_usable) + " usable cores, " +
                     std::to_string(plan.assignments.size() + 1) + " would do for " +
                     std::string(to_string(wanted));
    }
    if (choice.mode == ThreadingMode::kDedicated && one_network_thread) {
        choice.mode = ThreadingMode::kSharedNetwork;
        choice.why = "a port has one queue pair, so sender and receiver share a thread";
    }
    return choice;
}

std::string text_of(const ThreadPlan& thread) {
    return thread.role + (thread.cpu >= 0 ? " on cpu " + std::to_string(thread.cpu) : " on any cpu") + " (" +
           std::string(config::idle_strategy_words().show(thread.idle)) + ")";
}

/// The caller has only one thread, so it takes the first processor of a list.
Status pin_caller(const DriverSettings& settings, ThreadingPlan& plan) {
    std::string wish = settings.cpus;
    if (names_cpus(settings)) {
        FULMAR_TRY(listed, pmd_glue::parse_cpu_list(settings.cpus));
        wish = std::to_string(listed.front());
    }
    FULMAR_TRY(usable, usable_cpus());
    FULMAR_TRY(core, pmd_glue::PollingCore::enter(wish, std::move(usable), plan.memory_node));
    plan.core = std::move(core);
    plan.description += " on cpu " + std::to_string(plan.core->cpu());
    if (plan.memory_node < 0 && hardware() != nullptr) {
        plan.memory_node = hardware()->numa_node_of(plan.core->cpu());
    }
    return Done{};
}

}  // namespace

Result<bool> wants_two_network_threads(const DriverSettings& settings) {
    if (settings.threading_mode != ThreadingMode::kAuto) {
        return settings.threading_mode == ThreadingMode::kDedicated;
    }
    FULMAR_TRY(plan, try_placing(settings, ThreadingMode::kDedicated, -1));
    return plan.enough();
}

Result<ThreadingPlan> plan_threading(const DriverSettings& settings, bool one_network_thread, int numa_node) {
    ThreadingPlan out;
    FULMAR_TRY(choice, choose_mode(settings, one_network_thread, numa_node));
    out.mode = choice.mode;
    out.memory_node = numa_node;
    if (out.mode == ThreadingMode::kInvoker) {
        out.description = "threading invoker: the application polls";
        if (!settings.cpus.empty()) {
            FULMAR_TRY_VOID(pin_caller(settings, out));
        }
        return out;
    }
    out.description = "threading " + std::string(to_string(out.mode)) + ", " + choice.why + ":";
    const std::vector<std::string> roles = roles_of(out.mode);
    FULMAR_TRY(plan, place(settings, roles, numa_node, out.claims));
    for (std::size_t i = 0; i < roles.size(); ++i) {
        ThreadPlan thread{roles[i], affinity_of(settings, roles[i]), idle_of(settings, roles[i])};
        const auto& assigned = plan.assignments[i];
        // A core that others use as well is not ours to be tied to: two drivers would meet on it.
        const bool owned = assigned.cpu >= 0 && (assigned.exclusive || names_cpus(settings));
        if (thread.cpu < 0 && owned) {
            thread.cpu = assigned.cpu;
        }
        const bool would_rest = thread.idle == IdleStrategy::kAuto || thread.idle == IdleStrategy::kBackoff;
        if (owned && assigned.exclusive && would_rest) {
            thread.idle = IdleStrategy::kSpin;
        }
        out.threads.push_back(std::move(thread));
    }
    // A thread that spins must not have to wake the others by system calls.
    const bool one_spins = std::ranges::any_of(out.threads, [](const ThreadPlan& thread) {
        return thread.idle == IdleStrategy::kSpin || thread.idle == IdleStrategy::kNoOp;
    });
    for (ThreadPlan& thread : out.threads) {
        if (thread.idle == IdleStrategy::kAuto) {
            thread.idle = one_spins ? IdleStrategy::kBackoff : IdleStrategy::kWake;
        }
        out.description += (&thread == &out.threads.front() ? " " : ", ") + text_of(thread);
        // A processor that the user has named is obeyed, also where another driver has it.
        if (thread.cpu >= 0 && !out.claims.take(thread.cpu)) {
            out.description += " WARNING: another driver has that cpu";
        }
        // The last role is the receiver's or includes it, and the receiver writes most.
        if (numa_node < 0 && thread.cpu >= 0 && hardware() != nullptr) {
            out.memory_node = hardware()->numa_node_of(thread.cpu);
        }
    }
    return out;
}

}  // namespace fulmar::drivers
