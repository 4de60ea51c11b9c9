status_server_lib = static_library('fulmar_status_server', 'status_server.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [config_dep, base_dep, http_dep, port_owner_dep],
    override_options: ['optimization=1'])
status_server_dep = declare_dependency(link_with: status_server_lib, include_directories: [lib_inc, root_inc],
    dependencies: [config_dep, base_dep, http_dep, port_owner_dep])
