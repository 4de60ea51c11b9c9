sim_deps = [transport_dep, agent_dep, client_dep, archive_server_dep, archive_client_dep, sequencer_leader_dep, cluster_client_dep, sequencer_client_dep,
    cluster_bridge_dep, backup_dep, history_dep, memory_map_dep, heap_memory_map_dep, storage_memory_dep, storage_fault_dep, stand_in_dep]
# The libraries that include lib/base/plant.h are compiled once more, with planted bugs and the simulator's assertions. All other code
# is the shipped objects. A library is taken whole, because its shipped object is one unit in which the compiler has inlined the
# unplanted functions. These libraries are linked whole, so a shipped copy beside one of them is an error of the linker.
sim_planted = []
planted_sources = []
foreach name : ['agent', 'archive', 'archive_client', 'archive_server', 'archive_streams', 'cluster', 'cluster_bridge', 'cluster_log', 'cluster_member', 'raft',
        'secure', 'sequencer_application', 'sequencer_client', 'sequencer_layer', 'sequencer_order', 'term', 'transport']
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
    'inbox_ledger.cc', 'sim_process.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: sim_deps)
# The simulated operator reads the status with the tool's own code.
sim_worlds = static_library('sim_worlds',
    'history/history_lives.cc', 'history/history_oracle.cc', 'history/history_world.cc', 'history/history_world_events.cc',
    'together/together_backup.cc', 'together/together_members.cc', 'together/together_world.cc',
    'together/zones_line.cc', 'together/zones_rivals.cc', 'together/zones_runs.cc', 'together/zones_takeover.cc',
    'together/zones_world.cc', '../../lib/operator_client/zone_takeover.cc',
    'bugs/bugs.cc', 'bugs/bugs_drift.cc', 'bugs/bugs_life.cc', 'bugs/bugs_model.cc', 'bugs/bugs_operator.cc', 'bugs/bugs_world.cc',
    'pauses/pauses_world.cc', 'container/container_world.cc', 'topics/topic_world.cc',
    'inboxes/gateways_world.cc', 'inboxes/inbox_lives.cc', 'inboxes/inbox_stage.cc', 'inboxes/inbox_world.cc',
    'overload/overload_lives.cc', 'overload/overload_stage.cc', 'overload/overload_world.cc',
    'bugs/bugs_status.cc', 'bugs/bugs_stops.cc', '../../apps/watch/service/order_troubles.cc', '../../apps/watch/service/order_view.cc',
    include_directories: [lib_inc, root_inc],
    link_with: container_stand_in,
    dependencies: sim_deps,
    override_options: lightly_optimized)
sim_raw = static_library('sim_raw', 'raw/raw_account.cc', 'raw/raw_lives.cc', 'raw/raw_wire.cc', 'raw/raw_world.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: sim_deps,
    override_options: lightly_optimized)
sim_feeds = static_library('sim_feeds', 'feeds/feeds_oracle.cc', 'feeds/feeds_world.cc', 'feeds/requirements.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [sim_deps, doctest_dep],
    override_options: lightly_optimized)
sim_site = static_library('sim_site',
    'site/cluster.cc', 'site/cluster_changes.cc', 'site/computer.cc', 'site/desk.cc', 'site/desk_draws.cc', 'site/disk.cc',
    'site/oracle_deploy.cc', 'site/oracle_step.cc', 'site/program.cc', 'site/remembered.cc', 'site/run.cc', 'site/session.cc',
    'site/systemd.cc', 'site/walk.cc', 'site/walk_faults.cc', 'site/walk_hosts.cc', 'site/walk_zones.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: site_core_deps,
    override_options: lightly_optimized)
# The site's libraries have planted bugs too. These copies get the results of two slow functions from site/remembered.cc.
sim_planted_site = []
foreach name : ['site_deploy', 'site_folder']
    sim_planted_site += static_library('planted_' + name, get_variable(name + '_sources'),
        cpp_args: ['-DFULMAR_PLANT', '-Dmake_credentials=remembered_credentials', '-Dread_toml_keys=remembered_toml_keys'],
        include_directories: [lib_inc, root_inc],
        dependencies: site_core_deps,
        override_options: lightly_optimized)
endforeach
simulate = executable('simulate', 'main.cc', 'plants.cc', 'profiles.cc', 'runner.cc', 'version.cc',
    cpp_args: '-DFULMAR_PLANT',
    link_whole: sim_planted,
    link_with: [sim_worlds, sim_raw, sim_feeds, sim_profiles, sim_site, sim_planted_site, embedded_lib],
    dependencies: [sim_world_dep, cluster_services_dep, flags_dep, site_core_deps],
    override_options: lightly_optimized)
