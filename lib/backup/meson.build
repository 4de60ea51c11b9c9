backup_deps = [sequencer_leader_dep, cluster_client_dep, cluster_log_dep, cluster_dep, archive_dep, wire_dep, base_dep, crypto_dep]
backup_sources = files(
    'backup_reader.cc', 'backup_run.cc', 'catalog.cc', 'catalog_load.cc', 'chain_writer.cc', 'claim_report.cc',
    'cluster_survey.cc', 'eras.cc', 'file_read.cc', 'log_copy.cc', 'manifest.cc', 'manifest_json.cc', 'member_snapshot_scan.cc',
    'new_file.cc', 'piece_messages.cc', 'piece_scan.cc', 'piece_writer.cc', 'prune.cc', 'prune_plan.cc', 'rule_search.cc', 'sha256.cc',
    'snapshot_copy.cc', 'verification.cc')
restore_sources = files(
    'later_limits.cc', 'restore.cc', 'restore_blocks.cc', 'restore_cut.cc', 'restore_plan.cc', 'restore_room.cc', 'restore_survey.cc',
    'restore_tail.cc')
backup_lib = static_library('fulmar_backup', backup_sources, restore_sources,
    include_directories: lib_inc,
    dependencies: [backup_deps, json_dep],
    override_options: lightly_optimized)
backup_dep = declare_dependency(link_with: backup_lib, include_directories: lib_inc, dependencies: backup_deps)
