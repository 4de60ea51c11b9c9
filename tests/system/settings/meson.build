# Files and settings as people write them, and outputs that nobody reads.
settings_env = system_env
settings_env.set('FULMAR_EXAMPLES', meson.project_build_root() / 'apps' / 'examples')
foreach name : ['as_typed', 'input_limits', 'mistakes', 'unread_output']
    test('system settings ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: settings_env, depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe, exchange_exes, counter_client_exe],
        suite: ['system', 'patient'], timeout: 300, is_parallel: true)
endforeach
