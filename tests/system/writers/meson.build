# What the leader of a sequencer does about its writers, and how a cluster's clients reach it.
test('system writers', system_python, args: files('writers.py'), env: system_env,
    depends: [fulmard_exe, sequencer_peer, cluster_test_programs],
    suite: ['system', 'patient'], timeout: 300, is_parallel: true)

connect_peer = executable('connect_peer', link_args: main_is.format('connect_peer'), kwargs: peer)
system_env.set('CONNECT_PEER', connect_peer.full_path())
test('system remote clients', system_python, args: files('remote_clients.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, connect_peer, cluster_test_programs],
    suite: ['system', 'patient'], timeout: 300, is_parallel: true)
test('system nat', system_python, args: files('../nat.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, fulmar_archive_exe, sequencer_peer, connect_peer], timeout: 300, kwargs: side_by_side)
