packet_dpdk_lib = static_library('packet_dpdk',
    'dpdk_port.cc', 'dpdk_queue.cc', 'dpdk_queue_other.cc', 'dpdk_queue_tx.cc', 'dpdk_statistics.cc',
    'dpdk_queue_groups.cc', 'dpdk_port_bond.cc', 'dpdk_queue_bond.cc', 'frame_capture.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [layout_dep, port_dep, net_dep, ring_dep, pmd_glue_dep, dpdk_dep, fmt_dep],
    build_by_default: not is_part)
packet_dpdk_dep = declare_dependency(
    link_with: packet_dpdk_lib,
    include_directories: [lib_inc, root_inc],
    dependencies: [layout_dep, port_dep, net_dep, pmd_glue_dep, dpdk_dep])
