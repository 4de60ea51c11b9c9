# Rules for new lines (scripts/checks/new_lines.py), as tests, so that CI counts them.
lint_env = {'PYTHONDONTWRITEBYTECODE': '1'}
test('lint tidy', find_program('python3'), args: [files('../../scripts/checks/tidy.py'), meson.project_build_root()],
    env: lint_env, suite: 'lint', timeout: 3600, priority: 1)
# These need no build, so their stage begins with them.
of_sources = ['lint', 'sources']
test('lint format', find_program('../../scripts/format'), args: '--check', suite: of_sources, timeout: 300)
foreach rule : ['shell', 'python', 'imports', 'types', 'package', 'java', 'rust']
    test('lint ' + rule, find_program('python3'), args: [files('../../scripts/checks/lint.py'), rule],
        env: lint_env, suite: of_sources, timeout: 300)
endforeach
# A module includes only those below it, and each SYNC mark has both of its ends.
foreach rule : ['layers', 'sync']
    test('lint ' + rule, find_program('python3'), args: files('../../scripts/checks' / rule + '.py'), env: lint_env, suite: of_sources,
        timeout: 120)
endforeach
# A setting that nobody reads would change nothing.
test('lint settings', find_program('python3'), args: files('../../scripts/checks/settings.py'), env: lint_env, suite: of_sources)
# The public headers take nothing new from the inner modules.
test('lint public interface', find_program('python3'), args: files('../../scripts/checks/public_interface.py'), env: lint_env,
    suite: of_sources)
# Each public name has a comment, and the API reference has no broken link.
test('lint api reference', find_program('python3'), args: [files('../../scripts/packaging/api_reference.py'), '--check'], env: lint_env,
    suite: of_sources, timeout: 120)
# Pages and the texts that users read avoid a few words that are always wrong.
test('lint wording', find_program('python3'), args: files('../../scripts/checks/wording.py'), env: lint_env, suite: of_sources,
    timeout: 120)
# No program makes a file for other users.
test('lint modes', find_program('python3'), args: files('../../scripts/checks/modes.py'), env: lint_env, suite: of_sources)
# No program decides by an error's words.
test('lint error words', find_program('python3'), args: files('../../scripts/checks/error_words.py'), env: lint_env, suite: of_sources)
# The READMEs list each decision, folder and schema.
test('lint index', find_program('python3'), args: files('../../scripts/checks/index.py'), env: lint_env, suite: of_sources,
    timeout: 120)
# Each test is in a stage, and few run alone.
test('lint tiers', find_program('python3'), args: [files('../../scripts/checks/stages.py'), 'check', meson.project_build_root()],
    env: lint_env, suite: of_sources)
# Each lab has a short form, which scripts/check full runs.
test('lint labs', find_program('python3'), args: files('../../scripts/checks/labs.py'), env: lint_env, suite: of_sources)
# Programs that were built for an earlier C library work with this one.
abi_check = files('../../scripts/checks/abi.py')
test('lint abi', find_program('python3'), args: [abi_check, fulmar_c_lib], env: lint_env, suite: 'lint', timeout: 120)
test('lint abi plants', find_program('python3'), args: [abi_check, '--self-test'], env: lint_env, suite: 'lint', timeout: 120)
# What serves only tests and benchmarks is not installed.
test('lint doubles', find_program('python3'),
    args: [files('../../scripts/checks/doubles.py'), meson.project_build_root(),
        frame_queue_lib, heap_memory_map_lib, packet_loop_lib, storage_memory_lib],
    depends: [fulmard_exe, fulmar_archive_exe, fulmar_node_exe, fulmar_exe, fulmar_perf_exe,
        fulmar_lib, fulmar_sequencer_lib, fulmar_driver_lib, fulmar_socket_driver_lib, fulmar_c_lib],
    env: lint_env, suite: 'lint', timeout: 120)
