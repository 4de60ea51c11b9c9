#include "pmd_glue/placement.h"

#include <algorithm>
#include <cerrno>
#include <pthread.h>
#include <sched.h>
#include <system_error>
#include <utility>

#include "base/parse.h"

namespace fulmar::pmd_glue {
namespace {

constexpr int kCpuMax = 4095;

bool contains(std::span<const int> list, int value) {
    return std::find(list.begin(), list.end(), value) != list.end();
}

Unexpected<Error> bad_list(std::string_view part) {
    return fail(ErrorCode::kGeneric,
        "'" + std::string(part) + "' is not a processor or a range of processors: write --cpus 2,4-6");
}

bool parse_number(std::string_view text, int& value) {
    return base::parse_into(text, value) && value >= 0 && value <= kCpuMax;
}

/// Better cores first: on the device's node, isolated, first hyper-thread of a core not yet taken, low number
/// last because the system's own work gathers at processor 0.
std::vector<CpuInfo> by_preference(std::span<const CpuInfo> cpus, int numa_node) {
    std::vector<CpuInfo> sorted(cpus.begin(), cpus.end());
    std::vector<int> first_of_core;
    for (const auto& cpu : cpus) {
        const bool seen = std::any_of(cpus.begin(), cpus.end(),
            [&](const CpuInfo& other) { return other.core == cpu.core && other.cpu < cpu.cpu; });
        if (!seen) {
            first_of_core.push_back(cpu.cpu);
        }
    }
    std::stable_sort(sorted.begin(), sorted.end(), [&](const CpuInfo& a, const CpuInfo& b) {
        const auto rank = [&](const CpuInfo& cpu) {
            return (contains(first_of_core, cpu.cpu) ? 0 : 8) + (cpu.isolated ? 0 : 4) +
                   (numa_node < 0 || cpu.numa_node == numa_node ? 0 : 2) + (cpu.cpu == 0 ? 1 : 0);
        };
        return rank(a) < rank(b);
    });
    return sorted;
}

std::size_t count_cores(std::span<const CpuInfo> cpus) {
    std::vector<int> cores;
    for (const auto& cpu : cpus) {
        if (!contains(cores, cpu.core)) {
            cores.push_back(cpu.core);
        }
    }
    return cores.size();
}

Result<std::vector<CpuInfo>> listed_cpus(std::span<const int> list, std::span<const CpuInfo> cpus) {
    std::vector<CpuInfo> chosen;
    for (const int number : list) {
        const auto found =
            std::find_if(cpus.begin(), cpus.end(), [&](const CpuInfo& cpu) { return cpu.cpu == number; });
        if (found == cpus.end()) {
            return fail(ErrorCode::kGeneric,
                "processor " + std::to_string(number) +
                    " does not exist, or this process may not use it: choose one that `lscpu` lists and its cgroup's cpuset has");
        }
        chosen.push_back(*found);
    }
    return chosen;
}

}  // namespace

std::vector<CpuInfo> usable_cpus(std::span<const CpuInfo> machine, std::span<const int> affinity) {
    const bool is_default = std::ranges::all_of(
        machine, [&](const CpuInfo& cpu) { return contains(affinity, cpu.cpu) != cpu.isolated; });
    std::vector<CpuInfo> cpus(machine.begin(), machine.end());
    for (CpuInfo& cpu : cpus) {
        cpu.only_by_name = !contains(affinity, cpu.cpu) && !is_default;
    }
    return cpus;
}

Result<std::vector<int>> parse_cpu_list(std::string_view text) {
    std::vector<int> list;
    while (true) {
        const auto comma = text.find(',');
        const auto part = text.substr(0, comma);
        const auto dash = part.find('-');
        int first = 0;
        int last = 0;
        if (!parse_number(part.substr(0, dash), first)) {
            return bad_list(part);
        }
        last = first;
        if (dash != std::string_view::npos && (!parse_number(part.substr(dash + 1), last) || last < first)) {
            return bad_list(part);
        }
        for (int cpu = first; cpu <= last; ++cpu) {
            if (contains(list, cpu)) {
                return fail(
                    ErrorCode::kGeneric, "processor " + std::to_string(cpu) + " is listed twice in --cpus");
            }
            list.push_back(cpu);
        }
        if (comma == std::string_view::npos) {
            return list;
        }
        text.remove_prefix(comma + 1);
    }
}

Result<Plan> plan_placement(const PlacementRequest& request, std::span<const CpuInfo> cpus) {
    std::vector<CpuInfo> ours(cpus.begin(), cpus.end());
    std::erase_if(
        ours, [&](const CpuInfo& cpu) { return cpu.only_by_name && !contains(request.cpus, cpu.cpu); });
    std::vector<CpuInfo> candidates;
    if (request.cpus.empty()) {
        candidates = by_preference(ours, request.numa_node);
    } else {
        FULMAR_TRY(listed, listed_cpus(request.cpus, ours));
        candidates = std::move(listed);
    }
    Plan plan;
    plan.cores_usable = count_cores(ours);
    const bool chosen_by_user = !request.cpus.empty();
    for (std::size_t i = 0; i < request.roles.size(); ++i) {
        Assignment assignment{request.roles[i]};
        // Without a core for everybody pinning only gets in the scheduler's way, unless the user asked for
        // it.
        const bool pin = chosen_by_user || (ours.size() > request.roles.size() && i < candidates.size());
        if (pin && !candidates.empty()) {
            const auto& cpu = candidates[i % candidates.size()];
            assignment.cpu = cpu.cpu;
            assignment.numa_node = cpu.numa_node;
            const bool alone = candidates.size() >= request.roles.size();
            assignment.exclusive = alone && (chosen_by_user || cpu.isolated);
        }
        plan.assignments.push_back(std::move(assignment));
    }
    return plan;
}

Result<Plan> claim_placement(const PlacementRequest& request, std::vector<CpuInfo> cpus, CpuClaims& claims) {
    const auto avoid_core_of = [&cpus](int number) {
        const int core = std::ranges::find(cpus, number, &CpuInfo::cpu)->core;
        for (CpuInfo& cpu : cpus) {
            cpu.only_by_name = cpu.only_by_name || cpu.core == core;
        }
    };
    for (const CpuInfo& cpu : cpus) {
        if (cpu.isolated && claims.is_taken(cpu.cpu)) {
            avoid_core_of(cpu.cpu);
        }
    }
    while (true) {
        FULMAR_TRY(plan, plan_placement(request, cpus));
        const auto lost = std::ranges::find_if(plan.assignments, [&](const Assignment& assignment) {
            return request.cpus.empty() && assignment.exclusive && !claims.take(assignment.cpu);
        });
        if (lost == plan.assignments.end()) {
            return plan;
        }
        // Another driver is starting at the same moment.
        avoid_core_of(lost->cpu);
        claims.release();
    }
}

std::string Plan::to_text() const {
    std::string text;
    for (const auto& assignment : assignments) {
        text += assignment.role + (assignment.cpu < 0 ? ": any cpu\n"
                                                      : ": cpu " + std::to_string(assignment.cpu) + " node " +
                                                            std::to_string(assignment.numa_node) +
                                                            (assignment.exclusive ? " exclusive\n" : "\n"));
    }
    return text;
}

Status pin_this_thread(int cpu) {
    cpu_set_t set;
    CPU_ZERO(&set);
    CPU_SET(static_cast<std::size_t>(cpu), &set);
    const int result = ::pthread_setaffinity_np(::pthread_self(), sizeof set, &set);
    if (result != 0) {
        return fail(ErrorCode::kGeneric, "cannot run on processor " + std::to_string(cpu) + ": " +
                                             std::generic_category().message(result) +
                                             ": choose one of this process's cpuset");
    }
    return Done{};
}

}  // namespace fulmar::pmd_glue
