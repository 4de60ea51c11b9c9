unit_groups += {'base': {
    'files': files('backoff_test.cc', 'heartbeat_watch_test.cc', 'hex_test.cc', 'histogram_test.cc', 'parse_test.cc', 'position_test.cc', 'prng_test.cc', 'raw_bytes_test.cc', 'result_test.cc', 'turn_timer_test.cc'),
    'deps': [base_dep],
}}
unit_groups += {'base steady': {'files': files('allocations_test.cc'), 'deps': []}}
