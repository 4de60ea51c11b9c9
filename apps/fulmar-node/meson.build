fulmar_node_exe = executable('fulmar-node', 'main.cc', 'public_settings.cc', 'reloader.cc', 'settings.cc', 'settings_checks.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [node_runtime_dep, daemon_dep, service_view_dep, driver_runtime_dep, config_dep],
    override_options: lightly_optimized,
    install: true)
