# The verbs that say how the service is. They use the tool's lines to the members, which the program itself has.
status_deps = [site_dep, service_view_dep, cluster_file_dep, health_dep, sequencer_leader_dep, driver_runtime_dep, cli11_dep, fmt_dep, json_dep]
status_lib = static_library('fulmar_status',
    'redaction.cc', 'report.cc', 'service_screen.cc', 'service_watch.cc', 'status.cc',
    '../top.cc', '../top_screen.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: status_deps,
    override_options: lightly_optimized)
status_dep = declare_dependency(link_with: status_lib, dependencies: status_deps)
