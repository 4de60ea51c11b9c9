schema_file_lib = static_library('fulmar_schema_file', 'schema_file.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: sbe_dep,
    build_by_default: not is_part)
schema_file_dep = declare_dependency(link_with: schema_file_lib, include_directories: [lib_inc, root_inc], dependencies: sbe_dep)
