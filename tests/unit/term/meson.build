unit_groups += {'term': {
    'files': files('append_many_test.cc', 'append_test.cc', 'rebuild_test.cc', 'scan_test.cc', 'unblock_test.cc'),
    'deps': [term_dep],
}}
