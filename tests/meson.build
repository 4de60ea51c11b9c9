# For tests that open af_xdp devices themselves; tests/system/harness.py has it for processes.
known_leaks = environment({'LSAN_OPTIONS': 'suppressions=' + meson.current_source_dir() / 'dpdk' / 'leaks' + ':print_suppressions=0'})
# mold links the many test programs several times faster. What is shipped or measured keeps the system's linker.
# Meson keeps the result of a check, so it asks only once mold is installed.
quick_link_dep = declare_dependency(
    link_args: find_program('mold', required: false).found() ? cxx.get_supported_link_arguments('-fuse-ld=mold') : [])
# Runs a Python test in namespaces of its own.
isolated = find_program('system/isolated')
# The PYTHONPATH that finds the package tests/harness. `isolated` adds it by itself.
harness_path = meson.current_source_dir()
# How a system test shares the machine. One that spins, pins threads, uses hugepages or asserts a time runs
# alone. One that mostly waits runs beside others: always if it is patient, otherwise where there are namespaces.
alone = {'suite': 'system', 'is_parallel': false}
patient = {'suite': ['system', 'patient'], 'is_parallel': true}
has_namespaces = run_command(isolated, '--possible', check: false).returncode() == 0
side_by_side = patient + {'is_parallel': has_namespaces}
# Such a test costs much processor time, and cheaper ones cover its promise in CI.
costly = side_by_side + {'suite': ['system', 'patient', 'long']}
# The small programs that tests and labs start are compiled as one unit, because each would pay for the same headers. A source
# has a namespace of its own, and in it the function NAME_main. The linker makes that the main function of the program NAME.
peers_lib = static_library('peers',
    'lab/place_peer.cc', 'lab/restore_peer.cc', 'lab/state_peer.cc', 'system/cluster/time_probe.cc', 'system/first_steps/teller_load.cc',
    'system/history/visits_peer.cc', 'system/many_streams.cc', 'system/own_bugs/book.cc', 'system/own_bugs/pair.cc',
    'system/readers/peer.cc', 'system/roles/peer.cc', 'system/sequencer_peer.cc', 'system/writers/connect_peer.cc',
    cpp_args: '-Werror=return-type', dependencies: [example_deps, sequencer_runtime_dep], build_by_default: false)
peer = {'link_whole': peers_lib, 'dependencies': [example_deps, sequencer_runtime_dep, quick_link_dep], 'build_by_default': false}
main_is = '-Wl,--defsym=main=@0@_main'
subdir('stand_in')
subdir('container')
subdir('unit')
subdir('model')
subdir('conformance')
subdir('history')
subdir('sim')
subdir('proof')
subdir('archive_peer')
subdir('cluster_peer')
subdir('scenario')
subdir('fuzz')
subdir('dpdk')
subdir('lab')
subdir('system')
foreach topic : ['cluster', 'endings', 'history', 'links', 'operators', 'own_bugs', 'monitoring', 'readers', 'roles', 'settings', 'writers',
    'first_steps', 'bypass']
    subdir('system' / topic)
endforeach
subdir('bindings')
subdir('release')
subdir('install')
subdir('lint')
subdir('readme')
