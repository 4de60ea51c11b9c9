# The stable C interface. It has a driver on kernel sockets inside.
fulmar_c_inc = include_directories('.')
# It needs only glibc, libgcc and OpenSSL, so that a wheel or a jar can carry it.
# A system without pugixml's archive gets its shared library.
static_pugixml_dep = dependency('pugixml', static: true)
fulmar_c_link_args = ['-Wl,--version-script=' + meson.current_source_dir() / 'exports.map', '-Wl,--gc-sections',
    # Its own calls reach its own functions, even if a process has loaded two versions of it.
    '-Wl,-Bsymbolic',
    # Its threads, and its handlers for exit and fork, outlive a dlclose().
    '-Wl,-z,nodelete',
    # A machine that only runs Python or Java may have an older libstdc++. exports.map hides this copy.
    get_option('b_sanitize') == 'none' and not get_option('fuzz') ? '-static-libstdc++' : []]
fulmar_c_lib = shared_library('fulmar_c',
    'application.cc', 'batch.cc', 'bench.cc', 'client.cc', 'cluster.cc', 'errors.cc', 'gateway.cc', 'handles.cc', 'options.cc',
    'own_driver.cc', 'replica.cc', 'schema.cc', 'streams.cc', 'topics.cc',
    version: '1.0.0',
    include_directories: [fulmar_c_inc, lib_inc, root_inc],
    dependencies: [static_pugixml_dep, sequencer_runtime_dep, sequencer_bench_dep, flags_dep, schema_file_dep, socket_driver_dep],
    link_args: fulmar_c_link_args,
    link_depends: 'exports.map',
    build_by_default: not is_part, install: not is_part, install_tag: 'devel')
fulmar_c_dep = declare_dependency(link_with: fulmar_c_lib, link_args: build_id, include_directories: fulmar_c_inc)
meson.override_dependency('fulmar-c', fulmar_c_dep)
if not is_part
    install_headers('fulmar/c.h', subdir: 'fulmar')
endif
import('pkgconfig').generate(
    name: 'fulmar-c',
    description: 'Gateways, applications and streams of Fulmar, for C',
    # The loader's cache may not know the folder, or the new library in it.
    libraries: ['-L${libdir}', '-Wl,-rpath,${libdir}', build_id, '-lfulmar_c'])

# Whoever passes the library on owes these notices, of the code that is linked into it.
fulmar_c_terms = files('../../../LICENSE')
foreach package : ['libcli11-dev', 'libpugixml-dev', 'libtomlplusplus-dev']
    terms = '/usr/share/doc' / package / 'copyright'
    fulmar_c_terms += import('fs').exists(terms) ? files(terms) : []
endforeach
fulmar_c_licenses = configure_file(output: 'LICENSES', command: ['cat', fulmar_c_terms, files('libstdc++.txt')], capture: true)
