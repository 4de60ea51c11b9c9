if not with_python
    subdir_done()
endif
python_test_env = {
    'FULMARD': fulmard_exe.full_path(), 'FULMAR_ARCHIVE': fulmar_archive_exe.full_path(),
    'FULMAR': fulmar_exe.full_path(), 'FULMAR_NODE': fulmar_node_exe.full_path(), 'FULMAR_TEST_SLOW': '1',
    'PYTHONPATH': python_path, 'PYTHONDONTWRITEBYTECODE': '1',
    'WHEEL': python_wheel.full_path()}
python_test = {'env': python_test_env, 'timeout': 300}
foreach name : ['benches', 'bookmarks', 'gateways', 'replicas', 'sealed', 'streams']
    test('bindings python ' + name, isolated, args: files('python_' + name + '.py'),
        depends: [python_package, fulmard_exe, fulmar_exe, fulmar_node_exe, fulmar_archive_exe], kwargs: python_test + side_by_side)
endforeach
test('bindings python wheel', isolated, args: [files('python_installing.py'), 'Wheel'],
    depends: [python_wheel, fulmar_exe, fulmar_node_exe], kwargs: python_test + side_by_side)
test('bindings python pauses', isolated, args: files('python_pauses.py'),
    depends: [python_package, fulmar_exe, fulmar_node_exe], suite: 'long', kwargs: python_test)
# It compiles the libraries again.
test('bindings python git', isolated, args: [files('python_installing.py'), 'Git'], env: python_test_env, suite: 'long',
    timeout: 3600)
