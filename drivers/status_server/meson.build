status_server_deps = [config_dep, base_dep, port_owner_dep, secret_file_dep, secure_dir_dep, threads_dep]
status_server_lib = static_library('fulmar_status_server',
    'connections.cc', 'folder_secrets.cc', 'http_text.cc', 'status_server.cc', 'tls_server.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: status_server_deps,
    override_options: lightly_optimized)
status_server_dep = declare_dependency(link_with: status_server_lib, include_directories: [lib_inc, root_inc],
    dependencies: status_server_deps)
