# Real devices of the poll-mode library, no hardware: null and ring in one process, memif between two, af_packet
# over a veth pair (skips with exit status 77 where the machine does not let it run).
port_peer = executable('port_peer', 'port_peer.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [packet_dpdk_dep, pmd_glue_dep, fmt_dep])
dpdk_test_env = environment({'FULMAR_PORT_PEER': port_peer.full_path()})
dpdk_test_deps = [unit_dep, packet_dpdk_dep, pmd_glue_dep, frame_queue_dep, fmt_dep]
dpdk_tests = executable('dpdk_test', 'placement_test.cc', 'machine_test.cc', 'device_test.cc', 'memif_test.cc', 'queues_test.cc',
    'adoption_test.cc', 'bursts_test.cc', include_directories: lib_inc, dependencies: [dpdk_test_deps, agent_test_deps, client_dep])
foreach name : ['placement', 'machine', 'device', 'drivers', 'memif', 'queues', 'reset', 'adoption', 'bursts']
    # These two replace functions of DPDK.
    program = name in ['drivers', 'reset'] ? executable('dpdk_' + name + '_test', name + '_test.cc',
        include_directories: lib_inc, dependencies: dpdk_test_deps) : dpdk_tests
    cases = '--source-file=*/' + name + '_test.cc'
    test('dpdk_' + name, program, args: cases,
        suite: 'dpdk', protocol: 'exitcode', timeout: 600, is_parallel: name in ['machine', 'adoption', 'bursts'],
        env: dpdk_test_env, depends: port_peer)
    if name == 'memif'
        test('dpdk_memif_hugepages', program, args: cases,
            suite: 'dpdk', protocol: 'exitcode', timeout: 600, is_parallel: false,
            env: ['FULMAR_PORT_PEER=' + port_peer.full_path(), 'FULMAR_TEST_HUGEPAGES=1'], depends: port_peer)
    endif
endforeach
# A stand-in plays cards that are not at hand.
stand_in_dep = declare_dependency(sources: 'stand_in.cc', include_directories: [lib_inc, root_inc],
    dependencies: [unit_dep, packet_dpdk_dep, pmd_glue_dep, fmt_dep])
test('dpdk_cards', executable('dpdk_cards_test', 'cards_test.cc', dependencies: stand_in_dep),
    suite: 'dpdk', protocol: 'exitcode', timeout: 600, is_parallel: false)
test('dpdk_shared_card', find_program('with_veth.sh'),
    args: executable('dpdk_shared_card_test', 'shared_card_test.cc', dependencies: stand_in_dep),
    suite: 'dpdk', protocol: 'exitcode', timeout: 600, is_parallel: false)
test('dpdk_driver_placement',
    executable('dpdk_driver_placement_test', 'driver_placement_test.cc', dependencies: [unit_dep, driver_runtime_dep]),
    suite: 'dpdk', protocol: 'exitcode', timeout: 120, is_parallel: false)
test('dpdk_af_xdp', find_program('with_veth.sh'),
    args: executable('dpdk_af_xdp_test', 'xdp_test.cc',
        include_directories: [lib_inc, root_inc],
        dependencies: [unit_dep, pmd_glue_dep, fmt_dep]),
    env: known_leaks, suite: 'dpdk', protocol: 'exitcode', timeout: 120, is_parallel: false)
test('dpdk_af_packet', find_program('af_packet_veth.sh'),
    args: [port_peer],
    suite: 'dpdk', protocol: 'exitcode', timeout: 600, is_parallel: false)
# Preloaded, it has devices ask for a reset.
ask_reset = shared_module('ask_reset', 'ask_reset.cc', name_prefix: '', dependencies: [dpdk_dep, threads_dep], build_by_default: false)
test('dpdk_sealed', isolated, args: files('sealed.py'), depends: [fulmard_exe, fulmar_perf_exe],
    env: {'FULMARD': fulmard_exe.full_path(), 'FULMAR_PERF': fulmar_perf_exe.full_path(), 'PYTHONDONTWRITEBYTECODE': '1',
        'FULMAR_TEST_SLOW': get_option('b_sanitize') == 'none' ? '1' : '5'},
    suite: ['dpdk', 'patient'], timeout: 300, is_parallel: has_namespaces)
