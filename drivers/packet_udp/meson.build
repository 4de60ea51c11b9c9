packet_udp_lib = static_library('fulmar_packet_udp',
    'group_membership.cc', 'interfaces.cc', 'routing.cc', 'rx_burst.cc', 'send_failures.cc', 'socket_peers.cc', 'tx_burst.cc',
    'udp_binding.cc', 'udp_binding_move.cc', 'udp_port.cc', 'udp_queue.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [port_dep, layout_dep, base_dep, port_owner_dep],
    build_by_default: not is_part)
packet_udp_dep = declare_dependency(link_with: packet_udp_lib, include_directories: [lib_inc, root_inc], dependencies: [port_dep, layout_dep, base_dep, port_owner_dep])
