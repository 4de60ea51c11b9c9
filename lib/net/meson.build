net_lib = static_library('fulmar_net',
    'address_claim.cc', 'bond.cc', 'fault_model.cc', 'fault_spec.cc', 'gap_loss.cc', 'igmp_host.cc', 'ip_stack.cc',
    'ip_stack_groups.cc', 'ip_stack_tx.cc', 'lacp_frame.cc', 'name_exchange.cc', 'neighbour_table.cc',
    include_directories: lib_inc,
    dependencies: [wire_dep, config_dep, port_dep, base_dep],
    build_by_default: not is_part)
net_dep = declare_dependency(link_with: net_lib, include_directories: lib_inc, dependencies: [wire_dep, config_dep, port_dep, base_dep])
