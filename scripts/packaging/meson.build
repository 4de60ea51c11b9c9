# What other projects link: a library each for clients, for programs on a sequencer's order, and for the driver. `meson install`
# leaves them with files for pkg-config and CMake; a project that has this one as a subproject asks Meson for the same names.
subdir('include')
pkgconfig = import('pkgconfig')

fulmar_lib = static_library('fulmar',
    link_whole: [archive_client_lib, cluster_client_lib, connecting_lib, session_connect_lib, client_runtime_lib, client_lib, config_lib, sbe_lib, term_lib, ring_lib, layout_lib,
        observe_lib, port_lib, memory_map_lib, placement_lib, wire_lib, base_lib],
    install: not is_part)
fulmar_part = declare_dependency(link_with: fulmar_lib, sources: public_headers, include_directories: public_inc,
    compile_args: ['-include', 'fulmar_headers.h', release_paths], dependencies: [pugixml_dep, threads_dep])
meson.override_dependency('fulmar', fulmar_part)
pkgconfig.generate(fulmar_lib,
    name: 'fulmar',
    description: 'Low-latency messaging: client for Fulmar and Aeron media drivers',
    extra_cflags: ['-idirafter${includedir}/fulmar-0', '-std=c++20'])

if cli11_dep.found()
    fulmar_sequencer_lib = static_library('fulmar_sequencer',
        link_whole: [sequencer_runtime_lib, flags_lib, output_lib, secret_file_lib, cluster_file_lib, toml_keys_lib, sequencer_client_lib, sequencer_bench_lib,
            sequencer_application_lib, sequencer_order_lib],
        build_by_default: not is_part, install: not is_part)
    meson.override_dependency('fulmar-sequencer', declare_dependency(link_with: fulmar_sequencer_lib, link_args: build_id, dependencies: fulmar_part))
    pkgconfig.generate(
        name: 'fulmar-sequencer',
        description: 'Gateways and applications on the order of a Fulmar sequencer',
        requires: 'fulmar = ' + meson.project_version(),
        libraries: ['-L${libdir}', build_id, '-lfulmar_sequencer'])
endif

# As OpenSSL names them to the linker. No public header includes one of its own.
openssl_links = []
if with_drivers and openssl_dep.found()
    openssl_links = run_command(find_program('pkg-config'), '--libs', 'openssl', check: true).stdout().split()
endif
if with_drivers
    driver_libs = [driver_runtime_lib, settings_lib, toml_keys_lib, agent_lib, secure_lib, secure_dir_lib, secret_file_lib, transport_lib, net_lib, packet_fault_lib, packet_udp_lib,
        port_owner_lib, workers_lib]
    fulmar_socket_driver_lib = static_library('fulmar_socket_driver', link_whole: [driver_libs, no_hardware_lib],
        build_by_default: not is_part, install: not is_part)
    meson.override_dependency('fulmar-socket-driver', declare_dependency(link_with: fulmar_socket_driver_lib, link_args: [links_driver, openssl_links], dependencies: fulmar_part))
    pkgconfig.generate(
        name: 'fulmar-socket-driver',
        description: 'Media driver of Fulmar on kernel sockets, to run inside a program',
        requires: 'fulmar = ' + meson.project_version(),
        libraries: ['-L${libdir}', links_driver, '-lfulmar_socket_driver'] + openssl_links)
endif

# As DPDK names them to the linker. Its own flags for the compiler are left out, as no public header includes one of DPDK's.
driver_links = []
if with_dpdk
    fulmar_driver_lib = static_library('fulmar_driver', link_whole: [driver_libs, dpdk_hardware_lib, packet_dpdk_lib, pmd_glue_lib],
        build_by_default: not is_part, install: not is_part)
    driver_links = run_command(find_program('pkg-config'), '--libs', 'libdpdk', 'hwloc', 'numa', 'fmt', check: true).stdout().strip().split(' ') + ['-lrte_bus_vdev']
    driver_links += openssl_links
    meson.override_dependency('fulmar-driver', declare_dependency(link_with: fulmar_driver_lib, link_args: [links_driver, driver_links], dependencies: fulmar_part))
    pkgconfig.generate(
        name: 'fulmar-driver',
        description: 'Media driver of Fulmar, to run inside a program',
        requires: 'fulmar = ' + meson.project_version(),
        libraries: ['-L${libdir}', links_driver, '-lfulmar_driver'] + driver_links)
endif

if with_apps
    # The programs' messages name them in this place (pmd_glue/script_path.h).
    install_data('../cpus', '../hugepages', '../interfaces.py', '../machine.py', '../nic',
        install_dir: get_option('datadir') / 'fulmar/scripts')
endif

# It runs only at installation, so no build waits for Doxygen.
if not is_part
    meson.add_install_script(find_program('python3'), '-B', files('documents.py'), get_option('datadir') / 'doc/fulmar', install_tag: 'doc')
endif

cmake_dir = get_option('libdir') / 'cmake/fulmar'
foreach file : ['fulmar-config.cmake', 'fulmar-config-version.cmake']
    configure_file(input: file + '.in', output: file, install: not is_part, install_dir: cmake_dir, install_tag: 'devel',
        configuration: {
            'version': meson.project_version(),
            'prefix': get_option('prefix'),
            'includedir': get_option('includedir'),
            'libdir': get_option('libdir'),
            'openssl_links': ';'.join(openssl_links),
            'driver_links': ';'.join(driver_links),
        })
endforeach
