cluster_bridge_sources = files('aeron_state.cc', 'answer_relay.cc', 'bridge.cc', 'container_watch.cc', 'log_copy.cc', 'login_relay.cc',
    'owed_entries.cc', 'recording_log.cc', 'snapshot_archive.cc', 'snapshot_frames.cc')
cluster_bridge_deps = [cluster_member_dep, archive_server_dep]
cluster_bridge_lib = static_library('fulmar_cluster_bridge', cluster_bridge_sources,
    include_directories: lib_inc,
    dependencies: cluster_bridge_deps)
cluster_bridge_dep = declare_dependency(link_with: cluster_bridge_lib, include_directories: lib_inc, dependencies: cluster_bridge_deps)
