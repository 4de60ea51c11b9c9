unit_groups += {
    'sequencer_snapshots': {
        'files': files('dismissal_test.cc', 'kept_files_test.cc', 'peer_holdings_test.cc', 'uploads_test.cc'),
        'deps': [sequencer_leader_dep, storage_memory_dep],
    },
    'sequencer_snapshots flow': {
        'files': files('flow_test.cc'),
        'deps': [sequencer_leader_dep, cluster_client_dep, cluster_services_dep, agent_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep, storage_memory_dep],
    },
}
