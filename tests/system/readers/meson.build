# Gateways and replicas that are slow, early, or far from the members.
readers_peer = executable('readers_peer', link_args: main_is.format('readers_peer'), kwargs: peer)
system_env.set('READERS_PEER', readers_peer.full_path())
foreach name : ['limits', 'present', 'waiting']
    test('system readers ' + name, system_python,
        args: files(name + '.py'), env: system_env, depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, readers_peer],
        timeout: 600, kwargs: name == 'waiting' ? patient : side_by_side)
endforeach
