# For tests that open af_xdp devices themselves; tests/system/harness.py has it for processes.
known_leaks = environment({'LSAN_OPTIONS': 'suppressions=' + meson.current_source_dir() / 'dpdk' / 'leaks' + ':print_suppressions=0'})
# mold links the many test programs several times faster. What is shipped or measured keeps the system's linker.
quick_link_dep = declare_dependency(link_args: cxx.get_supported_link_arguments('-fuse-ld=mold'))
subdir('unit')
subdir('model')
subdir('conformance')
subdir('history')
subdir('sim')
subdir('archive_peer')
subdir('cluster_peer')
subdir('scenario')
subdir('fuzz')
subdir('dpdk')
subdir('lab')
subdir('system')
foreach topic : ['cluster', 'endings', 'monitoring', 'operators', 'readers', 'settings', 'writers']
    subdir('system' / topic)
endforeach
subdir('release')
subdir('install')
subdir('lint')
subdir('readme')
