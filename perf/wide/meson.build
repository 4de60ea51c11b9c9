# The programs of the matrix, in each language that is built. perf/bench/wide.py finds their commands in programs.json.
wide_cpp = executable('jobs_cpp', 'jobs.cc', include_directories: root_inc, dependencies: sequencer_runtime_dep, build_by_default: false)
wide_bare = executable('bare', 'bare.cc', include_directories: root_inc, dependencies: dependency('threads'), build_by_default: false)
wide_c = executable('jobs_c', 'jobs.c', dependencies: fulmar_c_dep, build_by_default: false)
wide_programs = [wide_cpp, wide_bare, wide_c]
wide_commands = {'bare': [wide_bare.full_path()], 'cpp': [wide_cpp.full_path()], 'c': [wide_c.full_path()]}
if with_python
    wide_commands += {'python': ['env', 'PYTHONPATH=' + python_path, python_exe.full_path(), '-B', meson.current_source_dir() / 'jobs.py']}
endif
if with_java
    wide_programs += custom_target('Jobs.class', input: 'Jobs.java', output: 'Jobs.class', build_by_default: false,
        command: [javac_exe, '-cp', fulmar_jar, '-d', '@OUTDIR@', '@INPUT@'])
    wide_commands += {'java': [java_exe.full_path(), '-cp', fulmar_jar.full_path() + ':' + meson.current_build_dir(), 'Jobs']}
endif
wide_rustc = find_program('rustc', required: false, version: '>=1.63')
if wide_rustc.found() and get_option('b_sanitize') == 'none'
    wide_library_dir = meson.project_build_root() / 'drivers/bindings/c'
    wide_rust = [wide_rustc, '--edition=2021', '-Copt-level=3', '-L', wide_library_dir, '-o', '@OUTPUT@', '@INPUT@']
    wide_crate = custom_target('libfulmar.rlib', input: '../../drivers/bindings/rust/src/lib.rs', output: 'libfulmar.rlib',
        depfile: 'libfulmar.d', depends: fulmar_c_lib, build_by_default: false,
        command: [wide_rust, '--crate-name=fulmar', '--crate-type=rlib', '-lfulmar_c', '--emit=link,dep-info=@DEPFILE@'])
    wide_programs += custom_target('jobs_rust', input: 'rust/src/main.rs', output: 'jobs_rust', depends: wide_crate, build_by_default: false,
        command: [wide_rust, '--extern', 'fulmar=' + wide_crate.full_path(), '-Clink-arg=-Wl,-rpath,' + wide_library_dir])
    wide_commands += {'rust': [wide_programs[-1].full_path()]}
endif
wide_lines = []
foreach language, command : wide_commands
    wide_lines += '"@0@": ["@1@"]'.format(language, '", "'.join(command))
endforeach
configure_file(input: '../languages/programs.json.in', output: 'programs.json', configuration: {'COMMANDS': ', '.join(wide_lines)})
alias_target('wide-programs', wide_programs, echo_programs)
