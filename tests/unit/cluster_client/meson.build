cluster_client_test_deps = [cluster_client_dep, cluster_dep, agent_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep]
unit_groups += {
    'cluster_client': {
        'files': files('connect_test.cc', 'history_survey_test.cc', 'leader_test.cc', 'session_test.cc'),
        'deps': cluster_client_test_deps,
    },
    'cluster_client steady': {'files': files('steady_state_test.cc'), 'deps': cluster_client_test_deps},
}