test('sim planted objects', find_program('python3'),
    args: [files('planted_objects.py'), '--simulator', simulate, '--sources', planted_sources,
        '--shipped', fulmard_exe, fulmar_archive_exe, fulmar_node_exe, fulmar_exe, fulmar_lib, fulmar_sequencer_lib, fulmar_driver_lib],
    suite: 'sim', timeout: 120)
test('sim transport', simulate, args: ['--profile', 'transport', '--seed', '1', '--count', '100'],
    suite: 'sim', timeout: 180)
test('sim raw', simulate, args: ['--profile', 'raw', '--seed', '1', '--count', '100'], suite: 'sim', timeout: 180)
test('sim raw_plants', simulate, args: ['--profile', 'raw', '--check-plants'], suite: 'sim', timeout: 180)
test('sim feeds', simulate, args: ['--profile', 'feeds', '--seed', '1', '--count', '100'], suite: 'sim', timeout: 300)
test('sim feeds_plants', simulate, args: ['--profile', 'feeds', '--check-plants'], suite: 'sim', timeout: 180)
test('sim archive', simulate, args: ['--profile', 'archive', '--seed', '401', '--count', '200'],
    suite: 'sim', timeout: 180)
test('sim topics', simulate, args: ['--profile', 'topics', '--seed', '1', '--count', '40'], suite: 'sim', timeout: 300)
test('sim topics_plants', simulate, args: ['--profile', 'topics', '--check-plants'], suite: 'sim', timeout: 300)
test('sim raft', simulate, args: ['--profile', 'raft', '--seed', '1', '--count', '300'], suite: 'sim', timeout: 180)
test('sim log', simulate, args: ['--profile', 'log', '--seed', '1', '--count', '200'], suite: 'sim', timeout: 180)
test('sim log_plants', simulate, args: ['--profile', 'log', '--check-plants'], suite: 'sim', timeout: 180)
test('sim cluster', simulate, args: ['--profile', 'cluster', '--seed', '1', '--count', '50'], suite: 'sim', timeout: 300)
test('sim container', simulate, args: ['--profile', 'container', '--seed', '1', '--count', '200'], suite: 'sim', timeout: 600)
test('sim container_plants', simulate, args: ['--profile', 'container', '--check-plants'], suite: 'sim', timeout: 600)
test('sim pauses', simulate, args: ['--profile', 'pauses', '--seed', '1', '--count', '16'], suite: 'sim', timeout: 300)
test('sim pauses_plants', simulate, args: ['--profile', 'pauses', '--check-plants'], suite: 'sim', timeout: 300)
test('sim raft_plants', simulate, args: ['--profile', 'raft', '--check-plants'], suite: 'sim', timeout: 300)
test('sim sequencer', simulate, args: ['--profile', 'sequencer', '--seed', '100', '--count', '8'], suite: 'sim', timeout: 300)
test('sim together', simulate, args: ['--profile', 'together', '--seed', '98', '--count', '8'], suite: 'sim', timeout: 300)
test('sim inboxes', simulate, args: ['--profile', 'inboxes', '--seed', '1', '--count', '9'], suite: 'sim', timeout: 300)
test('sim tenants', simulate, args: ['--profile', 'sequencer-sealed', '--seed', '4'], suite: 'sim', timeout: 300)
test('sim gateways_small', simulate, args: ['--profile', 'gateways-small'], suite: 'sim', timeout: 300)
test('sim overload', simulate, args: ['--profile', 'overload', '--seed', '1', '--count', '20'], suite: 'sim', timeout: 300)
test('sim bugs', simulate, args: ['--profile', 'bugs', '--seed', '1', '--count', '16'], suite: 'sim', timeout: 300)
test('sim site', simulate, args: ['--profile', 'site', '--seed', '1', '--count', '20'], suite: 'sim', timeout: 300)
test('sim site_plants', simulate, args: ['--profile', 'site', '--check-plants'], suite: 'sim', timeout: 300)
foreach profile, seeds : {'transport': '12', 'cluster': '2', 'sequencer': '2'}
    test('sim ' + profile + '_sealed', simulate, args: ['--profile', profile + '-sealed', '--seed', '1', '--count', seeds], suite: 'sim', timeout: 300)
endforeach
test('sim sealed_plants', simulate, args: ['--profile', 'transport-sealed', '--check-plants'], suite: 'sim', timeout: 300)
# The same simulator without the planted libraries. It runs the shipped objects, so --plant has no effect on it.
simulate_shipped = executable('simulate_shipped', objects: simulate.extract_all_objects(recursive: false),
    link_with: [sim_worlds, sim_raw, sim_feeds, sim_profiles, sim_site],
    dependencies: [sim_world_dep, cluster_services_dep, flags_dep, site_core_dep, quick_link_dep])
