# The C library. The tests are C++, and the manual's programs are C.
c_tests = executable('c_test', 'bench_test.cc', 'gateway_test.cc', 'handles_test.cc', 'streams_test.cc',
    include_directories: lib_inc, dependencies: [unit_dep, fulmar_c_dep], build_by_default: false)
system_env.set('C_TESTS', c_tests.full_path())
system_env.set('C_LIBRARY', fulmar_c_lib.full_path())
test('bindings c', system_python, args: [files('c.py'), 'C'], env: system_env,
    depends: [c_tests, fulmard_exe, fulmar_exe, fulmar_node_exe], timeout: 600, kwargs: patient)
if get_option('b_sanitize').contains('address')
    test('bindings c sanitized', system_python, args: [files('c.py'), 'Sanitized'], env: system_env, depends: c_tests,
        suite: ['unit', 'sanitized'], timeout: 120)
endif
