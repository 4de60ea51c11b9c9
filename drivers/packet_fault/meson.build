packet_fault_lib = static_library('fulmar_packet_fault',
    'fault_port.cc', 'fault_queue.cc', 'held_packets.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [port_dep, layout_dep, net_dep, threads_dep],
    build_by_default: not is_part)
packet_fault_dep = declare_dependency(link_with: packet_fault_lib, include_directories: [lib_inc, root_inc], dependencies: [port_dep, layout_dep, net_dep, threads_dep])
