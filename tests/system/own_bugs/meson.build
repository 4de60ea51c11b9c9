# Applications that have bugs of their own.
book_exe = executable('book', link_args: main_is.format('book'), kwargs: peer)
system_env.set('BOOK', book_exe.full_path())
pair_exe = executable('pair', link_args: main_is.format('pair'), kwargs: peer)
system_env.set('PAIR', pair_exe.full_path())
foreach name : [
    'apart',
    'stored',
    'checked_snapshots',
    'accepted',
    'authors',
    'damaged_states',
    'parking',
    'running_hashes',
    'ways_back',
]
    test('system own bugs ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: system_env, depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, book_exe, pair_exe],
        timeout: 600, kwargs: patient)
endforeach
