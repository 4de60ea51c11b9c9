rustc_exe = find_program('rustc', required: false, version: '>=1.63')
if rustc_exe.found() and get_option('b_sanitize') == 'none'
    rust_env = system_env
    rust_programs = []
    c_library_dir = meson.project_build_root() / 'drivers/bindings/c'
    foreach name, source : {'total': '../../../drivers/bindings/rust/total.rs', 'probe': 'probe.rs'}
        rust_programs += custom_target('rust ' + name, input: source, output: name, build_by_default: false,
            depend_files: '../../../drivers/bindings/rust/fulmar.rs', depends: fulmar_c_lib,
            command: [rustc_exe, '--edition=2021', '-L', c_library_dir, '-C', 'link-arg=-Wl,-rpath,' + c_library_dir, '-o', '@OUTPUT@', '@INPUT@'])
        rust_env.set('RUST_' + name.to_upper(), rust_programs[-1].full_path())
    endforeach
    test('system rust', isolated, args: files('rust.py'), env: rust_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, rust_programs], timeout: 300, kwargs: side_by_side)
endif

# Cargo builds the crate during these tests, in their own folders. They install what has the tag devel.
if rustc_exe.found() and find_program('cargo', required: false).found() and get_option('b_sanitize') == 'none'
    crate_env = system_env
    crate_env.set('FULMAR_BUILD', meson.project_build_root())
    foreach name, classes : {'crate': ['Declarations', 'OwnTests'], 'projects': ['Projects']}
        test('bindings rust ' + name, isolated, args: [files('crate.py'), classes], env: crate_env,
            depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, fulmar_archive_exe, public_headers, fulmar_lib, fulmar_sequencer_lib,
                fulmar_driver_lib, fulmar_socket_driver_lib, fulmar_c_lib],
            timeout: 600, kwargs: side_by_side)
    endforeach
endif
