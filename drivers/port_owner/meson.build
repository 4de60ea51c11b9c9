port_owner_lib = static_library('fulmar_port_owner', 'port_owner.cc', include_directories: root_inc,
    build_by_default: not is_part)
port_owner_dep = declare_dependency(link_with: port_owner_lib, include_directories: root_inc)
