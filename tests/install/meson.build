# Programs outside the checkout, built with what others use of it. A sanitizer's libraries need a program built like them.
if get_option('b_sanitize') == 'none'
    install_env = {'FULMARD': fulmard_exe.full_path(), 'FULMAR_BUILD': meson.project_build_root(), 'PYTHONDONTWRITEBYTECODE': '1',
        'PYTHONPATH': harness_path}
    test('system installed', isolated, args: files('installed.py'), env: install_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, public_headers, fulmar_lib, fulmar_sequencer_lib, fulmar_driver_lib,
            fulmar_socket_driver_lib, fulmar_c_lib],
        timeout: 300, kwargs: side_by_side)
    test('system unpacked', isolated, args: files('unpacked.py'),
        env: install_env + {'PYTHONPATH': meson.project_source_root() / 'scripts/packaging'},
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe], timeout: 400, kwargs: side_by_side)
    test('system subproject parts', find_program('python3'), args: files('subproject_parts.py'), env: install_env,
        suite: 'system', timeout: 180)
    test('system subproject', find_program('python3'), args: files('subproject.py'), env: install_env, depends: fulmard_exe,
        suite: 'long', timeout: 1800, is_parallel: false)
endif
test('system services', isolated, args: files('services.py'),
    env: {'FULMARD': fulmard_exe.full_path(), 'FULMAR_ARCHIVE': fulmar_archive_exe.full_path(), 'FULMAR_NODE': fulmar_node_exe.full_path(),
        'FULMAR_TEST_SLOW': get_option('b_sanitize') == 'none' ? '1' : '5', 'PYTHONDONTWRITEBYTECODE': '1'},
    depends: [fulmard_exe, fulmar_archive_exe, fulmar_node_exe], timeout: 120, kwargs: side_by_side)
