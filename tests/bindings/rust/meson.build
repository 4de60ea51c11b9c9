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
