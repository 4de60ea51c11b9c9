unit_groups += {'health': {'files': files('link_facts_test.cc', 'spares_test.cc', 'trouble_test.cc', 'verdict_test.cc'), 'deps': [health_dep]}}
