# Small worlds written down by hand, on the simulator's cores and clocks.
scenarios = {
    'scenario': ['dead_client', 'images', 'joining', 'network', 'paths', 'quorum', 'stall'],
    'scenario feed': ['end_check', 'feed', 'locator_leader', 'visit', 'visit_transfer'],
    'scenario sequencer': ['eager', 'operator', 'requester', 'wrong_state', 'latency', 'standby', 'locator', 'sending'],
    'scenario inbox': ['inbox_counts', 'inbox_delivery', 'inbox_faults', 'inbox_names'],
}
scenario_sources = []
foreach name, scenes : scenarios
    foreach scene : scenes
        scenario_sources += scene + '_test.cc'
    endforeach
endforeach
scenario_exe = executable('scenario_test', scenario_sources,
    link_with: sim_profiles, dependencies: [sim_world_dep, operator_client_dep, cluster_services_dep, unit_dep])
foreach name, scenes : scenarios
    test(name, scenario_exe, args: '--source-file=*/' + '_test.cc,*/'.join(scenes) + '_test.cc',
        suite: 'scenario', protocol: 'exitcode', timeout: 120)
endforeach
