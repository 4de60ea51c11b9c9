# Which thread runs where. Programs without DPDK need this too.
placement_lib = static_library('fulmar_placement', 'cpu_claims.cc', 'kernel_cpus.cc', 'placement.cc', 'polling_core.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [base_dep, threads_dep])
placement_dep = declare_dependency(link_with: placement_lib, include_directories: [lib_inc, root_inc], dependencies: base_dep)
if not with_dpdk
    subdir_done()
endif

# The only rte_*, hwloc and libnuma includes outside drivers/packet_dpdk.
pmd_glue_lib = static_library('fulmar_pmd_glue',
    'adoption.cc', 'buffer_pool.cc', 'card_clock.cc', 'card_defaults.cc', 'control_thread.cc',
    'device.cc', 'device_args.cc', 'device_control.cc',
    'device_presence.cc', 'device_reset.cc', 'device_set_up.cc', 'device_sockets.cc',
    'eal.cc', 'extended_stats.cc', 'flow_rules.cc', 'group_filter.cc', 'hugepages.cc', 'interface_check.cc',
    'interrupt_thread.cc', 'isolation.cc', 'kernel_frames.cc', 'log_capture.cc', 'memif_pages.cc', 'packed_drivers.cc', 'pci_check.cc',
    'probe_failure.cc', 'region_guard.cc', 'runtime_dir.cc', 'steering.cc', 'telemetry.cc', 'topology.cc', 'vdev_probe.cc',
    'xdp_queue.cc', 'xdp_sockets.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [placement_dep, dpdk_dep, hwloc_dep, numa_dep, fmt_dep, threads_dep],
    build_by_default: not is_part)
# This links DPDK. A target that includes DPDK's headers adds dpdk_dep, whose flags need another precompiled header.
pmd_glue_dep = declare_dependency(
    link_with: pmd_glue_lib,
    include_directories: [lib_inc, root_inc],
    dependencies: [placement_dep, hwloc_dep, numa_dep, fmt_dep, threads_dep])

# Only tests and benchmarks link this.
frame_queue_lib = static_library('fulmar_frame_queue', 'frame_queue.cc',
    dependencies: [pmd_glue_dep, dpdk_dep],
    build_by_default: false)
frame_queue_dep = declare_dependency(link_with: frame_queue_lib, dependencies: pmd_glue_dep)
