# What members permit each role, and their sealed links to clients.
roles_peer = executable('roles_peer', link_args: main_is.format('roles_peer'), kwargs: peer)
system_env.set('ROLES_PEER', roles_peer.full_path())
foreach name : ['access', 'failover', 'logins', 'other_users', 'rights', 'rounds', 'starting', 'tenants', 'through_nat']
    test('system roles ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, fulmar_archive_exe, sequencer_peer, roles_peer],
        timeout: 300, kwargs: side_by_side)
endforeach
# It builds that release once, in the user's cache.
test('system roles failover with e29665a5', system_python,
    args: [files('failover.py'), 'e29665a5'], env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, fulmar_archive_exe, sequencer_peer, roles_peer],
    suite: ['system', 'long'], timeout: 1200, is_parallel: false)
