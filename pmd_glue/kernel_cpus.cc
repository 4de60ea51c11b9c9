#include "pmd_glue/kernel_cpus.h"

#include <algorithm>
#include <fstream>
#include <sched.h>
#include <string>
#include <utility>

#include "pmd_glue/polling_core.h"

namespace fulmar::pmd_glue {
namespace {

/// Empty if the file is empty or missing.
std::vector<int> cpus_in_file(const std::string& name) {
    std::ifstream file("/sys/devices/system/cpu/" + name);
    std::string text;
    std::getline(file, text);
    auto list = parse_cpu_list(text);
    return list ? std::move(list).value() : std::vector<int>{};
}

std::vector<int> allowed_cpus() {
    cpu_set_t allowed;
    CPU_ZERO(&allowed);
    ::sched_getaffinity(0, sizeof allowed, &allowed);
    const cpu_set_t reserved = withheld_cpus();
    CPU_OR(&allowed, &allowed, &reserved);
    std::vector<int> cpus;
    for (std::size_t cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
        if (CPU_ISSET(cpu, &allowed)) {
            cpus.push_back(static_cast<int>(cpu));
        }
    }
    return cpus;
}

}  // namespace

std::vector<CpuInfo> online_cpus() {
    const std::vector<int> online = cpus_in_file("online");
    std::vector<CpuInfo> cpus;
    for (const int cpu : online.empty() ? allowed_cpus() : online) {
        const auto siblings = cpus_in_file("cpu" + std::to_string(cpu) + "/topology/thread_siblings_list");
        cpus.push_back({.cpu = cpu, .core = siblings.empty() ? cpu : siblings.front()});
    }
    return cpus;
}

std::vector<int> cpus_kept_by_systemd() {
    std::string name;
    std::ifstream("/proc/1/comm") >> name;
    cpu_set_t used;
    if (name != "systemd" || ::sched_getaffinity(1, sizeof used, &used) != 0) {
        return {};
    }
    const std::vector<int> isolated = cpus_in_file("isolated");
    std::vector<int> kept = cpus_in_file("online");
    std::erase_if(kept, [&](int cpu) {
        return CPU_ISSET(static_cast<std::size_t>(cpu), &used) || std::ranges::count(isolated, cpu) > 0;
    });
    return kept;
}

std::vector<CpuInfo> usable_of(std::vector<CpuInfo> machine) {
    const std::vector<int> isolated = cpus_in_file("isolated");
    for (CpuInfo& cpu : machine) {
        cpu.isolated = std::ranges::find(isolated, cpu.cpu) != isolated.end();
    }
    return usable_cpus(machine, allowed_cpus());
}

}  // namespace fulmar::pmd_glue
