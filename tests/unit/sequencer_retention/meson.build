unit_groups += {
    'sequencer_retention': {
        'files': files('heartbeat_test.cc', 'claims_test.cc', 'doubts_test.cc', 'release_test.cc', 'replica_pace_test.cc',
            'snapshot_asks_test.cc', 'way_back_test.cc'),
        'deps': [sequencer_leader_dep],
    },
}
