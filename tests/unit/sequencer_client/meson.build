sequencer_client_test_deps = [sequencer_client_dep, sequencer_runtime_dep, cluster_client_test_deps]
unit_groups += {
    'sequencer_client': {
        'files': files('batch_sender_test.cc', 'feed_timing_test.cc', 'gateway_test.cc', 'inbox_test.cc', 'process_counters_test.cc',
            'bookmark_text_test.cc', 'gateway_guard_test.cc', 'history_guard_test.cc', 'replica_start_test.cc',
            'event_page_test.cc', 'hosted_replica_test.cc', 'replica_snapshots_test.cc', 'replica_switches_test.cc',
            'snapshot_choice_test.cc', 'snapshot_download_test.cc', 'snapshot_folder_test.cc', 'source_writer_test.cc',
            'quick_start_test.cc'),
        'deps': sequencer_client_test_deps,
    },
    'sequencer_client steady': {'files': files('open_requests_test.cc', 'steady_state_test.cc'), 'deps': sequencer_client_test_deps},
}
