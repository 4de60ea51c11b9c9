port_lib = static_library('fulmar_port',
    'endpoint.cc', 'peer_rule.cc',
    include_directories: lib_inc,
    dependencies: [base_dep])
port_dep = declare_dependency(link_with: port_lib, include_directories: lib_inc, dependencies: [base_dep])
