flags_lib = static_library('fulmar_flags', 'flags.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [config_dep, cli11_dep],
    override_options: lightly_optimized,
    build_by_default: not is_part)
flags_dep = declare_dependency(link_with: flags_lib, include_directories: [lib_inc, root_inc], dependencies: config_dep)
