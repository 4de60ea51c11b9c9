agent_test_deps = [agent_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep]
unit_groups += {
    'agent': {
        'files': files('calls_test.cc', 'clients_test.cc', 'commands_test.cc', 'crowd_test.cc', 'destination_ports_test.cc', 'directory_test.cc', 'end_to_end_test.cc', 'idle_streams_test.cc', 'images_test.cc',
            'final_losses_test.cc', 'ipc_test.cc', 'large_tables_test.cc', 'log_metadata_test.cc', 'multicast_test.cc', 'names_test.cc', 'ports_test.cc', 'publications_test.cc',
            'receive_destinations_test.cc', 'refusals_test.cc', 'responses_test.cc', 'send_destinations_test.cc', 'spies_test.cc', 'tags_test.cc',
            'untethered_test.cc', 'waiting_readers_test.cc', 'waits_test.cc'),
        'deps': agent_test_deps,
    },
    'agent threads': {
        'files': files('askers_test.cc', 'fast_path_test.cc', 'page_supplier_test.cc', 'raw_test.cc', 'sleep_test.cc', 'threads_test.cc'),
        'deps': agent_test_deps + [client_dep, client_runtime_dep, packet_udp_dep],
    },
}
