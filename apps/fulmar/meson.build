backup_verbs_deps = [backup_dep, archive_runtime_dep, storage_file_dep, client_runtime_dep, daemon_dep, metrics_dep, watch_dep, cli11_dep, fmt_dep, json_dep]
backup_verbs_lib = static_library('fulmar_backup_verbs',
    'backup.cc', 'backup_directory.cc', 'backup_list.cc', 'backup_members.cc', 'backup_prune.cc', 'backup_reporter.cc',
    'backup_retire.cc', 'backup_run.cc', 'backup_text.cc', 'backup_verify.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: backup_verbs_deps,
    override_options: lightly_optimized)
backup_verbs_dep = declare_dependency(link_with: backup_verbs_lib, dependencies: backup_verbs_deps)

restore_verbs_deps = [restore_dep, sequencer_client_dep, sbe_dep, output_dep, backup_verbs_deps]
export_verb_lib = static_library('fulmar_export_verb',
    'order_bound.cc', 'order_events.cc', 'order_export.cc', 'order_formats.cc', 'order_notes.cc',
    'order_sources.cc', 'sequencer_log.cc', 'sequencer_log_backup.cc', 'sequencer_log_directory.cc', 'sequencer_log_members.cc',
    'sequencer_tape.cc', 'stored_log.cc', 'tape_source.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: restore_verbs_deps,
    override_options: lightly_optimized)
restore_verb_lib = static_library('fulmar_restore_verb', 'backup_restore.cc', 'backup_restore_report.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: restore_verbs_deps,
    override_options: lightly_optimized)
restore_verbs_dep = declare_dependency(link_with: [export_verb_lib, restore_verb_lib], dependencies: restore_verbs_deps)

fulmar_exe = executable('fulmar',
    'archive.cc', 'archive_cut.cc', 'archive_directory.cc', 'archive_du.cc', 'archive_dump.cc', 'archive_list.cc',
    'archive_ls.cc', 'archive_record.cc', 'archive_repair.cc', 'archive_replay.cc', 'archive_replicate.cc',
    'archive_session.cc', 'archive_storage.cc', 'archive_text.cc', 'archive_verify.cc', 'cluster.cc', 'cluster_history.cc', 'cluster_kv.cc',
    'cluster_log.cc', 'cluster_recover.cc', 'cluster_status.cc', 'cluster_survivor.cc', 'cluster_verify.cc', 'command.cc',
    'doctor.cc', 'errors.cc', 'fault.cc', 'held_applications.cc', 'history.cc', 'log.cc', 'loss.cc', 'main.cc', 'member_line.cc', 'member_log.cc',
    'member_messages.cc', 'member_options.cc', 'message_text.cc', 'messages.cc', 'metrics.cc', 'operator_line.cc', 'ping.cc', 'recording_file.cc',
    'remote_line.cc', 'sbe.cc', 'sbe_decode.cc', 'sbe_export.cc', 'sbe_import.cc', 'sbe_json.cc', 'sbe_schema.cc',
    'sequencer.cc', 'sequencer_control.cc', 'sequencer_retention.cc', 'sequencer_versions.cc',
    'sequencer_status.cc', 'sequencer_view.cc', 'stat.cc', 'stream_options.cc',
    'streams.cc', 'table.cc', 'tool_client.cc', 'top.cc', 'top_screen.cc', 'work_progress.cc',
    cpp_args: ['-DFULMAR_VERSION="' + meson.project_version() + '"'],
    include_directories: [lib_inc, root_inc],
    dependencies: [backup_verbs_dep, restore_verbs_dep, archive_client_dep, archive_runtime_dep, cluster_log_dep, cluster_dep, sequencer_client_dep, sequencer_snapshots_dep, storage_file_dep, client_runtime_dep, driver_runtime_dep, client_dep, archive_dep, config_dep, net_dep, ring_dep, sbe_dep, wire_dep, layout_dep, memory_map_dep, metrics_dep, pmd_glue_dep, secret_file_dep, watch_dep, cli11_dep, fmt_dep, json_dep],
    override_options: lightly_optimized,
    install: true)