# These have about a quarter of the seeds above.
foreach profile, seeds : {'transport': '25', 'transport-sealed': '3', 'archive': '50', 'topics': '10', 'raft': '75', 'log': '50', 'cluster': '12',
    'cluster-sealed': '1', 'container': '50', 'sequencer': '3', 'sequencer-sealed': '1', 'history': '3', 'together': '3', 'bugs': '4',
    'pauses': '4', 'inboxes': '2', 'gateways-small': '1', 'overload': '5', 'site': '5', 'raw': '25', 'feeds': '10'}
    test('sim shipped ' + profile, simulate_shipped, args: ['--profile', profile, '--seed', '1', '--count', seeds],
        suite: ['sim', 'sim-shipped'], timeout: 300)
endforeach
# Regressions: profile, name, seed, stride, and the counts that its scene needs. A change of timing can take a seed away from its
# scene, so a row searches on from its seed. The stride keeps the seed's aims (aim.h). Equal counts do not show that another seed
# would find the fault, so give a new fault a scenario or a plant too.
search_bounds = {'transport': '300', 'archive': '2000', 'log': '2000', 'sequencer': '60', 'together': '30', 'bugs': '40'}
pinned_seeds = [
    # A group's sender runs more than a term ahead while a receiver creates its image.
    ['transport', 'missed_start', '5', '1', 'delivered_group,liveness_timeout,image_rejoined'],
    # The same happens, but one packet fits into the receiver's window.
    ['transport', 'late_by_one', '4241663895', '1', 'delivered_group,liveness_timeout,image_rejoined'],
    # A publication closes while a receiver creates its image, which hears of no end.
    ['transport', 'missed_end', '5', '1', 'publication_closed,late_join,liveness_timeout'],
    # A group leaves a receiver behind while its sender stands at a term's end.
    ['transport', 'left_behind', '2492059338', '1', 'delivered_group,padding,nak,liveness_timeout,image_rejoined'],
    # A client sleeps while an image comes and goes.
    ['transport', 'slept', '1493709095', '1', 'pause,image_created,image_ended'],
    # A misdirected sector lies across the position where recovery cuts.
    ['archive', 'stray_sector', '2', '4', 'astray,cut,damage_found'],
    # An archive ends by itself while the simulator looks at it.
    ['archive', 'ended_meanwhile', '1231738867', '2', 'ended_by_itself'],
    # A block is spoilt after a power cut, and only the next segment's sidecar says that it was synced.
    ['archive', 'told_next_door', '3061670067', '4', 'roll_over,power_cut,damage_found'],
    # A checksum is lost before frames that were never written.
    ['archive', 'lost_checksum', '3061670270', '4', 'flipped,cut,damage_found'],
    # A disk error leaves cut bytes in the next segment, and a kill follows the recording's extension.
    ['archive', 'cut_came_back', '3103888305', '4', 'sync_error,roll_over,extended,kill'],
    # An archive dies while it truncates a recording, and again when it extends it.
    ['archive', 'cut_goes_on', '4239301434', '4', 'message_cut_back,recording_extended,killed'],
    # A kill interrupts a purge, and a power cut the next start.
    ['log', 'unsynced_purge', '567', '1', 'purged,kill,start_interrupted,power_cut'],
    # A gateway is replaced before its opening is answered.
    ['sequencer', 'fenced_unheard', '2650776184', '8', 'gateway_doubled,packets_lost'],
    # A gateway lags, and is replaced meanwhile.
    ['sequencer', 'read_past_fence', '415', '4', 'gateway_doubled,lagged'],
    # A reader's first request for a feed is lost.
    ['sequencer', 'first_request_lost', '5174', '4', 'observer_killed,packets_lost'],
    # Answers reach the leader before it has applied the entry that holds their application.
    ['sequencer', 'answered_unapplied', '2', '20', 'replica_diverged,application_held'],
    # A learner's promotion completes a quorum whose services differ from the leader's.
    ['sequencer', 'apart_after_promotion', '920', '8', 'disk_lost,catch_up'],
    # A client drops its stream to a silent member during the handshake.
    ['sequencer', 'stream_dropped_while_connecting', '2', '4', 'replica_killed,stall,parted'],
    # A member joins at a snapshot that ends a leadership term.
    ['sequencer', 'joins_at_term', '21', '4', 'member_replaced,log_purged'],
    # A restore cuts the history while a gateway opens.
    ['sequencer', 'cut_while_opening', '61', '64', 'restored,bookmark_cut'],
    # A reader needs purged log while removed members keep running.
    ['together', 'purged_beside_removed', '94', '1', 'read_beside_removed,log_purged'],
    # A zone takes over from its worst log, so a kept member is refused. The old zone returns and gets the votes.
    ['together', 'takeover', '84', '300', 'taken_over,kept_member_refused,moved'],
    # A zone takes over while it catches up, and the old zone returns denied.
    ['together', 'takeover_in_catch_up', '86', '100', 'went_back_to_usable_copy,denied_zone_suspended'],
    # Two zones take over, and the operator keeps one.
    ['together', 'rival_zones', '88', '100', 'takeover_interrupted,rivals_suspended'],
    # A wrong standby is the only live replica at a switch.
    ['together', 'wrong_standby', '2', '8', 'writer_awaited,hand_over_cancelled'],
    # A replica reports an index from before a restore, and a lower index is then skipped.
    ['bugs', 'skip_after_restore', '128', '512', 'restored,timer_skipped'],
    # A replica starts from a hand-over's snapshot, and diverges in its replay.
    ['bugs', 'diverged_heir', '256', '512', 'handed_over,answered_otherwise,divergence_accepted'],
    # A build that has taken quick-start snapshots is rolled back.
    ['bugs', 'quick_starts', '2', '4', 'rolled_back,quick_started'],
    # A lone replica diverges and then throws in each replay.
    ['bugs', 'diverged_then_threw', '1024', '512', 'answered_otherwise,threw,build_corrected'],
]
foreach row : pinned_seeds
    test('sim @0@ @1@'.format(row[0], row[1]), simulate, suite: 'sim', timeout: 300,
        args: ['--profile', row[0], '--search', '--seed', row[2], '--stride', row[3], '--count', search_bounds[row[0]], '--expect', row[4]])
