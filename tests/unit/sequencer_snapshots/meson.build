unit_groups += {
    'sequencer_snapshots': {
        'files': files('dismissal_test.cc', 'kept_files_test.cc', 'peer_holdings_test.cc', 'uploads_test.cc'),
        'deps': [sequencer_leader_dep, storage_memory_dep],
    },
}
