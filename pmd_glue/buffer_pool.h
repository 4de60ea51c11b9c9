/// Pools of packet buffers in memory of their own, for devices that copy. Without hugepages the device
/// library has a fixed amount of memory, which it takes before it knows of all ports in the process.
#pragma once

#include <cstdint>
#include <string>

struct rte_mempool;

namespace fulmar::pmd_glue {

/// Does what rte_pktmbuf_pool_create() does. All pages are there when it returns, and no card can reach them.
/// owner: rte_mempool_free() frees the memory too.  errors: null, with the reason in rte_errno.
/// units: `count` and `cached` are buffers, `room` is bytes.
[[nodiscard]] rte_mempool* make_plain_pool(
    const std::string& name, std::uint32_t count, std::uint32_t cached, std::uint16_t room);

}  // namespace fulmar::pmd_glue
