# Sealed links between two drivers.
foreach name : ['bad_datagrams', 'by_the_page', 'core_files', 'files', 'lifetimes', 'refusals']
    test('system links ' + name.replace('_', ' '), system_python,
        args: files(name + '.py'), env: system_env, depends: [fulmard_exe, fulmar_exe, clock_shift],
        timeout: 300, kwargs: side_by_side)
endforeach
test('secure vectors', executable('link_vectors_test', 'vectors_test.cc', dependencies: [unit_dep, secure_dir_dep]),
    suite: ['unit', 'sanitized'])
if has_ipsec_mb
    wrong_cipher = shared_module('wrong_cipher', 'wrong_cipher.cc', name_prefix: '', gnu_symbol_visibility: 'default')
    ciphers_env = system_env
    ciphers_env.set('WRONG_CIPHER', wrong_cipher.full_path())
    test('system links ciphers', system_python, args: files('ciphers.py'), env: ciphers_env,
        depends: [fulmard_exe, fulmar_exe, wrong_cipher], timeout: 300, kwargs: side_by_side)
endif
