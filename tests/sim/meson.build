sim_deps = [transport_dep, agent_dep, client_dep, archive_server_dep, archive_client_dep, sequencer_leader_dep, cluster_client_dep, sequencer_client_dep,
    backup_dep, history_dep, memory_map_dep, heap_memory_map_dep, storage_memory_dep, storage_fault_dep, stand_in_dep]
# The libraries that include lib/base/plant.h are compiled once more, with planted bugs and the simulator's assertions. All other code
# is the shipped objects. A library is taken whole, because its shipped object is one unit in which the compiler has inlined the
# unplanted functions. These libraries are linked whole, so a shipped copy beside one of them is an error of the linker.
sim_planted = []
planted_sources = []
foreach name : ['agent', 'archive', 'archive_streams', 'cluster', 'cluster_log', 'cluster_member', 'raft', 'secure', 'sequencer_application',
        'sequencer_client', 'sequencer_layer', 'sequencer_order', 'term', 'transport']
    sources = get_variable(name + '_sources')
    planted_sources += sources
    sim_planted += static_library('planted_' + name, sources,
        cpp_args: '-DFULMAR_PLANT',
        include_directories: lib_inc,
        dependencies: sim_deps)
endforeach
sim_world = static_library('sim_world',
    'client_app.cc', 'conversation.cc', 'faults.cc', 'ledger.cc', 'sealed/meddler.cc', 'node.cc', 'sealed/outsider.cc', 'plan.cc',
    'plan_groups.cc', 'publisher.cc', 'scheduler.cc', 'sealed/sealed_process.cc', 'sealed/sealing.cc', 'sim_net.cc', 'sim_port.cc',
    'subscriber.cc', 'wire_monitor.cc', 'world.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: sim_deps)
sim_world_dep = declare_dependency(link_with: sim_world, include_directories: [lib_inc, root_inc], dependencies: sim_deps)
sim_profiles = static_library('sim_profiles',
    'archive_disk_life.cc', 'archive_disk_recovery.cc', 'archive_disk_spoil.cc', 'archive_disk_world.cc', 'archive_host.cc',
    'archive_world.cc', 'archive_world_verify.cc', 'raft_oracle.cc', 'raft_world.cc', 'raft_world_trouble.cc', 'log/log_world.cc',
    'closed_port.cc', 'cluster_app.cc', 'cluster_host.cc', 'cluster_oracle.cc', 'cluster_world.cc', 'cluster_world_members.cc',
    'cluster_world_trouble.cc', '../lab/kv_client.cc', 'sequencer/careless_writer.cc', 'sequencer/sequencer_lives.cc',
    'sequencer/sequencer_operator.cc', 'sequencer/sequencer_oracle.cc', 'sequencer/sequencer_votes.cc', 'sequencer/sequencer_world.cc',
    'sim_process.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: sim_deps)
sim_history = static_library('sim_history',
    'history/history_lives.cc', 'history/history_oracle.cc', 'history/history_world.cc', 'history/history_world_events.cc',
    'together/together_backup.cc', 'together/together_members.cc', 'together/together_world.cc',
    'bugs/bugs.cc', 'bugs/bugs_drift.cc', 'bugs/bugs_life.cc', 'bugs/bugs_model.cc', 'bugs/bugs_operator.cc', 'bugs/bugs_world.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: sim_deps,
    override_options: lightly_optimized)
sim_pauses = static_library('sim_pauses', 'pauses/pauses_world.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: sim_deps,
    override_options: lightly_optimized)
# The simulated operator reads the status with the tool's own code.
sim_status = static_library('sim_status',
    'bugs/bugs_status.cc', '../../apps/fulmar/sequencer/order_troubles.cc', '../../apps/fulmar/sequencer/view.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [sim_deps, cli11_dep, json_dep],
    override_options: lightly_optimized)
simulate = executable('simulate', 'main.cc', 'plants.cc', 'profiles.cc', 'runner.cc', 'version.cc',
    cpp_args: '-DFULMAR_PLANT',
    link_whole: sim_planted,
    link_with: [sim_history, sim_pauses, sim_profiles, sim_status],
    dependencies: [sim_world_dep, cluster_services_dep, flags_dep, json_dep],
    override_options: lightly_optimized)
test('sim planted objects', find_program('python3'),
    args: [files('planted_objects.py'), '--simulator', simulate, '--sources', planted_sources,
        '--shipped', fulmard_exe, fulmar_archive_exe, fulmar_node_exe, fulmar_exe, fulmar_lib, fulmar_sequencer_lib, fulmar_driver_lib],
    suite: 'sim', timeout: 120)
test('sim transport', simulate, args: ['--profile', 'transport', '--seed', '1', '--count', '100'],
    suite: 'sim', timeout: 180)
test('sim archive', simulate, args: ['--profile', 'archive', '--seed', '401', '--count', '200'],
    suite: 'sim', timeout: 180)
test('sim raft', simulate, args: ['--profile', 'raft', '--seed', '1', '--count', '300'], suite: 'sim', timeout: 180)
test('sim log', simulate, args: ['--profile', 'log', '--seed', '1', '--count', '200'], suite: 'sim', timeout: 180)
test('sim log_plants', simulate, args: ['--profile', 'log', '--check-plants'], suite: 'sim', timeout: 180)
test('sim cluster', simulate, args: ['--profile', 'cluster', '--seed', '1', '--count', '50'], suite: 'sim', timeout: 300)
test('sim pauses', simulate, args: ['--profile', 'pauses', '--seed', '1', '--count', '16'], suite: 'sim', timeout: 300)
test('sim pauses_plants', simulate, args: ['--profile', 'pauses', '--check-plants'], suite: 'sim', timeout: 300)
test('sim raft_plants', simulate, args: ['--profile', 'raft', '--check-plants'], suite: 'sim', timeout: 300)
test('sim sequencer', simulate, args: ['--profile', 'sequencer', '--seed', '100', '--count', '8'], suite: 'sim', timeout: 300)
test('sim together', simulate, args: ['--profile', 'together', '--seed', '98', '--count', '8'], suite: 'sim', timeout: 300)
test('sim bugs', simulate, args: ['--profile', 'bugs', '--seed', '1', '--count', '16'], suite: 'sim', timeout: 300)
foreach profile, seeds : {'transport': '12', 'cluster': '2', 'sequencer': '2'}
    test('sim ' + profile + '_sealed', simulate, args: ['--profile', profile + '-sealed', '--seed', '1', '--count', seeds], suite: 'sim', timeout: 300)
endforeach
test('sim sealed_plants', simulate, args: ['--profile', 'transport-sealed', '--check-plants'], suite: 'sim', timeout: 300)
# The same simulator without the planted libraries. It runs the shipped objects, so --plant has no effect on it.
simulate_shipped = executable('simulate_shipped', objects: simulate.extract_all_objects(recursive: false),
    link_with: [sim_history, sim_pauses, sim_profiles, sim_status],
    dependencies: [sim_world_dep, cluster_services_dep, flags_dep, quick_link_dep])
foreach profile : ['transport', 'archive', 'raft', 'log', 'cluster', 'sequencer', 'history', 'together', 'bugs']
    test('sim shipped ' + profile, simulate_shipped, args: ['--profile', profile, '--seed', '1', '--count', '3'],
        suite: ['sim', 'sim-shipped'], timeout: 180)
endforeach
# Single worlds that failed once: receivers that join a group late, some with a packet, or when a stream ends, or are
# left behind while their sender stands at a term's end, a client that slept while an image came and went, a stray sector half
# of which was cut, an archive that ended by itself while it was looked at, what a sync achieved said only in the next
# segment's sidecar, a lost checksum before frames that were never written, bytes that had been cut and came back, a gateway
# that nobody told of the one in its place, a reader whose first request for a feed was
# lost, a fenced gateway that read on, and a leader that took answers to what it had not applied, while the application was to be held.
# The last four have a purge that was not synced, a member that joins where a term begins, a cut while a gateway opens, and
# a reader that asks removed members for purged log.
foreach name, world : {'transport late_receiver': ['transport', '7700461'], 'transport missed_start': ['transport', '1976823211'],
    'transport missed_end': ['transport', '2559304852'], 'transport left_behind': ['transport', '2492059338'],
    'transport slept': ['transport', '1493709095'], 'transport late_by_one': ['transport', '4241663895'],
    'archive stray_sector': ['archive', '1976817674'], 'archive ended_meanwhile': ['archive', '1231738867'],
    'archive told_next_door': ['archive', '3061670067'], 'archive lost_checksum': ['archive', '3061670270'],
    'archive cut_came_back': ['archive', '3103888305'],
    'archive cut_goes_on': ['archive', '4239301434'],
    'sequencer fenced_unheard': ['sequencer', '2650776184'], 'sequencer first_request_lost': ['sequencer', '5174'],
    'sequencer read_past_fence': ['sequencer', '415'], 'sequencer answered_unapplied': ['sequencer', '62594331'],
    'sequencer apart_after_promotion': ['sequencer', '920'], 'together skip_after_restore': ['together', '261'],
    'sequencer stream_dropped_while_connecting': ['sequencer', '354'],
    'bugs diverged_heir': ['bugs', '77'], 'bugs diverged_then_threw': ['bugs', '1024'],
    'log unsynced_purge': ['log', '567'], 'sequencer joins_at_term': ['sequencer', '953'], 'sequencer cut_while_opening': ['sequencer', '985'],
    'together purged_beside_removed': ['together', '94']}
    test('sim ' + name, simulate, args: ['--profile', world[0], '--seed', world[1], '--count', '1'], suite: 'sim')
endforeach
# Each as long as all the others together.
test('sim plants', simulate, args: ['--check-plants'], suite: 'long', timeout: 300)
test('sim cluster_plants', simulate, args: ['--profile', 'cluster', '--check-plants'], suite: 'long', timeout: 900)
test('sim together_plants', simulate, args: ['--profile', 'together', '--check-plants'], suite: 'long', timeout: 900)
test('sim bugs_plants', simulate, args: ['--profile', 'bugs', '--check-plants'], suite: 'long', timeout: 900)
test('sim archive_plants', simulate, args: ['--profile', 'archive', '--check-plants'], suite: 'sim', timeout: 300)
test('conformance packet_sim',
    executable('conformance_packet_sim', '../conformance/packet_sim_test.cc', dependencies: [sim_world_dep, unit_dep]),
    suite: 'conformance', protocol: 'exitcode', timeout: 120)
