observe_test_deps = [observe_dep, layout_dep]
unit_groups += {
    'observe': {'files': files('counters_test.cc', 'loss_report_test.cc'), 'deps': observe_test_deps},
    'observe threads': {
        'files': files('distinct_error_log_test.cc', 'event_ring_test.cc', 'history_test.cc'),
        'deps': observe_test_deps,
    },
}
