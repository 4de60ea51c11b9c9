# What an archive shares with a cluster's member: the lock on its directory, the watch on it, and logins.
server_files_deps = [credentials_dep, client_runtime_dep, driver_runtime_dep, storage_file_dep,
    storage_fault_dep, memory_map_dep, secret_file_dep, threads_dep]
server_files_lib = static_library('fulmar_server_files', 'directory_lock.cc', 'directory_watch.cc', 'logins.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: server_files_deps,
    override_options: lightly_optimized)
server_files_dep = declare_dependency(link_with: server_files_lib, include_directories: [lib_inc, root_inc],
    dependencies: server_files_deps)
# An archive on this machine: files, threads and a driver around lib/archive_server.
archive_runtime_deps = [archive_server_dep, server_files_dep]
archive_runtime_lib = static_library('fulmar_archive_runtime', 'archive.cc', 'mark_link.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: archive_runtime_deps,
    override_options: lightly_optimized)
archive_runtime_dep = declare_dependency(link_with: archive_runtime_lib, include_directories: [lib_inc, root_inc],
    dependencies: archive_runtime_deps)
