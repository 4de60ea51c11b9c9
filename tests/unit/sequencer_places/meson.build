unit_groups += {
    'sequencer_places': {
        'files': files('history_verdict_test.cc', 'place_index_test.cc'),
        'deps': [sequencer_leader_dep, cluster_log_test_deps],
    },
}
