subdir('memory_map')
subdir('client_runtime')
subdir('secret_file')
subdir('output')
subdir('schema_file')
if cli11_dep.found()
    subdir('flags')
    subdir('cluster_file')
    subdir('sequencer_runtime')
endif
if with_drivers
    subdir('workers')
    subdir('secure_dir')
    subdir('packet_fault')
    subdir('port_owner')
    subdir('packet_udp')
    if with_dpdk
        subdir('packet_dpdk')
    endif
    subdir('driver_runtime')
endif
if with_drivers and cli11_dep.found()
    subdir('bindings')
endif
if with_apps
    subdir('packet_loop')
    subdir('storage_memory')
    subdir('storage_file')
    subdir('storage_fault')
    subdir('archive_runtime')
    subdir('node_runtime')
    subdir('status_server')
endif
