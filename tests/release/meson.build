# What users of the release have keeps working: directories, programs, a service, flags, settings and JSON keys. The samples
# are in tests/golden/release and release-COMMIT.
release_samples = meson.project_source_root() / 'tests/golden/release'
second_samples = meson.project_source_root() / 'tests/golden/release-579fdcf'
fourth_samples = meson.project_source_root() / 'tests/golden/release-725b6284'
fifth_samples = meson.project_source_root() / 'tests/golden/release-4d1ab0a0'
sixth_samples = meson.project_source_root() / 'tests/golden/release-93c2c880'
release_programs_exe = executable('release_programs',
    release_samples / 'programs/archive.cc', release_samples / 'programs/cluster.cc', release_samples / 'programs/state.cc', release_samples / 'programs/streams.cc',
    second_samples / 'programs/sequencer.cc', '../golden/release-f94f2fc1/programs/versions.cc', fourth_samples / 'programs/requests.cc',
    fifth_samples / 'programs/inboxes.cc', sixth_samples / 'programs/topics.cc',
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
    'SIMULATE': simulate_shipped.full_path(),
    'RELEASE_PROGRAMS': release_programs_exe.full_path(),
    'RELEASE_SERVICE': release_service.full_path(),
    'RELEASE_SERVICE_OBJECT': release_service_object.full_path(),
    'SECOND_SERVICE_OBJECT': second_service_object.full_path(),
    'SEQUENCER_PEER': sequencer_peer.full_path(),
    'CLOCK_SHIFT': clock_shift.full_path(),
    'PYTHONDONTWRITEBYTECODE': '1',
    # Members, drivers and archives at once, on a machine that may have other work.
    'FULMAR_TEST_SLOW': get_option('b_sanitize') == 'none' ? '3' : '10',
})
foreach name : ['names', 'programs', 'settings', 'stored', 'stored_recent', 'stored_sequencer', 'stored_site', 'stored_versions']
    # The test of the names runs fulmar-perf, which spins.
    is_shared = name != 'names'
    test('release ' + name.replace('_', ' '), isolated, args: files(name + '.py'), env: release_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe, release_programs_exe, release_service, release_service_object,
            second_service_object, sequencer_peer, clock_shift, name.startswith('stored') ? [] : [fulmar_perf_exe, simulate_shipped]],
        suite: is_shared ? ['release', 'patient'] : ['release'], timeout: 300, is_parallel: is_shared and has_namespaces,
        priority: name == 'stored' ? 1 : 0)
endforeach
# It builds that release once, in the user's cache.
test('release site upgrade', isolated, args: files('site_upgrade.py'), env: release_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe], suite: 'long', timeout: 3600)

# One application in four languages. The C program is compiled with the last release's header and today's too,
# and `lint java` compiles the Java sources.
release_tallies = [
    executable('release_tally_cpp', fourth_samples / 'programs/tally.cc', dependencies: sequencer_runtime_dep,
        override_options: lightly_optimized, build_by_default: false),
    executable('release_tally_c', fourth_samples / 'programs/tally.c', include_directories: '../golden/release-725b6284/include',
        link_with: fulmar_c_lib, override_options: 'c_std=c99', build_by_default: false),
    executable('release_tally_c_last', fourth_samples / 'programs/tally.c', include_directories: '../golden/release-e29665a5/include',
        link_with: fulmar_c_lib, override_options: 'c_std=c99', build_by_default: false),
    executable('release_tally_c_today', fourth_samples / 'programs/tally.c', dependencies: fulmar_c_dep,
        override_options: 'c_std=c99', build_by_default: false)]
release_topics_c = executable('release_topics_c', sixth_samples / 'programs/topics.c',
    include_directories: '../golden/release-93c2c880/include', link_with: fulmar_c_lib, override_options: 'c_std=c99',
    build_by_default: false)
languages_env = release_env
languages_env.set('TOPICS_C', release_topics_c.full_path())
languages_env.set('TALLY_CPP', release_tallies[0].full_path())
languages_env.set('TALLY_C', release_tallies[1].full_path())
if with_python
    release_tallies += python_package
    languages_env.set('TALLY_PYTHON', 'env', 'PYTHONPATH=' + python_path, python_exe.full_path(), fourth_samples / 'programs/tally.py',
        separator: '\t')
endif
if with_java
    release_tallies += fulmar_jar
    languages_env.set('TALLY_JAVA', java_exe.full_path(), '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1',
        '-cp', ':'.join(fulmar_jar.full_path(), fourth_samples / 'classes.jar', fifth_samples / 'classes.jar',
            sixth_samples / 'classes.jar'), 'Tally', separator: '\t')
endif
test('release languages', isolated, args: files('languages.py'), env: languages_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe, release_tallies, release_programs_exe, release_topics_c],
    suite: ['release', 'patient'], timeout: 600, is_parallel: has_namespaces)
test('release machine wire', executable('release_machine_wire', 'machine_wire_test.cc', '../../apps/fulmar/site/machine/wire.cc',
        cpp_args: ['-DMACHINE_ANSWER="' + sixth_samples / 'machine_answer.json' + '"', '-DFULMAR_VERSION="test"'],
        dependencies: [unit_dep, site_machine_deps], override_options: lightly_optimized, build_by_default: false),
    suite: 'release')
