# An archive on this machine: files, threads and a driver around lib/archive_server.
archive_runtime_deps = [archive_server_dep, client_runtime_dep, driver_runtime_dep, storage_file_dep,
    storage_fault_dep, memory_map_dep, secret_file_dep, threads_dep]
archive_runtime_lib = static_library('fulmar_archive_runtime', 'archive.cc', 'directory_lock.cc', 'directory_watch.cc',
    'logins.cc', 'mark_link.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: archive_runtime_deps)
archive_runtime_dep = declare_dependency(link_with: archive_runtime_lib, include_directories: [lib_inc, root_inc],
    dependencies: archive_runtime_deps)
