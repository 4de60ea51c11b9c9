# What the leader of a sequencer does about its writers, and how a cluster's clients reach it.
test('system writers', system_python, args: files('writers.py'), env: system_env,
    depends: [fulmard_exe, sequencer_peer, cluster_test_programs],
    suite: ['system', 'patient'], timeout: 300, is_parallel: true)
