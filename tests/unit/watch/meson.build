unit_groups += {'watch': {'files': files('service_view_test.cc'), 'deps': [service_view_dep]}}
