# The commands of the pages build, install and run everything, so they need a complete build.
if get_option('b_sanitize') == 'none'
    readme_options = {
        'env': {'FULMAR_BUILD': meson.project_build_root(), 'PYTHONDONTWRITEBYTECODE': '1',
            'PYTHONPATH': ':'.join(harness_path, meson.project_source_root() / 'scripts/packaging')},
        'depends': [fulmard_exe, fulmar_exe, fulmar_archive_exe, fulmar_node_exe, fulmar_perf_exe, simulate, exchange_exes],
        'suite': 'system',
        'timeout': 1900,
    }
    readme_python = find_program('python3')
    # This one runs ninja in the build, so it runs alone. The others have their own namespaces.
    test('readme', readme_python, args: [files('readme.py'), 'Text', 'Checkout'], is_parallel: false, kwargs: readme_options)
    test('readme programs', readme_python, args: [files('readme.py'), 'Programs'], kwargs: readme_options)
    test('readme bypass', readme_python, args: [files('readme.py'), 'Bypass'], priority: 1, kwargs: readme_options)
    test('readme commands', readme_python, args: [files('readme.py'), 'Commands'], priority: 1, kwargs: readme_options)
    test('readme guide', readme_python, args: files('guide.py'), priority: 1, kwargs: readme_options)
    test('readme rounds', readme_python, args: files('rounds.py'),
        kwargs: readme_options + {'suite': 'long', 'depends': [fulmard_exe, fulmar_exe, fulmar_node_exe, bank_exes]})
    test('readme hello', hello_exe, kwargs: patient)
    test('demo stream', find_program('../../scripts/demo'), args: ['stream', '--json'], depends: link_probe_exe, suite: 'system', timeout: 300,
        is_parallel: false)
    test('demo', find_program('../../scripts/demo'), args: '--json', suite: 'long', timeout: 600, is_parallel: false)
endif
