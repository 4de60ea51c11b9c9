# Files and settings as people write them, and outputs that nobody reads.
foreach name : ['as_typed', 'unread_output']
    test('system settings ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: system_env, depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe],
        suite: ['system', 'patient'], timeout: 300, is_parallel: true)
endforeach
