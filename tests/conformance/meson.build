# One suite over every PacketPort that works inside one process.
conformance = {
    'loop': [packet_loop_dep],
    'udp': [packet_udp_dep],
    'fault': [packet_fault_dep, packet_udp_dep],
}
foreach name, deps : conformance
    test('conformance packet_' + name,
        executable('conformance_packet_' + name, 'packet_' + name + '_test.cc',
            include_directories: [lib_inc, root_inc],
            dependencies: [unit_dep] + deps),
        suite: 'conformance', protocol: 'exitcode', timeout: 120)
endforeach
test('conformance packet_loop separate queues',
    executable('conformance_packet_loop_separate', 'packet_loop_test.cc',
        cpp_args: ['-DSEPARATE_QUEUES'],
        include_directories: [lib_inc, root_inc],
        dependencies: [unit_dep, packet_loop_dep]),
    suite: 'conformance', protocol: 'exitcode', timeout: 120)
# Poll-mode devices without hardware: a memif between two ports, and a port that reaches itself; with a queue for sender
# and receiver together, with a queue pair for each, and with one that the receiver uses for both.
packet_dpdk_test = executable('conformance_packet_dpdk', 'packet_dpdk_test.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [unit_dep, packet_dpdk_dep, pmd_glue_dep, fmt_dep])
test('conformance packet_dpdk memif and ring', find_program('each_link.sh'), args: packet_dpdk_test,
    suite: ['conformance', 'dpdk'], protocol: 'exitcode', timeout: 300, is_parallel: false)
foreach link : ['af_packet', 'af_xdp', 'vhost']
    command = link == 'vhost' ? [packet_dpdk_test, []] : [find_program('../dpdk/with_veth.sh'), packet_dpdk_test]
    link_env = known_leaks
    link_env.set('FULMAR_TEST_LINK', link)
    link_env.set('FULMAR_TEST_QUEUES', 'two pairs')
    test('conformance packet_dpdk ' + link + ' two pairs', command[0], args: command[1], env: link_env,
        # A vhost takes a second to find its peer, for each test of the suite.
        suite: ['conformance', 'dpdk', link == 'vhost' ? 'long' : []], protocol: 'exitcode', timeout: 120, is_parallel: false)
endforeach
# One suite over every Storage, and one more over those that can lose their power.
storages = {
    'memory': [storage_memory_dep],
}
foreach name, deps : storages
    test('conformance storage_' + name,
        executable('conformance_storage_' + name, 'storage_' + name + '_test.cc',
            include_directories: [lib_inc, root_inc],
            dependencies: [unit_dep, base_dep, port_dep] + deps),
        suite: 'conformance', protocol: 'exitcode', timeout: 120)
endforeach
foreach name, engine : {'io_uring': 'kUring', 'pwritev': 'kCalls'}
    test('conformance storage_file ' + name,
        executable('conformance_storage_file_' + name, 'storage_file_test.cc',
            cpp_args: '-DENGINE=' + engine,
            include_directories: [lib_inc, root_inc],
            dependencies: [unit_dep, storage_file_dep]),
        suite: 'conformance', protocol: 'exitcode', timeout: 120)
endforeach
foreach name, args : {'over_memory': [], 'over_files': ['-DOVER_FILES'], 'passing': ['-DPASSING']}
    test('conformance storage_fault ' + name,
        executable('conformance_storage_fault_' + name, 'storage_fault_test.cc',
            cpp_args: args,
            include_directories: [lib_inc, root_inc],
            dependencies: [unit_dep, storage_fault_dep, storage_file_dep, storage_memory_dep]),
        suite: 'conformance', protocol: 'exitcode', timeout: 120)
endforeach
