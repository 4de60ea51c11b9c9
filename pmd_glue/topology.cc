// The functions of placement.h that need hwloc or libnuma.
#include <algorithm>
#include <hwloc.h>
#include <memory>
#include <numa.h>
#include <numaif.h>
#include <utility>

#include "pmd_glue/kernel_cpus.h"
#include "pmd_glue/placement.h"

namespace fulmar::pmd_glue {
namespace {

struct TopologyDelete {
    void operator()(hwloc_topology_t topology) const { ::hwloc_topology_destroy(topology); }
};
using Topology = std::unique_ptr<std::remove_pointer_t<hwloc_topology_t>, TopologyDelete>;

Topology load_topology() {
    hwloc_topology_t topology = nullptr;
    if (::hwloc_topology_init(&topology) != 0) {
        return nullptr;
    }
    Topology owned(topology);
    return ::hwloc_topology_load(topology) == 0 ? std::move(owned) : nullptr;
}

}  // namespace

Result<std::vector<CpuInfo>> usable_cpus() {
    const auto topology = load_topology();
    if (topology == nullptr) {
        return fail(ErrorCode::kGeneric, "cannot read the processor topology");
    }
    std::vector<CpuInfo> cpus;
    for (hwloc_obj_t unit = nullptr;
         (unit = ::hwloc_get_next_obj_by_type(topology.get(), HWLOC_OBJ_PU, unit)) != nullptr;) {
        const int number = static_cast<int>(unit->os_index);
        const auto* core = ::hwloc_get_ancestor_obj_by_type(topology.get(), HWLOC_OBJ_CORE, unit);
        const int node = unit->nodeset != nullptr ? ::hwloc_bitmap_first(unit->nodeset) : 0;
        cpus.push_back(
            {number, core != nullptr ? static_cast<int>(core->logical_index) : number, std::max(node, 0)});
    }
    std::sort(cpus.begin(), cpus.end(), [](const CpuInfo& a, const CpuInfo& b) { return a.cpu < b.cpu; });
    return usable_of(std::move(cpus));
}

Result<Plan> plan_placement(const PlacementRequest& request) {
    FULMAR_TRY(cpus, usable_cpus());
    return plan_placement(request, cpus);
}

int numa_node_of(int cpu) {
    return cpu < 0 || ::numa_available() < 0 ? -1 : ::numa_node_of_cpu(cpu);
}

PreferredMemory::PreferredMemory(int numa_node) {
    int policy = MPOL_DEFAULT;
    if (numa_node >= 0 && ::get_mempolicy(&policy, nullptr, 0, nullptr, 0) == 0 && policy == MPOL_DEFAULT) {
        ::numa_set_preferred(numa_node);
        is_set_ = true;
    }
}

PreferredMemory::~PreferredMemory() {
    if (is_set_) {
        (void)::set_mempolicy(MPOL_DEFAULT, nullptr, 0);
    }
}

}  // namespace fulmar::pmd_glue
