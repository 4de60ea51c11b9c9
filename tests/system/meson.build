# Real processes: the programs as users run them. Each script is a test of its own and skips with exit status
# 77 where the machine denies what it needs (root, network namespaces).
system_env = environment({
    'FULMARD': fulmard_exe.full_path(),
    'FULMAR': fulmar_exe.full_path(),
    'FULMAR_PERF': fulmar_perf_exe.full_path(),
    'PYTHONDONTWRITEBYTECODE': '1',
    # A sanitizer's processes are several times slower.
    'FULMAR_TEST_SLOW': get_option('b_sanitize') == 'none' ? '1' : '5',
})
system_python = isolated
# The tests that do not run alone.
sharing = {}
foreach name : ['archive', 'archive_client', 'clock_steps', 'names', 'restarts', 'sequencer_operators', 'sequencer_rehearsal',
    'sequencer_switches']
    sharing += {name: patient}
endforeach
# The longest starts first.
sharing += {'bad_clients': patient + {'priority': 1}}
foreach name : ['addresses', 'archive_damage', 'archive_directory', 'archive_positions', 'destinations', 'history', 'lifecycle', 'limits',
        'metrics', 'multicast', 'privileges', 'raw', 'sbe', 'sequencer', 'sequencer_disputes', 'sequencer_feed', 'sequencer_stored', 'small_memory', 'streams',
        'topics', 'in_containers']
    sharing += {name: side_by_side}
endforeach
# Seconds are far above what a free machine needs: two busy cores stretch a second to ten.
foreach name, seconds : {'lifecycle': 120, 'history': 120, 'command_line': 120, 'limits': 120, 'addresses': 120, 'names': 120, 'privileges': 120, 'streams': 300, 'destinations': 120, 'multicast': 120,
    'bad_clients': 300, 'bad_network': 300, 'faults': 300, 'af_packet': 300, 'dpdk_multicast': 300, 'memif': 120, 'raw': 300, 'telemetry': 120, 'sbe': 120, 'archive_directory': 120}
    test('system ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: system_env, depends: [fulmard_exe, fulmar_exe, fulmar_perf_exe],
        timeout: seconds, kwargs: sharing.get(name, alone))
endforeach
# Sender and receiver on threads of their own. Devices that few have, and that take long, come with the long tests.
foreach name, kinds : {'queues': ['MemifPairs', 'MemifOnePair', 'AfPacketPairs'], 'queues of af_xdp and vhost': ['AfXdpPairs', 'VhostPairs']}
    test('system ' + name, system_python,
        args: [files('queues.py'), kinds], env: system_env, depends: [fulmard_exe, fulmar_exe, fulmar_perf_exe],
        suite: name == 'queues' ? ['system'] : ['system', 'long'], timeout: 600, is_parallel: false)
endforeach
test('system bonds', system_python, args: files('bonds.py'), env: system_env, depends: [fulmard_exe, fulmar_exe],
    timeout: 300, kwargs: side_by_side)
system_env.set('ASK_RESET', ask_reset.full_path())
test('system networks', system_python, args: files('networks.py'), env: system_env, depends: [fulmard_exe, fulmar_exe],
    timeout: 300, kwargs: side_by_side)
test('system reset', system_python, args: files('reset.py'), env: system_env, depends: [fulmard_exe, fulmar_exe, ask_reset],
    timeout: 120, kwargs: alone)
system_env.set('FULMAR_NODE', fulmar_node_exe.full_path())
test('system node config', system_python, args: files('node_config.py'), env: system_env, depends: [fulmar_node_exe],
    timeout: 120, kwargs: side_by_side)
# The archive: as a process, and by its own client in the library and in the tool.
system_env.set('FULMAR_ARCHIVE', fulmar_archive_exe.full_path())
system_env.set('ARCHIVE_PEER', archive_peer_exe.full_path())
foreach name : ['archive', 'archive_client', 'archive_positions', 'archive_damage', 'topics']
    test('system ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_archive_exe, fulmar_exe, archive_peer_exe],
        timeout: 300, kwargs: sharing.get(name, alone))
