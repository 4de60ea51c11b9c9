# What is kept, where, and how it comes back.
visits_peer = executable('visits_peer', link_args: main_is.format('visits_peer'), kwargs: peer)
system_env.set('VISITS_PEER', visits_peer.full_path())
test('system history visits', system_python, args: files('visits.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, sequencer_peer, visits_peer],
    timeout: 300, kwargs: side_by_side)
system_env.set('STATE_PEER', state_peer.full_path())
test('system history replica', system_python, args: files('replica.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, state_peer], timeout: 300, kwargs: side_by_side)
test('system history levels', system_python, args: files('levels.py'), env: system_env,
    depends: [fulmar_exe, fulmar_node_exe], suite: 'system', timeout: 300, is_parallel: true)
test('system history keeper', system_python, args: files('keeper.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, state_peer], timeout: 300, priority: 1, kwargs: side_by_side)
system_env.set('PLACE_PEER', place_peer.full_path())
test('system history finder', system_python, args: files('finder.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, state_peer, place_peer], timeout: 300, kwargs: side_by_side)
test('system history claims', system_python, args: files('claims.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, state_peer], timeout: 300, kwargs: side_by_side)
system_env.set('RESTORE_PEER', restore_peer.full_path())
foreach name : ['export', 'restore']
    test('system history ' + name, system_python, args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, name == 'export' ? [restore_peer, sequencer_peer] : []], timeout: 300, kwargs: side_by_side)
endforeach
test('system history restore points', system_python, args: [files('../../lab/restore_points.py'), '--json', '--rounds', '3'],
    env: system_env, depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, restore_peer],
    timeout: 300, kwargs: costly)
test('system history backup', system_python, args: files('backup.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, state_peer], timeout: 300, priority: 1, kwargs: side_by_side)
disk_faults = shared_module('disk_faults', 'disk_faults.cc', name_prefix: '', build_by_default: false)
system_env.set('DISK_FAULTS_LIBRARY', disk_faults.full_path())
test('system history disks', system_python, args: files('disks.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, disk_faults], timeout: 300, kwargs: side_by_side)
test('system history stored', system_python, args: files('stored.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, sequencer_peer], suite: 'system', timeout: 300, is_parallel: true)
test('system history joining', system_python, args: files('joining.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe], suite: 'system', timeout: 300, is_parallel: true)
