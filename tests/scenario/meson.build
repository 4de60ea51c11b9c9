# Small worlds written down by hand, on the simulator's cores and clocks.
test('scenario',
    executable('scenario_test', 'dead_client_test.cc', 'images_test.cc', 'joining_test.cc', 'network_test.cc', 'paths_test.cc', 'quorum_test.cc', 'stall_test.cc',
        dependencies: [sim_world_dep, unit_dep]),
    suite: 'scenario', protocol: 'exitcode', timeout: 120)
test('scenario feed',
    executable('feed_scenario_test', 'end_check_test.cc', 'feed_test.cc', 'visit_test.cc', 'visit_transfer_test.cc',
        dependencies: [sim_world_dep, sequencer_client_dep, sequencer_leader_dep, storage_memory_dep, unit_dep]),
    suite: 'scenario', protocol: 'exitcode', timeout: 120)
test('scenario sequencer',
    executable('sequencer_scenario_test', 'eager_test.cc', 'operator_test.cc', 'requester_test.cc', 'wrong_state_test.cc',
        link_with: sim_profiles, dependencies: [sim_world_dep, operator_client_dep, cluster_services_dep, unit_dep]),
    suite: 'scenario', protocol: 'exitcode', timeout: 120)
