unit_groups += {'layout': {
    'files': files('cnc_test.cc', 'commands_test.cc', 'counters_test.cc', 'events_test.cc', 'link_notice_test.cc',
        'log_buffer_test.cc', 'log_pages_test.cc', 'reports_test.cc'),
    'deps': [layout_dep, wire_dep],
}}