endforeach
# These seeds once failed, and may not reach their scenes now. They must still pass.
foreach profile, seeds : {'transport': ['123', '446', '7700461', '1976823211', '2559304852'], 'archive': ['1976817674'],
    'topics': ['213'], 'container': ['222'],
    'sequencer': ['953', '173', '208'], 'sequencer-sealed': ['118'], 'together': ['11', '70', '92', '104', '226', '261', '340', '490'],
    'bugs': ['29', '77', '115', '220', '482']}
    foreach seed : seeds
        test('sim @0@ seed @1@'.format(profile, seed), simulate, args: ['--profile', profile, '--seed', seed], suite: 'sim')
    endforeach
endforeach
test('sim expect', find_program('python3'), args: [files('expect_test.py'), simulate], suite: 'sim')
test('sim tried plants', find_program('python3'), args: ['-B', files('tried_plants.py'), simulate, meson.project_build_root()],
    env: {'PYTHONPATH': meson.project_source_root() / 'scripts/checks'}, suite: 'sim')
# Each as long as all the others together.
test('sim plants', simulate, args: ['--check-plants'], suite: 'long', timeout: 300)
test('sim cluster_plants', simulate, args: ['--profile', 'cluster', '--check-plants'], suite: 'long', timeout: 900)
test('sim sequencer_plants', simulate, args: ['--profile', 'sequencer', '--check-plants'], suite: 'long', timeout: 3600)
test('sim together_plants', simulate, args: ['--profile', 'together', '--check-plants'], suite: 'long', timeout: 3600)
test('sim bugs_plants', simulate, args: ['--profile', 'bugs', '--check-plants'], suite: 'long', timeout: 900)
test('sim inboxes_plants', simulate, args: ['--profile', 'inboxes', '--check-plants'], suite: 'long', timeout: 900)
test('sim tenants_plants', simulate, args: ['--profile', 'sequencer-sealed', '--seed', '4', '--check-plants'], suite: 'long', timeout: 900)
test('sim overload_large', simulate, args: ['--profile', 'overload', '--seed', '21', '--count', '15'], suite: 'long', timeout: 1800)
test('sim overload_plants', simulate, args: ['--profile', 'overload', '--check-plants'], suite: 'long', timeout: 900)
test('sim gateways', simulate, args: ['--profile', 'gateways'], suite: 'long', timeout: 900)
test('sim archive_plants', simulate, args: ['--profile', 'archive', '--check-plants'], suite: 'sim', timeout: 300)
test('conformance packet_sim',
    executable('conformance_packet_sim', '../conformance/packet_sim_test.cc', dependencies: [sim_world_dep, unit_dep]),
    suite: 'conformance', protocol: 'exitcode', timeout: 120)
