# Operators' commands, and what the status tells them.
foreach name : ['lost_disks', 'lost_ingress', 'member_commands', 'reloading', 'remote_commands', 'remote_status',
    'secure_folder', 'sequencer_commands', 'site_certificates', 'site_deploying', 'site_description', 'site_folder', 'supervised',
    'two_clusters', 'zone_moves']
    test('system operators ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, fulmar_archive_exe, sequencer_peer],
        suite: ['system', 'patient'], timeout: 300, is_parallel: true)
endforeach
test('system operators site takeover', system_python, args: files('site_takeover.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, bank_exes], suite: ['system', 'patient'], timeout: 300)
test('system operators site platforms', system_python, args: files('site_platforms.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe], suite: ['system', 'patient'], timeout: 300)
test('system operators securing', system_python, args: [files('../../lab/securing.py'), '--json'], env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, sequencer_peer], suite: ['system', 'long'], timeout: 900, is_parallel: false)
test('system operators site life', system_python, args: files('site_life.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, bank_exes], suite: ['system', 'long'], timeout: 900)
test('system operators measuring', system_python, args: files('measuring.py'), env: system_env,
    depends: [fulmar_exe, fulmar_node_exe, fulmar_perf_exe, bank_exes], timeout: 300, kwargs: side_by_side)
