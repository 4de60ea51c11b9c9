unit_groups += {'metrics': {
    'files': files('application_watch_test.cc', 'cluster_watch_test.cc', 'delay_probe_test.cc', 'exposition_test.cc', 'member_watch_test.cc',
        'recording_watch_test.cc', 'service_rows_test.cc', 'stream_watch_test.cc', 'trail_test.cc'),
    'deps': [metrics_dep]}}
