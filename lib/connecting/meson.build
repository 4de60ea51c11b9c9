connecting_deps = [client_dep, config_dep, base_dep]
connecting_lib = static_library('fulmar_connecting', files('caller.cc', 'links.cc'),
    include_directories: lib_inc,
    dependencies: connecting_deps)
connecting_dep = declare_dependency(link_with: connecting_lib, include_directories: lib_inc, dependencies: connecting_deps)
