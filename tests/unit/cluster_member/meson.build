unit_groups += {
    'cluster_member': {
        'files': files(
            'backup_health_test.cc', 'backup_refusals_test.cc', 'catchup_holds_test.cc', 'client_connects_test.cc',
            'client_sessions_test.cc', 'health_facts_test.cc', 'learner_pace_test.cc', 'member_addresses_test.cc', 'quorum_clock_test.cc',
            'slice_schedule_test.cc', 'standings_test.cc', 'state_hashes_test.cc', 'time_counts_test.cc',
            'peer_histories_test.cc', 'zone_move_test.cc', 'zone_takeover_test.cc', 'zone_watch_test.cc'),
        'deps': [cluster_member_dep, operator_client_dep, metrics_dep, agent_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep],
    },
    'cluster_member whole': {
        'files': files('address_book_test.cc', 'failover_test.cc', 'flushes_test.cc', 'follower_commit_test.cc', 'memory_restart_test.cc',
            'older_level_test.cc', 'outcome_test.cc', 'pace_test.cc', 'replacing_test.cc', 'member_records_test.cc', 'strictness_test.cc',
            'two_clusters_test.cc'),
        'deps': [cluster_member_dep, cluster_client_dep, cluster_services_dep, agent_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep, storage_memory_dep,
            sequencer_client_dep, sequencer_leader_dep],
    },
    'cluster_member images': {'files': files('busy_images_test.cc'), 'deps': [cluster_member_dep] + client_test_deps},
}
