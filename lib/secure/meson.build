secure_sources = files('cookies.cc', 'format.cc', 'handshake.cc', 'journal.cc', 'keeper.cc', 'link_table.cc', 'links.cc', 'piece_stream.cc',
    'roles.cc', 'sealed_port.cc', 'sealer.cc', 'sealer_paths.cc')
secure_deps = [port_dep, ring_dep, layout_dep, config_dep]
secure_lib = static_library('fulmar_secure', secure_sources,
    include_directories: lib_inc,
    dependencies: secure_deps,
    build_by_default: not is_part)
secure_dep = declare_dependency(link_with: secure_lib, include_directories: lib_inc, dependencies: secure_deps)
