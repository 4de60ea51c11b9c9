# What a program links to use the public client API: lib/client on real files, real clocks and a thread.
bare_client_deps = [client_dep, memory_map_dep, placement_dep, threads_dep]
client_runtime_lib = static_library('fulmar_client_runtime',
    'connect.cc', 'conductor_thread.cc', 'lanes.cc', 'linked_driver.cc', 'polling_thread.cc', 'ring.cc', 'route.cc', 'sealing.cc',
    'transport.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: bare_client_deps)
# A program that has only streams need not wait for the clients of archive and cluster to compile.
bare_client_dep = declare_dependency(link_with: client_runtime_lib, include_directories: [lib_inc, root_inc], dependencies: bare_client_deps)
client_runtime_deps = [bare_client_dep, archive_client_dep, cluster_client_dep]
session_connect_lib = static_library('fulmar_session_connect', 'session_connect.cc', 'topics.cc', dependencies: client_runtime_deps)
client_runtime_dep = declare_dependency(link_with: session_connect_lib, dependencies: client_runtime_deps)
