client_test_deps = [client_dep, client_runtime_dep, heap_memory_map_dep]
unit_groups += {
    'client': {
        'files': files('connect_test.cc', 'counters_test.cc', 'destruction_test.cc', 'fragment_assembler_test.cc', 'image_test.cc',
            'liveness_test.cc', 'publication_test.cc', 'subscription_test.cc'),
        'deps': client_test_deps,
    },
    'client steady': {'files': files('steady_state_test.cc'), 'deps': client_test_deps},
    'client threads': {'files': files('threads_test.cc'), 'deps': client_test_deps},
}
