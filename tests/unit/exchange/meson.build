unit_groups += {
    'exchange': {
        'files': files('engine_test.cc', 'load_test.cc', 'market_data_test.cc', 'order_book_test.cc', 'replicas_test.cc', 'request_line_test.cc', 'risk_test.cc',
            'risk_check_test.cc', 'snapshot_test.cc'),
        'deps': [exchange_dep, sequencer_bench_dep],
    },
    'exchange steady': {'files': files('steady_test.cc'), 'deps': [exchange_dep, sequencer_application_dep]},
}
