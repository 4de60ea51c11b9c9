# What a program links to use the public client API: lib/client on real files, real clocks and a thread.
client_runtime_lib = static_library('fulmar_client_runtime',
    'connect.cc', 'conductor_thread.cc', 'lanes.cc', 'route.cc', 'session_connect.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [archive_client_dep, client_dep, cluster_client_dep, memory_map_dep, threads_dep])
client_runtime_dep = declare_dependency(link_with: client_runtime_lib, include_directories: [lib_inc, root_inc], dependencies: [archive_client_dep, client_dep, cluster_client_dep, memory_map_dep, threads_dep])
