# Standard output and standard error of programs that must not wait for their reader.
output_lib = static_library('fulmar_output', 'escapes.cc', 'line_writer.cc', 'output.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: threads_dep,
    build_by_default: not is_part)
output_dep = declare_dependency(link_with: output_lib, include_directories: [lib_inc, root_inc], dependencies: threads_dep)
