unit_groups += {'archive_server': {
    'files': files('counters_test.cc', 'credentials_test.cc', 'event_stream_test.cc', 'large_catalog_test.cc', 'live_topic_test.cc', 'next_request_test.cc',
        'timeouts_test.cc', 'positions_test.cc', 'raw_topic_test.cc', 'recordings_test.cc', 'refusals_test.cc', 'replay_integrity_test.cc', 'replication_test.cc', 'sessions_test.cc',
        'topic_test.cc'),
    'deps': [archive_server_dep, archive_client_dep, agent_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep, storage_memory_dep],
}}
