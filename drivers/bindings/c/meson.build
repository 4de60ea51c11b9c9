# The stable C interface. It has a driver on kernel sockets inside.
fulmar_c_inc = include_directories('.')
fulmar_c_lib = shared_library('fulmar_c',
    'application.cc', 'batch.cc', 'bench.cc', 'client.cc', 'cluster.cc', 'errors.cc', 'gateway.cc', 'handles.cc', 'options.cc',
    'own_driver.cc', 'replica.cc', 'schema.cc', 'streams.cc',
    version: '1.0.0',
    include_directories: [fulmar_c_inc, lib_inc, root_inc],
    dependencies: [sequencer_runtime_dep, sequencer_bench_dep, flags_dep, schema_file_dep, socket_driver_dep],
    build_by_default: not is_part)
fulmar_c_dep = declare_dependency(link_with: fulmar_c_lib, include_directories: fulmar_c_inc)
