#include "pmd_glue/vdev_probe.h"

#include <cerrno>
#include <cstdlib>
#include <functional>
#include <rte_bus_vdev.h>
#include <rte_devargs.h>
#include <sched.h>
#include <sys/wait.h>
#include <vector>

#include "pmd_glue/signal_scope.h"

namespace fulmar::pmd_glue {
namespace {

constexpr int kOtherIdsTried = 8;

/// The child shares this process's memory and descriptors. This thread waits meanwhile, as after vfork().
void call_with_another_process_id(std::function<void()> call) {
    const auto begin = [](void* given) {
        (*static_cast<std::function<void()>*>(given))();
        return 0;
    };
    std::vector<std::byte> stack(1 << 20);
    const AllSignalsBlocked quiet;
    const pid_t child =
        ::clone(begin, stack.data() + stack.size(), CLONE_VM | CLONE_FILES | CLONE_VFORK, &call);
    if (child > 0) {
        (void)::waitpid(child, nullptr, __WALL);
    }
}

}  // namespace

bool has_vdev_driver(const std::string& name) {
    rte_devargs parsed{};
    const bool is_known = ::rte_devargs_parse(&parsed, name.c_str()) == 0;
    std::free(parsed.data);
    return is_known;
}

int probe_vdev(const std::string& name, const std::string& arguments, bool is_fanout_taken) {
    int result = -EBUSY;
    // rte_eal_hotplug_add() takes no more than 128 bytes of arguments.
    const auto probe = [&] { result = ::rte_vdev_init(name.c_str(), arguments.c_str()); };
    if (!is_fanout_taken) {
        probe();
    }
    // af_packet joins the fanout group `getpid() ^ interface`, which another interface may have already.
    // source: rte_pmd_init_internals
    for (int tried = 0; result != 0 && name.starts_with("net_af_packet") && tried < kOtherIdsTried; ++tried) {
        call_with_another_process_id(probe);
    }
    return result;
}

}  // namespace fulmar::pmd_glue
