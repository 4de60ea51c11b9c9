# Daemons that are stopped while clients are connected.
test('system endings', system_python, args: files('with_clients.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe],
    suite: ['system', 'patient'], timeout: 600, is_parallel: true)
# Children that end while their parents go on.
forking = executable('forking', 'forking.cc', dependencies: [driver_runtime_dep, sequencer_runtime_dep], build_by_default: false,
    override_options: lightly_optimized)
system_env.set('FORKING', forking.full_path())
test('system forks', system_python, args: files('forks.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe, forking],
    suite: ['system', 'patient'], timeout: 600, is_parallel: true)
# Images and recordings that an outage could end.
test('system outages', system_python, args: files('outages.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe], suite: ['system', 'patient'], timeout: 300, is_parallel: true)
