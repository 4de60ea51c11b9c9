# What threads and queues of their own cost sender and receiver.
queue_paths_exe = executable('queue_paths', 'main.cc',
    include_directories: [lib_inc, root_inc], build_by_default: false,
    dependencies: [agent_dep, client_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep, packet_dpdk_dep, pmd_glue_dep, fmt_dep])
# A sanitizer's own instructions would be counted, and cannot run below callgrind.
if get_option('b_sanitize') == 'none'
    test('instructions of queues', find_program('compare.py'), args: queue_paths_exe, suite: ['perf', 'long'], timeout: 600)
endif
