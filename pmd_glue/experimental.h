/// Calls that DPDK 22.11 or 24.11 marks as experimental. They are the same in both.
#pragma once

#include <cstdint>
#include <rte_dev.h>
#include <rte_ethdev.h>

namespace fulmar::pmd_glue {

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

[[nodiscard]] inline bool read_card_clock(std::uint16_t port_id, std::uint64_t& ticks) {
    return ::rte_eth_read_clock(port_id, &ticks) == 0;
}

/// Installs a handler of SIGBUS, which puts plain memory in the place of a removed card's registers.
inline void survive_removed_cards() {
    (void)::rte_dev_hotplug_handle_enable();
}

#pragma GCC diagnostic pop

}  // namespace fulmar::pmd_glue
