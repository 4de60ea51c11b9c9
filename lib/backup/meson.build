backup_deps = [cluster_client_dep, cluster_dep, archive_dep, wire_dep, base_dep, crypto_dep]
backup_sources = files(
    'backup_reader.cc', 'catalog.cc', 'catalog_load.cc', 'file_read.cc', 'manifest.cc', 'manifest_json.cc',
    'piece_messages.cc', 'sha256.cc', 'utc_text.cc')
backup_lib = static_library('fulmar_backup', backup_sources,
    include_directories: lib_inc,
    dependencies: [backup_deps, json_dep])
backup_dep = declare_dependency(link_with: backup_lib, include_directories: lib_inc, dependencies: backup_deps)
