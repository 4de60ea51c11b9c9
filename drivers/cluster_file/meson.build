cluster_file_deps = [bare_client_dep, cluster_client_dep, secret_file_dep, toml_keys_dep]
cluster_file_lib = static_library('fulmar_cluster_file', 'cluster_file.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: cluster_file_deps,
    override_options: lightly_optimized,
    build_by_default: not is_part)
cluster_file_dep = declare_dependency(link_with: cluster_file_lib, include_directories: [lib_inc, root_inc], dependencies: cluster_file_deps)
