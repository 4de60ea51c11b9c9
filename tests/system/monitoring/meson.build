# The status server, the metrics and the alert rules.
foreach name : ['alert_rules', 'http_limits', 'service_view']
    test('system ' + name.replace('_', ' '), system_python, args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, sequencer_peer], suite: ['system', 'patient'], timeout: 300, is_parallel: true)
endforeach
