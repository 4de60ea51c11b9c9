# One application and one gateway in each language that is built. tests/lab/languages.py finds their commands in programs.json.
echo_cpp = executable('echo_cpp', 'echo.cc', dependencies: sequencer_runtime_dep, build_by_default: false)
echo_c = executable('echo_c', 'echo.c', dependencies: fulmar_c_dep, override_options: 'c_std=c99', build_by_default: false)
echo_programs = [echo_cpp, echo_c]
echo_commands = {'cpp': [echo_cpp.full_path()], 'c': [echo_c.full_path()]}
if with_python
    echo_programs += python_package
    echo_commands += {'python': ['env', 'PYTHONPATH=' + python_path, python_exe.full_path(), '-B', meson.current_source_dir() / 'echo.py']}
endif
if with_java
    echo_programs += custom_target('Echo.class', input: 'Echo.java', output: 'Echo.class', build_by_default: false,
        command: [javac_exe, '-cp', fulmar_jar, '-d', '@OUTDIR@', '@INPUT@'])
    echo_commands += {'java': [java_exe.full_path(), '-cp', fulmar_jar.full_path() + ':' + meson.current_build_dir(), 'Echo']}
endif
echo_lines = []
foreach language, command : echo_commands
    echo_lines += '"@0@": ["@1@"]'.format(language, '", "'.join(command))
endforeach
configure_file(input: 'programs.json.in', output: 'programs.json', configuration: {'COMMANDS': ', '.join(echo_lines)})
alias_target('echo-programs', echo_programs)
