# Few programs, as compiling and linking cost more than running; one test per source file.
unit_main = static_library('unit_main', 'main.cc', include_directories: root_inc, dependencies: doctest_dep, override_options: lightly_optimized)
# Only this unit knows where the clone is, so that the others come from the compiler's cache.
golden_directory = static_library('golden_directory', 'golden_directory.cc',
    cpp_args: '-DFULMAR_GOLDEN_DIR="' + meson.project_source_root() / 'tests/golden' + '"')
# Tests are many and run for a moment: optimizing them takes longer than it saves. The libraries are as users have them.
# doctest's fast assertions are one call each. An exception inside one fails the test case and ends it.
unit_dep = declare_dependency(link_with: [unit_main, golden_directory], include_directories: root_inc,
    dependencies: [doctest_dep, threads_dep, quick_link_dep],
    compile_args: ['-O0', '-DDOCTEST_CONFIG_SUPER_FAST_ASSERTS'])
# By name, which begins with the module's: 'files' of tests, other sources 'with' them, and 'deps'. Tests that count allocations or
# run under the thread sanitizer have groups of their own.
unit_groups = {}
foreach module : ['base', 'ring', 'sbe', 'wire', 'layout', 'port', 'config', 'observe', 'net', 'term', 'transport', 'client', 'agent',
        'drivers', 'archive', 'raft', 'cluster', 'cluster_services', 'archive_client', 'cluster_client', 'archive_server',
        'cluster_log', 'cluster_member', 'cluster_bridge', 'exchange', 'feed', 'sequencer', 'sequencer_leader', 'sequencer_places',
        'sequencer_retention', 'sequencer_client', 'sequencer_snapshots', 'restore', 'health', 'metrics', 'backup', 'doctor', 'secure', 'watch']
    subdir(module)
endforeach

# These groups are compiled as one unit, in this order, because they include the same headers. A program's name is also a suite, and
# scripts/test builds and runs them from the lowest layer up. A `using namespace` outside a namespace holds for all later files, so
# groups that have none come first. A group that is missing here replaces a function of the others, and is a program of its own.
unit_programs = {
    'transport': ['feed', 'layout', 'net', 'wire', 'base', 'port', 'observe', 'config', 'transport', 'term', 'ring'],
    'driver': ['agent', 'client', 'drivers', 'drivers processes'],
    'archive': ['archive_client', 'archive_server', 'archive'],
    'cores': ['raft', 'cluster_services', 'cluster', 'exchange', 'sequencer'],
    'clients': ['cluster_client', 'sequencer_client'],
    'member': ['cluster_bridge', 'sequencer_leader', 'sequencer_retention', 'sequencer_places', 'sequencer_snapshots',
        'sequencer_snapshots flow', 'cluster_log', 'cluster_member whole', 'cluster_member', 'cluster_member images'],
    'tools': ['health', 'metrics', 'settings', 'export', 'watch', 'backup', 'restore', 'sbe', 'doctor'],
    'threads': ['agent threads', 'drivers threads', 'drivers handles', 'drivers output', 'drivers workers', 'ring threads', 'client threads', 'observe threads'],
    'steady': ['secure', 'base steady', 'cluster_client steady', 'sequencer_client steady', 'exchange steady', 'cluster_log steady',
        'cluster steady', 'client steady', 'sequencer steady'],
}
program_of = {}
foreach name, groups : unit_programs
    sources = name == 'steady' ? files('allocations.cc') : []
    deps = [unit_dep]
    foreach group : groups
        sources += [unit_groups[group]['files'], unit_groups[group].get('with', [])]
        deps += unit_groups[group]['deps']
    endforeach
    program = executable(name + '_test', sources, dependencies: deps)
    foreach group : groups
        program_of += {group: [program, name]}
    endforeach
endforeach

# Under the address sanitizer, CI runs the suite `sanitized`, and scripts/check full all unit tests. CI leaves out the groups
# that handle no packets and write no log, and the tests that take half the time of all.
heavy_groups = ['health', 'metrics', 'export', 'watch', 'settings', 'doctor']
heavy_tests = ['archive recovery', 'cluster_log crash', 'cluster_member flushes', 'cluster_member member records',
    'cluster_member memory restart', 'cluster_member outcome', 'cluster_member pace', 'cluster_member two clusters',
    'exchange replicas', 'restore restore', 'sequencer_leader gateway shares']
fs = import('fs')
foreach group, what : unit_groups
    program = group in program_of ? program_of[group] : [executable(group.underscorify() + '_test', what['files'], what.get('with', []),
        dependencies: [unit_dep, what['deps']]), []]
    foreach file : what['files']
        name = group.split(' ')[0] + ' ' + fs.stem(file).replace('_test', '').replace('_', ' ')
        test(name, program[0], args: '--source-file=*' / fs.name(fs.parent(file)) / fs.name(file),
            suite: ['unit', program[1], name in heavy_tests or group in heavy_groups ? 'heavy' : 'sanitized'], protocol: 'exitcode', timeout: 120)
    endforeach
endforeach
# What the compiler does not say of sources that are compiled as one.
test('machine scripts', find_program('python3'), args: files('machine_scripts_test.py'), suite: 'unit',
    env: {'PYTHONPATH': meson.project_source_root() / 'scripts'})
test('setup without apt', find_program('python3'), args: files('setup_test.py'), suite: 'unit')
test('stages', find_program('python3'), args: ['-B', files('stages_test.py')], suite: 'unit',
    env: {'PYTHONPATH': meson.project_source_root() / 'scripts/checks'})
test('bench', find_program('python3'), args: ['-B', files('bench_test.py')], suite: 'unit',
    env: {'PYTHONPATH': ':'.join(harness_path, meson.project_source_root() / 'perf/bench')})
test('skipped cases', find_program('python3'), suite: 'unit',
    args: [files('skips_test.py'), executable('skipping_cases', 'skipping_cases.cc', dependencies: unit_dep)])
test('hidden names', find_program('python3'), args: [files('../../scripts/checks/unity.py'), meson.project_build_root()], suite: 'unit')
