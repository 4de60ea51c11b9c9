# A driver on this machine: threads, ports, files and clocks around lib/agent.
driver_version_parts = meson.project_version().split('.')
driver_version_number = (driver_version_parts[0].to_int() * 65536 + driver_version_parts[1].to_int() * 256
    + driver_version_parts[2].to_int())
# The commit is looked up at every build, and the file changes only when it does.
driver_version = vcs_tag(input: 'version.cc.in', output: 'driver_version.cc',
    command: ['git', 'rev-parse', '--short=10', 'HEAD'], fallback: 'unknown')
# It is a library of its own, so that a commit does not recompile the rest.
driver_version_lib = static_library('fulmar_driver_version', driver_version,
    cpp_args: ['-DFULMAR_VERSION="' + meson.project_version() + '"',
        '-DFULMAR_VERSION_NUMBER=' + driver_version_number.to_string()],
    include_directories: [lib_inc, root_inc],
    build_by_default: not is_part)
driver_runtime_deps = [agent_dep, bare_settings_dep, port_dep, memory_map_dep, packet_udp_dep, packet_fault_dep,
    placement_dep, secure_dir_dep, bare_client_dep, workers_dep, threads_dep]
driver_runtime_lib = static_library('fulmar_driver_runtime',
    'agent_runner.cc', 'bypass_port.cc', 'driver_setting_table.cc', 'driver_settings.cc', 'inline_directory.cc', 'loss_interceptors.cc', 'media_driver.cc', 'name_service.cc',
    'option_settings.cc', 'port_factory.cc', 'privileges.cc', 'sealed_links.cc', 'signals.cc', 'small_memory.cc', 'system_resolver.cc', 'table_resolver.cc', 'threading.cc', 'unused_settings.cc',
    link_whole: driver_version_lib,
    include_directories: [lib_inc, root_inc],
    dependencies: driver_runtime_deps,
    build_by_default: not is_part)

# A program links one of the two definitions of hardware.h.
no_hardware_lib = static_library('fulmar_no_hardware', 'no_hardware.cc',
    include_directories: [lib_inc, root_inc],
    build_by_default: not is_part)
# See drivers/client_runtime/linked_driver.h.
links_driver = '-Wl,--undefined=fulmar_linked_driver'
socket_driver_dep = declare_dependency(link_with: [driver_runtime_lib, no_hardware_lib], link_args: links_driver,
    dependencies: [driver_runtime_deps, client_runtime_dep, settings_dep])
if with_dpdk
    dpdk_hardware_lib = static_library('fulmar_dpdk_hardware', 'dpdk_hardware.cc', 'driver_telemetry.cc',
        dependencies: [driver_runtime_deps, pmd_glue_dep, packet_dpdk_dep],
        build_by_default: not is_part)
    bare_driver_dep = declare_dependency(link_with: [driver_runtime_lib, dpdk_hardware_lib], include_directories: [lib_inc, root_inc],
        dependencies: [driver_runtime_deps, pmd_glue_dep])
    driver_runtime_dep = declare_dependency(link_args: links_driver, dependencies: [bare_driver_dep, client_runtime_dep, settings_dep])
endif
