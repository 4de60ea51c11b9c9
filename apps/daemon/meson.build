# What the programs that run until they are stopped have in common.
daemon_lib = static_library('fulmar_daemon', 'invocation.cc', 'reload.cc', 'supervisor.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [config_dep, driver_runtime_dep, output_dep, flags_dep],
    override_options: lightly_optimized)
daemon_dep = declare_dependency(link_with: daemon_lib, include_directories: [lib_inc, root_inc], dependencies: [config_dep, output_dep])
