#include "pmd_glue/buffer_pool.h"

#include <bit>
#include <cerrno>
#include <rte_errno.h>
#include <rte_mbuf.h>
#include <rte_mbuf_pool_ops.h>
#include <rte_mempool.h>
#include <sys/mman.h>
#include <unistd.h>

namespace fulmar::pmd_glue {
namespace {

/// Returns a negative error number if it fails.
int give_plain_memory(rte_mempool& pool) {
    const auto page_shift = std::countr_zero(static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)));
    std::size_t least = 0;
    std::size_t alignment = 0;
    const auto length = static_cast<std::size_t>(::rte_mempool_op_calc_mem_size_default(
        &pool, pool.size, static_cast<std::uint32_t>(page_shift), &least, &alignment));
    // It is shared, as the library's own memory is, so that a fork leaves no pages to copy.
    void* const memory =
        ::mmap(nullptr, length, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
    if (memory == MAP_FAILED) {
        return -errno;
    }
    const auto unmap = [](rte_mempool_memhdr* chunk, void*) { (void)::munmap(chunk->addr, chunk->len); };
    const int added = ::rte_mempool_populate_iova(
        &pool, static_cast<char*>(memory), reinterpret_cast<rte_iova_t>(memory), length, unmap, nullptr);
    if (added <= 0) {
        (void)::munmap(memory, length);
    }
    return pool.populated_size == pool.size ? 0 : -ENOMEM;
}

}  // namespace

rte_mempool* make_plain_pool(
    const std::string& name, std::uint32_t count, std::uint32_t cached, std::uint16_t room) {
    rte_pktmbuf_pool_private shape{};
    shape.mbuf_data_room_size = room;
    rte_mempool* const pool = ::rte_mempool_create_empty(
        name.c_str(), count, unsigned{sizeof(rte_mbuf)} + room, cached, sizeof shape, SOCKET_ID_ANY, 0);
    if (pool == nullptr) {
        return nullptr;
    }
    int result = ::rte_mempool_set_ops_byname(pool, ::rte_mbuf_best_mempool_ops(), nullptr);
    if (result == 0) {
        ::rte_pktmbuf_pool_init(pool, &shape);
        result = give_plain_memory(*pool);
    }
    if (result != 0) {
        ::rte_mempool_free(pool);
        rte_errno = -result;
        return nullptr;
    }
    ::rte_mempool_obj_iter(pool, ::rte_pktmbuf_init, nullptr);
    return pool;
}

}  // namespace fulmar::pmd_glue
