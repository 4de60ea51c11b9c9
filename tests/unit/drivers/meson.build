unit_groups += {
    'drivers': {
        'files': files('fault_command_test.cc', 'files_test.cc', 'memory_map_test.cc', 'packet_fault_test.cc', 'packet_loop_test.cc', 'packet_udp_test.cc',
            'port_groups_test.cc', 'secret_file_test.cc', 'storage_fault_test.cc', 'storage_file_test.cc', 'storage_memory_test.cc', 'storage_writer_test.cc', 'tx_burst_test.cc'),
        'deps': [agent_dep, memory_map_dep, heap_memory_map_dep, packet_fault_dep, packet_loop_dep, packet_udp_dep, secret_file_dep, storage_fault_dep,
            storage_file_dep, storage_memory_dep],
    },
    'drivers steady': {
        'files': files('allocation_test.cc'),
        'deps': [net_dep, packet_fault_dep, packet_loop_dep, packet_udp_dep, storage_file_dep],
    },
    'drivers processes': {'files': files('sleep_test.cc'), 'deps': [driver_runtime_dep]},
    'drivers embedded': {'files': files('embedded_driver_test.cc', 'flags_test.cc'), 'deps': [socket_driver_dep, flags_dep]},
    'drivers threads': {'files': files('packet_relay_test.cc'), 'deps': [port_dep, ring_dep]},
    'drivers handles': {'files': files('c_handles_test.cc'), 'with': files('../../../drivers/bindings/c/errors.cc', '../../../drivers/bindings/c/handles.cc'),
        'deps': [base_dep, declare_dependency(include_directories: fulmar_c_inc, link_with: driver_version_lib)]},
    'drivers output': {'files': files('line_writer_test.cc'), 'deps': [output_dep]},
    'drivers call engine': {'files': files('call_engine_test.cc'), 'deps': [storage_file_dep]},
    'drivers workers': {'files': files('workers_test.cc'), 'deps': [port_dep, storage_file_dep]},
}
