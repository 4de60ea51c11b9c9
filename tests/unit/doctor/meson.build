unit_groups += {'doctor': {
    'files': files('host_check_test.cc'),
    'with': files('../../../apps/fulmar/host_check.cc'),
    'deps': [base_dep, fmt_dep, memory_map_dep]}}
