unit_groups += {'feed': {'files': files('arbiter_test.cc'), 'deps': [declare_dependency(include_directories: lib_inc)]}}
