# The status server, the metrics and the alert rules.
foreach name : ['alert_rules', 'http_limits', 'https', 'link_troubles', 'service_view']
    test('system ' + name.replace('_', ' '), system_python, args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, sequencer_peer], suite: ['system', 'patient'], timeout: 300, is_parallel: true)
endforeach
trouble_peer = executable('trouble_peer', 'trouble_peer.cc', dependencies: [example_deps, watch_dep],
    override_options: 'optimization=0', build_by_default: false)
system_env.set('TROUBLE_PEER', trouble_peer.full_path())
test('system troubles', system_python, args: files('troubles.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe, sequencer_peer, trouble_peer], timeout: 300, kwargs: patient)
system_env.set('STEP_SERVICE', step_service.full_path())
test('system verdict', system_python, args: files('verdict.py'), env: system_env,
    depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, book_exe, step_service], timeout: 300, kwargs: patient)
test('system page', system_python, args: files('page.py'), env: system_env, timeout: 120, kwargs: side_by_side)
