unit_groups += {
    'sequencer_leader': {
        'files': files(
            'batch_request_test.cc', 'canary_roster_test.cc', 'disputes_test.cc', 'application_queues_test.cc', 'leader_test.cc',
            'hand_over_vote_test.cc', 'latency_test.cc', 'loop_watch_test.cc',
            'monitor_test.cc', 'operator_wire_test.cc', 'replica_instructions_test.cc', 'retention_test.cc', 'versions_test.cc',
            'replica_places_test.cc', 'tenants_test.cc', 'writer_sessions_test.cc'),
        'with': files('leader_scene.cc'),
        'deps': [sequencer_leader_dep, agent_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep],
    },
}
