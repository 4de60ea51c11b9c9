unit_groups += {'archive': {
    'files': files('catalog_file_test.cc', 'catalog_test.cc', 'export_test.cc', 'frame_search_test.cc', 'golden_test.cc', 'migration_test.cc', 'recording_writer_test.cc',
        'recovery_test.cc', 'repair_test.cc', 'segment_test.cc', 'sidecar_reader_test.cc', 'sidecar_test.cc'),
    'with': files('layout_test.cc'),
    'deps': [archive_dep, wire_dep, json_dep, sbe_dep, storage_memory_dep, storage_fault_dep],
}}
