cluster_log_deps = [cluster_dep, archive_dep, client_dep, raft_dep, wire_dep, base_dep]
cluster_log_sources = files(
    'frame_reader.cc', 'log_branching.cc', 'log_opening.cc', 'log_reader.cc', 'log_store.cc', 'log_store_cut.cc',
    'log_store_ring.cc', 'older_terms.cc', 'quorum_recovery.cc', 'ring_format.cc', 'ring_making.cc', 'ring_reading.cc',
    'ring_replay.cc', 'ring_writer.cc')
cluster_log_lib = static_library('fulmar_cluster_log', cluster_log_sources,
    include_directories: lib_inc,
    dependencies: cluster_log_deps)
cluster_log_dep = declare_dependency(link_with: cluster_log_lib, include_directories: lib_inc, dependencies: cluster_log_deps)
