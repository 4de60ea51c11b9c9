unit_groups += {
    'sequencer': {
        'files': files('application_host_test.cc', 'batch_test.cc', 'bench_test.cc', 'dispute_test.cc', 'group_copies_test.cc', 'host_snapshot_test.cc',
            'inbox_queue_test.cc', 'inbox_selection_test.cc',
            'late_start_test.cc', 'leader_order_test.cc', 'order_test.cc', 'outbox_test.cc', 'own_messages_test.cc', 'pipeline_test.cc',
            'rehearsal_test.cc', 'running_hash_test.cc', 'service_application_test.cc', 'switch_test.cc', 'timed_states_test.cc', 'acceptance_test.cc'),
        'deps': [sequencer_bench_dep],
    },
    'sequencer steady': {'files': files('steady_test.cc'), 'deps': [sequencer_bench_dep]},
}