endforeach
system_env.set('ARCHIVE_ROUNDS', archive_rounds_exe.full_path())
test('system archive recovery', system_python, args: files('archive_recovery.py'), env: system_env,
    depends: [fulmard_exe, fulmar_archive_exe, fulmar_exe, archive_rounds_exe], timeout: 300, kwargs: side_by_side)
system_env.set('ARCHIVE_ROLES', archive_roles_exe.full_path())
test('system archive roles', system_python, args: files('archive_roles.py'), env: system_env,
    depends: [fulmard_exe, fulmar_archive_exe, fulmar_exe, archive_peer_exe, archive_roles_exe], timeout: 300, kwargs: patient)
# Clocks that are set, programs that are killed, and memory that runs out.
clock_shift = shared_module('clock_shift', 'clock_shift.cc', name_prefix: '', build_by_default: false)
system_env.set('CLOCK_SHIFT', clock_shift.full_path())
system_env.set('TALLY', tally_exe.full_path())
foreach name : ['clock_steps', 'in_containers', 'metrics', 'restarts', 'small_memory']
    test('system ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe, clock_shift, tally_exe],
        timeout: 300, kwargs: sharing.get(name, alone))
endforeach
# Members of a cluster.
system_env.set('CLUSTER_LOAD', cluster_load_exe.full_path())
foreach name : ['cluster_snapshots', 'cluster_names']
    test('system ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: system_env,
        depends: [fulmar_node_exe, fulmar_exe, cluster_load_exe],
        timeout: 300, kwargs: side_by_side)
endforeach
# Gateways and applications of a sequencer.
sequencer_peer = executable('sequencer_peer', link_args: main_is.format('sequencer_peer'), kwargs: peer)
system_env.set('SEQUENCER_PEER', sequencer_peer.full_path())
foreach name : ['sequencer', 'sequencer_disputes', 'sequencer_feed', 'sequencer_operators', 'sequencer_rehearsal', 'sequencer_stored',
    'sequencer_switches']
    test('system ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: system_env, depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, sequencer_peer],
        timeout: 600, kwargs: sharing.get(name, alone))
endforeach
system_env.set('SMALL_BUFFERS', small_buffers.full_path())
test('system routers', system_python, args: files('routers.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, small_buffers], timeout: 300, kwargs: side_by_side)
# What operators see: fulmar top, and the live page in a browser.
many_streams = executable('many_streams', link_args: main_is.format('many_streams'), kwargs: peer)
system_env.set('MANY_STREAMS', many_streams.full_path())
test('system watching', system_python, args: files('watching.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe, sequencer_peer, many_streams],
    timeout: 300, kwargs: side_by_side)
test('system sequencer canary', system_python,
    args: [files('../lab/canary.py'), '--json', '--short'], env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, sequencer_peer],
    timeout: 300, kwargs: side_by_side)
test('system members move', system_python,
    args: [files('../lab/members.py'), '--json', '--short'], env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, sequencer_peer, cluster_load_exe],
    timeout: 300, kwargs: costly)
system_env.set('EXCHANGE_PROGRAMS', meson.project_build_root() / 'apps/examples/exchange')
test('system sequencer upgrade', system_python,
    args: [files('../lab/upgrade.py'), '--json', '--short', '--rate', '100'], env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, sequencer_peer, exchange_exes],
    timeout: 300, kwargs: costly)
test('system sequencer powercut', system_python,
    args: [files('../lab/sequencer_powercut.py'), '--json', '--rounds', '3', '--eager'], env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, sequencer_peer],
    timeout: 300, kwargs: alone)
test('system drop in', system_python, args: files('drop_in.py'), env: system_env,
    depends: [fulmard_exe, fulmar_node_exe, fulmar_archive_exe], timeout: 120, kwargs: side_by_side)
