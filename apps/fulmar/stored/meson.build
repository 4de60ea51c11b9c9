# The demo describes the order's events without the rest of the tool.
order_events_deps = [sequencer_order_dep, cluster_dep, fmt_dep]
order_events_lib = static_library('fulmar_order_events', 'order_events.cc', 'order_notes.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: order_events_deps,
    override_options: lightly_optimized)
order_events_dep = declare_dependency(link_with: order_events_lib, dependencies: order_events_deps)
# The readers of stored logs and the export. They know no command line, so tests link them.
stored_deps = [order_events_dep, backup_dep, config_dep, archive_runtime_dep, cluster_log_dep, storage_file_dep, memory_map_dep, sbe_dep, output_dep, fmt_dep, json_dep]
stored_lib = static_library('fulmar_stored',
    'backup_directory.cc', 'member_log.cc', 'member_messages.cc', 'message_json.cc', 'message_query.cc', 'message_search.cc',
    'order_blocks.cc', 'order_bound.cc', 'order_export.cc', 'order_formats.cc', 'order_sources.cc', 'stored_log.cc',
    '../archive_directory.cc', '../archive_storage.cc', '../recording_file.cc', '../sbe_json.cc', '../work_progress.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: stored_deps,
    override_options: lightly_optimized)
stored_dep = declare_dependency(link_with: stored_lib, dependencies: stored_deps)
