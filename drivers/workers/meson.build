workers_lib = static_library('fulmar_workers', 'worker_threads.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [port_dep, threads_dep],
    build_by_default: not is_part)
workers_dep = declare_dependency(link_with: workers_lib, include_directories: [lib_inc, root_inc], dependencies: [port_dep, threads_dep])
