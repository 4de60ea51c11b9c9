unit_groups += {'transport': {
    'files': files('congestion_test.cc', 'filling_test.cc',
        'free_sender_test.cc', 'gap_list_test.cc', 'group_flow_control_test.cc', 'idle_pause_test.cc', 'image_paths_test.cc',
        'late_receiver_test.cc', 'moving_address_test.cc', 'nak_backoff_test.cc', 'producer_watch_test.cc', 'reordering_test.cc',
        'retransmit_handler_test.cc', 'schedule_test.cc', 'stream_end_test.cc', 'stream_test.cc', 'timestamps_test.cc'),
    'deps': [transport_dep],
}}
