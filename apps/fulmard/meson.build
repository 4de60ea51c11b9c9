fulmard_exe = executable('fulmard', 'event_log.cc', 'event_names.cc', 'main.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [daemon_dep, watch_dep, driver_runtime_dep, config_dep],
    override_options: lightly_optimized,
    install: true)
