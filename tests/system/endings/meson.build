# Daemons that are stopped while clients are connected.
test('system endings', system_python, args: files('with_clients.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe],
    suite: ['system', 'patient'], timeout: 600, is_parallel: true)
