operator_client_deps = [sequencer_leader_dep, cluster_client_dep]
operator_client_lib = static_library('fulmar_operator_client',
    'calls.cc', 'local_connection.cc', 'remote_connection.cc', 'sequencer_calls.cc', 'zone_takeover.cc',
    include_directories: lib_inc,
    dependencies: operator_client_deps,
    override_options: lightly_optimized)
operator_client_dep = declare_dependency(link_with: operator_client_lib, include_directories: lib_inc,
    dependencies: operator_client_deps)
