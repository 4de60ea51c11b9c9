cluster_test_deps = [cluster_dep, cluster_services_dep, storage_memory_dep, wire_dep, json_dep]
unit_groups += {
    'cluster': {
        'files': files('consensus_messages_test.cc', 'directory_marks_test.cc', 'golden_test.cc', 'log_scan_test.cc', 'mac_test.cc',
            'member_auth_test.cc', 'service_interface_test.cc', 'session_table_test.cc', 'snapshot_disk_test.cc',
            'state_history_test.cc', 'state_machine_test.cc',
            'state_snapshot_failure_test.cc', 'state_snapshot_test.cc', 'vote_file_test.cc'),
        'with': files('layout_test.cc'),
        'deps': [cluster_test_deps, sequencer_leader_dep],
    },
    'cluster steady': {'files': files('state_steady_test.cc'), 'deps': cluster_test_deps},
}
