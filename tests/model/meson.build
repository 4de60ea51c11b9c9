# Lock-free code under an exhaustive scheduler. The programs compile the sources under test themselves: the
# in-process rings with model atomics as template argument, shared-memory code against shadow/base/bytes.h,
# whose atomic accesses are points where the scheduler may switch.
model_scheduler = static_library('model_scheduler', 'memory_model.cc', 'scheduler.cc', '../../lib/base/assert.cc',
    include_directories: lib_inc, cpp_args: '-O2')
model_inc = include_directories('.')
shadow_inc = include_directories('shadow')

# name: sources of the product, include directories, arguments
model_tests = {
    'arrivals': [[], [shadow_inc, lib_inc], []],
    'checker': [[], [lib_inc], []],
    'doorbell': [[], [shadow_inc, lib_inc], []],
    'handle': [[], [lib_inc], []],
    'job': [[], [lib_inc], []],
    'loan': [[], [lib_inc], []],
    'pages': [files('../../lib/layout/log_pages.cc'), [shadow_inc, lib_inc], []],
    'ring': [[], [lib_inc], []],
    'shm': [files('../../lib/ring/shm_broadcast.cc', '../../lib/ring/shm_mpsc_ring.cc'), [shadow_inc, lib_inc], []],
    'spy': [files('../../lib/layout/log_buffer.cc', '../../lib/term/append.cc', '../../lib/term/copy.cc'),
        [shadow_inc, lib_inc], []],
    'term': [files('../../lib/layout/log_buffer.cc', '../../lib/term/append.cc', '../../lib/term/clean.cc', '../../lib/term/copy.cc',
            '../../lib/term/gap.cc', '../../lib/term/unblock.cc'), [shadow_inc, lib_inc], ['-DFULMAR_PLANT']],
}
foreach name, of : model_tests
    test('model ' + name,
        executable('model_' + name + '_test', name + '_model_test.cc', of[0], link_with: model_scheduler,
            include_directories: [model_inc] + of[1], cpp_args: of[2] + ['-O2'], dependencies: [unit_dep]),
        suite: 'model', protocol: 'exitcode', timeout: 300)
endforeach
