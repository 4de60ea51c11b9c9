unit_groups += {'archive_client': {
    'files': files('connect_test.cc', 'recording_position_test.cc', 'requests_test.cc', 'session_test.cc', 'topic_parts_test.cc'),
    'deps': [archive_client_dep, agent_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep],
}}
