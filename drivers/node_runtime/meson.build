# A cluster member on this machine: files, services and a driver around lib/cluster_member.
node_runtime_deps = [sequencer_leader_dep, cluster_services_dep, cluster_bridge_dep, server_files_dep, client_runtime_dep, driver_runtime_dep,
    storage_file_dep, storage_fault_dep, memory_map_dep, secret_file_dep, threads_dep, cxx.find_library('dl', required: false)]
node_runtime_lib = static_library('fulmar_node_runtime', 'ingress_watch.cc', 'link_checks.cc', 'node.cc', 'secrets.cc', 'services.cc',
    'tenants_file.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: node_runtime_deps,
    override_options: lightly_optimized)
node_runtime_dep = declare_dependency(link_with: node_runtime_lib, include_directories: [lib_inc, root_inc],
    dependencies: node_runtime_deps)
