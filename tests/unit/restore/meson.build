unit_groups += {
    'restore': {'files': files('restorable_test.cc', 'restore_test.cc'), 'deps': [backup_dep, storage_memory_dep]},
    'export': {'files': files('export_test.cc', 'message_search_test.cc'), 'deps': [stored_dep, status_server_dep, storage_memory_dep, fulmar_dep]},
}
