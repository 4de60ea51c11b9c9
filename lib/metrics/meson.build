metrics_lib = static_library('fulmar_metrics',
    'application_watch.cc', 'archive_rows.cc', 'backup_exposition.cc', 'cluster_watch.cc', 'delay_probe.cc', 'exposition.cc', 'families.cc', 'look.cc',
    'member_reading.cc', 'member_watch.cc', 'own_streams.cc', 'port_rows.cc', 'recording_watch.cc', 'service_families.cc',
    'source_rows.cc', 'stream_watch.cc',
    include_directories: lib_inc,
    dependencies: [observe_dep, layout_dep, base_dep, cluster_member_dep, sequencer_client_dep],
    override_options: lightly_optimized)
metrics_dep = declare_dependency(link_with: metrics_lib, include_directories: lib_inc, dependencies: [health_dep, observe_dep, layout_dep, base_dep])
