# Small worlds written down by hand, on the simulator's cores and clocks.
test('scenario',
    executable('scenario_test', 'dead_client_test.cc', 'images_test.cc', 'joining_test.cc', 'network_test.cc', 'paths_test.cc', 'quorum_test.cc', 'stall_test.cc',
        dependencies: [sim_world_dep, unit_dep]),
    suite: 'scenario', protocol: 'exitcode', timeout: 120)
test('scenario feed',
    executable('feed_scenario_test', 'end_check_test.cc', 'feed_test.cc', 'locator_leader_test.cc', 'visit_test.cc',
        'visit_transfer_test.cc',
        dependencies: [sim_world_dep, sequencer_client_dep, sequencer_leader_dep, storage_memory_dep, unit_dep]),
    suite: 'scenario', protocol: 'exitcode', timeout: 120)
sequencer_scenarios = executable('sequencer_scenario_test', 'eager_test.cc', 'operator_test.cc', 'requester_test.cc', 'wrong_state_test.cc',
    'latency_test.cc', 'standby_test.cc', 'inbox_counts_test.cc', 'inbox_delivery_test.cc', 'inbox_faults_test.cc', 'inbox_names_test.cc',
    'locator_test.cc', 'sending_test.cc',
    link_with: sim_profiles, dependencies: [sim_world_dep, operator_client_dep, cluster_services_dep, unit_dep])
test('scenario sequencer', sequencer_scenarios, args: '--source-file-exclude=*/inbox_*_test.cc',
    suite: 'scenario', protocol: 'exitcode', timeout: 120)
test('scenario inbox', sequencer_scenarios, args: '--source-file=*/inbox_*_test.cc',
    suite: 'scenario', protocol: 'exitcode', timeout: 120)
