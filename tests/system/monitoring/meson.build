# The status server, the metrics and the alert rules.
foreach name : ['http_limits']
    test('system ' + name.replace('_', ' '), system_python, args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe], suite: ['system', 'patient'], timeout: 300, is_parallel: true)
endforeach
