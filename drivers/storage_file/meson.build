# Where the kernel refuses io_uring, plain calls take over at run time.
liburing_dep = dependency('liburing', include_type: 'system', required: true)
storage_file_lib = static_library('fulmar_storage_file',
    'call_engine.cc', 'directory.cc', 'file_storage.cc', 'name_queue.cc', 'uring_engine.cc', 'writer.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [port_dep, ring_dep, config_dep, client_runtime_dep, liburing_dep, workers_dep, threads_dep])
storage_file_dep = declare_dependency(link_with: storage_file_lib, include_directories: [lib_inc, root_inc], dependencies: [port_dep, ring_dep, config_dep, client_runtime_dep, liburing_dep, workers_dep, threads_dep])
