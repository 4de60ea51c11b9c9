# One application in all languages at once, and what each language costs.
judge_env = system_env
judge_env.set('ECHO_PROGRAMS', meson.project_build_root() / 'perf/languages/programs.json')
judge_needs = [fulmard_exe, fulmar_exe, fulmar_node_exe]

tally_cpp = executable('tally_cpp', 'tally.cc', dependencies: sequencer_runtime_dep, override_options: lightly_optimized,
    build_by_default: false)
tally_c = executable('tally_c', 'tally.c', dependencies: fulmar_c_dep, override_options: 'c_std=c99', build_by_default: false)
tallies = [tally_cpp, tally_c]
tally_commands = {'CPP': [tally_cpp.full_path()], 'C': [tally_c.full_path()]}
if with_python
    tallies += python_package
    tally_commands += {'PYTHON': ['env', 'PYTHONPATH=' + python_path, python_exe.full_path(), meson.current_source_dir() / 'tally.py']}
endif
if with_java
    tallies += custom_target('Tally.class', input: 'Tally.java', output: 'Tally.class', build_by_default: false,
        command: [javac_exe, '-cp', fulmar_jar, '-d', '@OUTDIR@', '@INPUT@'])
    # The heap is small, so that a replica can exhaust it. The other flags make the many starts cheaper.
    tally_commands += {'JAVA': [java_exe.full_path(), '-Xmx64m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1',
        '-cp', fulmar_jar.full_path() + ':' + meson.current_build_dir(), 'Tally']}
endif
foreach language, command : tally_commands
    judge_env.set('TALLY_' + language, command, separator: '\t')
endforeach
foreach name : ['Together', 'Apart']
    test('system languages ' + name.to_lower(), isolated, args: [files('judge.py'), name], env: judge_env,
        depends: [judge_needs, tallies], timeout: 600, kwargs: side_by_side)
endforeach
if not (with_python and with_java)
    test('system languages all built', find_program('sh'), suite: 'system',
        args: ['-c', 'echo "Python or Java is left out: run scripts/setup --bindings, and configure again"; exit 77'])
endif

# A sanitizer's own instructions and memory would be counted.
if get_option('b_sanitize') == 'none'
    crossing_env = judge_env
    crossing_env.set('PYTHONPATH', meson.project_source_root() / 'tests/lab')
    test('instructions of a crossing', isolated, args: files('../../../perf/instructions/crossing.py'), env: crossing_env,
        depends: [judge_needs, echo_programs], suite: 'perf', timeout: 300)
    test('system languages keep their memory', isolated, args: [files('../../lab/languages.py'), '--messages', '10000000'],
        env: judge_env, depends: [judge_needs, echo_programs], suite: ['system', 'long'], timeout: 1800)
endif
