# A developer's first minutes, the cluster file, and the Requester.
teller_load = executable('teller_load', link_args: main_is.format('teller_load'), kwargs: peer)
system_env.set('TELLER_LOAD', teller_load.full_path())
system_env.set('FULMAR_EXAMPLES', meson.project_build_root() / 'apps/examples')
foreach name : ['cluster_file', 'dev', 'requester', 'sealed', 'send', 'stored']
    test('system first steps ' + name.replace('_', ' '), system_python, args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, bank_exes, exchange_exes, book_exe, teller_load],
        timeout: 600, kwargs: patient)
endforeach
test('system first steps wake-ups', system_python, args: files('wake_ups.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, bank_exes], timeout: 300, kwargs: side_by_side)
