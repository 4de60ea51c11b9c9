project('fulmar', 'cpp', 'c',
    version: '0.6.0',
    license: 'Apache-2.0',
    meson_version: '>=1.0.0',
    default_options: [
        'warning_level=3',
        'buildtype=debugoptimized',
        'optimization=3',
        'b_ndebug=false',
        'b_lto=false',
    ])

cxx = meson.get_compiler('cpp')
if not cxx.compiles('#include <version>\nstatic_assert(_GLIBCXX_RELEASE >= 16);', args: '-std=c++23', name: 'C++23 with the library of GCC 16')
    error('Fulmar needs GCC 16, or clang 22 with its libstdc++, but this is @0@ @1@: name another compiler in CC and CXX'.format(cxx.get_id(), cxx.version()))
endif
# The Meson of Debian 12 has no such value for cpp_std. The installed headers keep to C++20 (lib/decisions/0171).
add_project_arguments('-std=c++23', language: 'cpp')
add_project_arguments(
    cxx.get_supported_arguments(
        '-Wshadow', '-Wconversion', '-Wold-style-cast', '-Wcast-align', '-Wformat=2', '-Wundef',
        '-Wno-missing-field-initializers', '-fno-omit-frame-pointer',
        # The libraries are position-independent. Without this flag, g++ inlines none of their exported functions.
        '-fno-semantic-interposition'),
    language: 'cpp')
# Unity files include their sources by absolute paths. Without those, the objects of two clones are equal, and share a cache.
add_project_arguments('-ffile-prefix-map=' + meson.global_build_root() + '/=', language: 'cpp')
# Not every compiler asks for one. Replicas tell builds apart by it, and debuggers find their symbols.
build_id = '-Wl,--build-id'
add_project_link_arguments(build_id, language: ['c', 'cpp'])
if get_option('march') != ''
    add_project_arguments('-march=' + get_option('march'), language: 'cpp')
endif
if get_option('b_sanitize').contains('address')
    add_project_arguments('-DFULMAR_SIM_ASSERTS', language: 'cpp')
endif
if get_option('fuzz')
    # The libraries carry the coverage counters that guide the fuzzer; only its own programs link it.
    add_project_arguments('-fsanitize=fuzzer-no-link,address,undefined', '-fno-sanitize-recover=all',
        language: 'cpp')
    add_project_link_arguments('-fsanitize=address,undefined', language: 'cpp')
endif

# For command lines, tools, start-up code and the scaffolding of tests, which take longer to optimize than to run.
lightly_optimized = get_option('optimization') in ['2', '3'] ? ['optimization=1'] : []

bin_dir = meson.project_build_root() / 'bin'
lib_inc = include_directories('lib')
root_inc = include_directories('.')

# A project that has this one as a subproject gets libraries alone, and the driver where its dependencies are installed.
is_part = meson.is_subproject()
drivers_option = get_option('drivers')
dpdk_option = get_option('dpdk')
lacks_dpdk = drivers_option.disabled() or dpdk_option.disabled()
apps_option = get_option('apps').disable_auto_if(is_part or lacks_dpdk)
with_apps = apps_option.allowed()
with_tests = get_option('tests').disable_auto_if(not with_apps).allowed()
if (with_apps and lacks_dpdk) or (with_tests and not with_apps)
    error('the programs need the drivers with DPDK, and the tests need the programs: disable them as well, with -Dapps=disabled -Dtests=disabled')
endif

threads_dep = dependency('threads')
pugixml_dep = dependency('pugixml', required: true)
cli11_dep = dependency('CLI11', required: with_apps)
driver_required = drivers_option.allowed() and (with_apps or drivers_option.enabled() or dpdk_option.enabled() or not is_part)
tomlpp_dep = dependency('tomlplusplus', required: driver_required)
with_drivers = drivers_option.allowed() and tomlpp_dep.found()
# It is shared, so that its updates and its FIPS provider apply. A driver that is built without it refuses a secure-dir.
openssl_dep = dependency('openssl', version: '>=3.0', method: 'pkg-config', static: false, required: with_apps)
with_dpdk = false
if not lacks_dpdk
    # DPDK, hwloc and libnuma reach pmd_glue and its users only.
    dpdk_dep = dependency('libdpdk', include_type: 'system', required: driver_required)
    if dpdk_dep.found()
        # The bus of virtual devices is among DPDK's drivers, which libdpdk does not name.
        dpdk_libdir = dpdk_dep.get_variable('libdir')
        dpdk_dep = declare_dependency(version: dpdk_dep.version(),
            dependencies: [dpdk_dep, cxx.find_library('rte_bus_vdev', dirs: dpdk_libdir)])
    endif
    hwloc_dep = dependency('hwloc', required: driver_required)
    numa_dep = dependency('numa', required: driver_required)
    fmt_dep = dependency('fmt', required: driver_required)
    with_dpdk = with_drivers and dpdk_dep.found() and hwloc_dep.found() and numa_dep.found() and fmt_dep.found()
endif
if with_apps
    json_dep = dependency('nlohmann_json', required: true)
    isal_dep = dependency('libisal', required: true)
    zlib_dep = dependency('zlib', required: true)
    crypto_dep = dependency('libcrypto', required: true)
    sodium_dep = dependency('libsodium', required: true)
    benchmark_dep = dependency('benchmark', required: get_option('benchmarks'))
endif
if with_tests
    doctest_dep = dependency('doctest', required: false)
    if not doctest_dep.found()
        # One header, which Meson finds by itself only where CMake is installed.
        cxx.has_header('doctest/doctest.h', required: true)
        doctest_dep = declare_dependency()
    endif
endif

subdir('lib')
subdir('pmd_glue')
subdir('drivers')
if with_apps
    subdir('apps')
    subdir('perf')
endif
subdir('scripts/packaging')
if with_tests
    subdir('tests')
endif
