# Programs of scripts/lab: long runs on real processes, files and networks.
archive_rounds_exe = executable('archive_rounds', 'archive_rounds.cc', 'archive_rounds_publish.cc', 'archive_rounds_verify.cc', 'child.cc',
    include_directories: root_inc,
    dependencies: [archive_client_dep, client_runtime_dep, driver_runtime_dep, flags_dep, fmt_dep, json_dep],
    override_options: lightly_optimized)
archive_scale_exe = executable('archive_scale', 'archive_scale.cc', 'child.cc',
    include_directories: root_inc,
    dependencies: [archive_server_dep, archive_client_dep, storage_file_dep, client_runtime_dep, driver_runtime_dep, flags_dep, fmt_dep, json_dep],
    override_options: lightly_optimized)
test('system archive_scale', archive_scale_exe,
    args: ['--archive', fulmar_archive_exe, '--gib', '1', '--open-ms-max', '10000', '--json'],
    suite: 'system', timeout: 300, is_parallel: false)
cluster_load_exe = executable('cluster_load', 'cluster_load.cc', 'kv_client.cc', 'ledger.cc',
    include_directories: root_inc,
    dependencies: [history_dep, cluster_client_dep, client_runtime_dep, driver_runtime_dep, memory_map_dep, flags_dep, fmt_dep, json_dep],
    override_options: lightly_optimized)
demo_probe_exe = executable('demo_probe', 'demo_probe.cc',
    include_directories: root_inc,
    dependencies: [order_events_dep, operator_client_dep, sequencer_client_dep, client_runtime_dep, output_dep, flags_dep, fmt_dep],
    override_options: lightly_optimized)
bare_chain_exe = executable('bare_chain', 'bare_chain.cc', dependencies: [base_dep, flags_dep, json_dep], override_options: lightly_optimized)
restore_peer = executable('restore_peer', link_args: main_is.format('restore_peer'), kwargs: peer)
state_peer = executable('state_peer', link_args: main_is.format('state_peer'), kwargs: peer)
place_peer = executable('place_peer', link_args: main_is.format('place_peer'), kwargs: peer)
party_peer = executable('party_peer', 'party_peer.cc', dependencies: [example_deps, sequencer_runtime_dep, driver_runtime_dep],
    build_by_default: false)
gateway_crowd = executable('gateway_crowd', 'gateway_crowd.cc', dependencies: sequencer_runtime_dep, build_by_default: false)
executable('overload_peer', 'overload_peer.cc', dependencies: sequencer_runtime_dep, build_by_default: false)
# `ip` loads it too, and has no sanitizer.
small_buffers = shared_module('small_buffers', 'small_buffers.cc', name_prefix: '', cpp_args: '-fno-sanitize=all', build_by_default: false)
# Clusters: tests/lab/cluster_*.py play what scripts/lab offers, here a few rounds of it.
cluster_env = environment({
    'FULMAR': fulmar_exe.full_path(),
    'FULMAR_NODE': fulmar_node_exe.full_path(),
    'FULMAR_PERF': fulmar_perf_exe.full_path(),
    'CLUSTER_LOAD': cluster_load_exe.full_path(),
    'PYTHONDONTWRITEBYTECODE': '1',
    # Patience grows with it, that of members for their leader, too: tests run on machines that have other work.
    'FULMAR_TEST_SLOW': get_option('b_sanitize') == 'none' ? '5' : '10',
})
foreach name, more : {'failover': ['--rounds', '3'], 'powercut': ['--rounds', '3'], 'removal': [], 'misfits': [], 'end': ['--rounds', '10']}
    test('system cluster ' + name, isolated,
        args: [files('cluster_' + name + '.py'), '--json', more], env: cluster_env,
        depends: [fulmar_exe, fulmar_node_exe, fulmar_perf_exe, cluster_load_exe],
        timeout: 300, kwargs: name in ['misfits', 'powercut', 'removal'] ? alone : side_by_side)
endforeach
# The same without the tool, which scripts/test does not build.
probe_env = cluster_env
probe_env.set('FULMAR', demo_probe_exe.full_path())
test('system cluster failover quickly', isolated, args: [files('cluster_failover.py'), '--json', '--local', '--faults', 'kill', '--rounds', '2'],
    env: probe_env, depends: [demo_probe_exe, fulmar_node_exe, cluster_load_exe], timeout: 300, kwargs: side_by_side)
test('system cluster pauses', isolated, args: files('cluster_pauses.py'), env: cluster_env,
    depends: [fulmar_exe, fulmar_node_exe, cluster_load_exe], suite: 'system', timeout: 300, is_parallel: false)
# What members say of each other where they differ.
step_service = shared_module('step_service', '../system/step_service.cc', include_directories: lib_inc)
members_env = cluster_env
members_env.set('FULMARD', fulmard_exe.full_path())
members_env.set('COUNTER_CLIENT', counter_client_exe.full_path())
members_env.set('STEP_SERVICE', step_service.full_path())
test('system cluster members', isolated,
    args: files('../system/cluster_members.py'), env: members_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, counter_client_exe, step_service],
    timeout: 300, kwargs: side_by_side)
frozen_timers = shared_module('frozen_timers', 'frozen_timers.cc', name_prefix: '', build_by_default: false)
sleeps_env = members_env
sleeps_env.set('FROZEN_TIMERS', frozen_timers.full_path())
sleeps_env.set('EXCHANGE_PROGRAMS', meson.project_build_root() / 'apps/examples/exchange')
test('system no fixed sleeps', isolated, args: files('no_fixed_sleeps.py'), env: sleeps_env,
    depends: [fulmard_exe, fulmar_node_exe, exchange_exes, frozen_timers], timeout: 300, kwargs: side_by_side)
# Its figures are not judged. It fails if an order is lost, no snapshot is kept, or the backup falls behind for good.
test('system full books', isolated, args: [files('full_books.py'), '--json', '--open', '20000', '--orders', '130000', '--log-max', '64m'],
    env: sleeps_env, depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, exchange_exes], timeout: 300, kwargs: costly)
# Its figures are not judged. It fails if a party loses a message or falls behind for good.
parties_env = members_env
parties_env.set('PARTY_PEER', party_peer.full_path())
test('system parties', isolated, args: [files('parties.py'), '--json', '--inputs', '20000', '--warm-up', '1000'], env: parties_env,
    depends: [fulmar_exe, fulmar_node_exe, party_peer], timeout: 300, kwargs: costly)
# A long life, lived by programs that know only what is installed.
year_programs = []
year_env = cluster_env
foreach name : ['application', 'gateway']
    year_programs += executable('year_' + name, 'year_' + name + '.cc', link_with: fulmar_sequencer_lib, dependencies: fulmar_part,
        override_options: lightly_optimized)
    year_env.set('YEAR_' + name.to_upper(), year_programs[-1].full_path())
endforeach
year_env.set('FULMARD', fulmard_exe.full_path())
test('system year', isolated, args: [files('year.py'), '--json', '--short'], env: year_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, year_programs], timeout: 600, priority: 1, kwargs: costly)
