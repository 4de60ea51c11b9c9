archive_deps = [base_dep, wire_dep, isal_dep]
archive_sources = files(
    'catalog.cc', 'catalog_file.cc', 'checksum.cc', 'file_replacement.cc', 'frame_search.cc', 'mark_listing.cc', 'mark_writer.cc', 'migration.cc',
    'migration_plan.cc', 'migration_resume.cc', 'open_segment.cc', 'time_marks.cc',
    'recording_recovery.cc', 'recording_writer.cc', 'recording_writer_sync.cc', 'recovery.cc', 'replay_reader.cc', 'replica_bytes.cc',
    'segment.cc', 'segment_attach.cc', 'segment_check.cc', 'segment_move.cc', 'segment_rebuild.cc', 'segment_removal.cc', 'segment_repair.cc', 'segment_sync.cc',
    'sidecar.cc', 'sidecar_buffer.cc', 'sidecar_reader.cc', 'start_up.cc', 'storage_hub.cc', 'storage_task.cc', 'truncation.cc')
archive_lib = static_library('fulmar_archive', archive_sources,
    include_directories: lib_inc,
    dependencies: archive_deps)
archive_dep = declare_dependency(link_with: archive_lib, include_directories: lib_inc, dependencies: archive_deps)
