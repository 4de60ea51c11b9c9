/// The drivers of a DPDK that came in Fulmar's tarball (lib/decisions/0156). A file beside its librte_eal
/// lists them.
/// threads: any; reads files, so never on a data path.
#pragma once

#include <string>
#include <string_view>

namespace fulmar::pmd_glue {

/// Loads those whose libraries the machine has. Any other DPDK loads its own.
void load_packed_drivers();

/// Tells a packed libxdp where its BPF programs are. It sets a variable of the process.
void use_packed_xdp_programs();

/// Whether this DPDK, packed or not, will have such a driver when it starts.
[[nodiscard]] bool has_driver_file(std::string_view driver);

/// Returns the loader's reason if it has refused the packed driver, such as `net_mlx5`, and else nothing.
[[nodiscard]] std::string why_not_loaded(std::string_view driver);

}  // namespace fulmar::pmd_glue
