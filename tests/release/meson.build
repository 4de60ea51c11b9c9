# What users of the release have keeps working: directories, programs, a service, flags, settings and JSON keys. The samples
# are in tests/golden/release and release-COMMIT.
release_samples = meson.project_source_root() / 'tests/golden/release'
second_samples = meson.project_source_root() / 'tests/golden/release-579fdcf'
release_programs_exe = executable('release_programs',
    release_samples / 'programs/archive.cc', release_samples / 'programs/cluster.cc', release_samples / 'programs/state.cc', release_samples / 'programs/streams.cc',
    second_samples / 'programs/sequencer.cc', '../golden/release-f94f2fc1/programs/versions.cc',
    dependencies: [unit_dep, archive_client_dep, cluster_client_dep, driver_runtime_dep, client_runtime_dep, sequencer_runtime_dep,
        sequencer_bench_dep])
release_service = shared_module('release_service', release_samples / 'programs/service.cc', include_directories: lib_inc)
# As it was made then: its virtual functions are where the release had them.
release_service_object = shared_module('release_service_object', release_samples / 'programs/service.cc',
    include_directories: include_directories('../golden/release/include'))
second_service_object = shared_module('second_service_object', release_samples / 'programs/service.cc',
    include_directories: include_directories('../golden/release-579fdcf/include'))
release_env = environment({
    'FULMARD': fulmard_exe.full_path(),
    'FULMAR': fulmar_exe.full_path(),
    'FULMAR_ARCHIVE': fulmar_archive_exe.full_path(),
    'FULMAR_NODE': fulmar_node_exe.full_path(),
    'FULMAR_PERF': fulmar_perf_exe.full_path(),
    'SIMULATE': simulate.full_path(),
    'RELEASE_PROGRAMS': release_programs_exe.full_path(),
    'RELEASE_SERVICE': release_service.full_path(),
    'RELEASE_SERVICE_OBJECT': release_service_object.full_path(),
    'SECOND_SERVICE_OBJECT': second_service_object.full_path(),
    'SEQUENCER_PEER': sequencer_peer.full_path(),
    'PYTHONDONTWRITEBYTECODE': '1',
    # Members, drivers and archives at once, on a machine that may have other work.
    'FULMAR_TEST_SLOW': get_option('b_sanitize') == 'none' ? '3' : '10',
})
foreach name : ['names', 'programs', 'settings', 'stored', 'stored_sequencer', 'stored_versions']
    # The test of the names runs fulmar-perf, which spins.
    is_shared = name != 'names'
    test('release ' + name.replace('_', ' '), isolated, args: files(name + '.py'), env: release_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe, release_programs_exe, release_service, release_service_object,
            second_service_object, sequencer_peer, name.startswith('stored') ? [] : [fulmar_perf_exe, simulate]],
        suite: is_shared ? ['release', 'patient'] : ['release'], timeout: 300, is_parallel: is_shared and has_namespaces,
        priority: name == 'stored' ? 1 : 0)
endforeach
