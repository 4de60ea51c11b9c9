unit_groups += {
    'ring': {
        'files': files('byte_ring_test.cc', 'slot_ring_test.cc', 'shm_broadcast_test.cc', 'shm_mpsc_ring_damage_test.cc',
            'shm_mpsc_ring_test.cc'),
        'deps': [ring_dep],
    },
    'ring threads': {'files': files('public_ring_test.cc', 'ring_threads_test.cc'), 'deps': [ring_dep, bare_client_dep]},
}
