fulmar_archive_exe = executable('fulmar-archive', 'main.cc', 'settings.cc', 'topic_settings.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [archive_runtime_dep, daemon_dep, watch_dep, driver_runtime_dep, config_dep],
    override_options: lightly_optimized,
    install: true)
