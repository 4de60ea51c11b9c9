cluster_log_test_deps = [cluster_log_dep, storage_memory_dep, memory_map_dep, heap_memory_map_dep]
unit_groups += {
    'cluster_log': {'files': files('crash_test.cc', 'log_store_test.cc', 'older_terms_test.cc', 'quorum_recovery_test.cc',
        'ring_test.cc'), 'deps': cluster_log_test_deps},
    'cluster_log steady': {'files': files('log_reader_test.cc'), 'deps': cluster_log_test_deps},
}
