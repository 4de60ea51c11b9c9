unit_groups += {
    'backup': {
        'files': files('chain_test.cc', 'claim_report_test.cc', 'files_test.cc', 'manifest_test.cc', 'piece_test.cc', 'prune_test.cc'),
        'deps': [backup_dep, sequencer_order_dep, storage_memory_dep, cluster_client_test_deps],
    },
}
