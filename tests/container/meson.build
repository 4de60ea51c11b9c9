container_stand_in = static_library('container_stand_in', 'stand_in.cc', 'stand_in_snapshots.cc',
    include_directories: [lib_inc, root_inc], dependencies: client_dep, override_options: lightly_optimized)
tally_exe = executable('tally', 'main.cc', link_with: container_stand_in, include_directories: root_inc,
    dependencies: [client_runtime_dep, cluster_client_dep, fmt_dep], override_options: lightly_optimized, build_by_default: false)
