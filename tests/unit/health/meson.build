unit_groups += {'health': {'files': files('trouble_test.cc', 'verdict_test.cc'), 'deps': [health_dep]}}
