secret_file_lib = static_library('fulmar_secret_file', 'credentials.cc', 'secret_file.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [config_dep, base_dep, memory_map_dep],
    build_by_default: not is_part)
secret_file_dep = declare_dependency(link_with: secret_file_lib, include_directories: [lib_inc, root_inc], dependencies: [config_dep, base_dep, memory_map_dep])
