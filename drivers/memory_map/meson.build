memory_map_lib = static_library('fulmar_memory_map',
    'cgroups.cc', 'file_memory_map.cc', 'life_signs.cc', 'mapped_files.cc', 'system_blocker.cc',
    'system_wakeups.cc', 'transparent_pages.cc', 'user_path.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [port_dep, base_dep, threads_dep])
memory_map_dep = declare_dependency(link_with: memory_map_lib, include_directories: [lib_inc, root_inc], dependencies: [port_dep, base_dep, threads_dep])

# Only tests and benchmarks link this.
heap_memory_map_lib = static_library('fulmar_heap_memory_map', 'heap_memory_map.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [port_dep, threads_dep],
    build_by_default: false)
heap_memory_map_dep = declare_dependency(link_with: heap_memory_map_lib, include_directories: [lib_inc, root_inc], dependencies: [port_dep, threads_dep])
