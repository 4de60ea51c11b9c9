# What a cluster's clients and its log say is headers alone.
cluster_deps = [archive_dep, raft_dep, wire_dep, base_dep, crypto_dep, sodium_dep]
cluster_sources = files(
    'backup_claims.cc', 'command_record.cc', 'consensus_messages.cc', 'directory_marks.cc', 'history_entries.cc', 'history_scan.cc',
    'log_scan.cc', 'mac.cc', 'member_auth.cc', 'member_key.cc', 'membership_message.cc', 'member_record.cc', 'session_table.cc',
    'snapshot_file.cc', 'snapshot_input.cc', 'snapshot_load.cc', 'snapshot_output.cc', 'snapshot_search.cc',
    'snapshot_shelf.cc', 'snapshot_taking.cc', 'state_machine.cc', 'timer_table.cc', 'vote_file.cc')
cluster_lib = static_library('fulmar_cluster', cluster_sources,
    include_directories: lib_inc,
    dependencies: cluster_deps)
cluster_dep = declare_dependency(link_with: cluster_lib, include_directories: lib_inc, dependencies: cluster_deps)
