unit_groups += {
    'secure': {
        'files': files('channels_test.cc', 'format_test.cc', 'handshakes_test.cc', 'keys_test.cc', 'paths_test.cc', 'roles_test.cc'),
        'deps': agent_test_deps + [client_dep, stand_in_dep],
    },
}
# Its 4,096 handshakes take seconds.
test('secure capacity', executable('capacity_test', 'capacity_test.cc', dependencies: [unit_dep, stand_in_dep, agent_test_deps]),
    suite: 'long', timeout: 300)
