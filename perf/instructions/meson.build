counted_build_args = ['-DFULMAR_COMPILER="' + cxx.get_id() + ' ' + cxx.version() + '"',
    '-DFULMAR_OPTIONS="-O' + get_option('optimization') + ' unity ' + get_option('unity') + '"']
# How many instructions a message takes on each hot path, by callgrind, against baseline.json.
hot_paths_exe = executable('hot_paths', 'cluster_calls.cc', 'idle_calls.cc', 'lone_calls.cc', 'main.cc', 'ring_calls.cc', 'sequencer_calls.cc', 'series_calls.cc', 'stream_calls.cc',
    cpp_args: counted_build_args,
    include_directories: [lib_inc, root_inc],
    dependencies: [agent_dep, backup_dep, client_dep, sequencer_leader_dep, cluster_client_dep, cluster_services_dep, sequencer_runtime_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep, storage_memory_dep])
# The calls of drivers and clients that have fixed bounds, which gates.py knows.
gated_paths_exe = executable('gated_paths', 'batch_calls.cc', 'gates_main.cc', 'turn_calls.cc',
    cpp_args: counted_build_args,
    include_directories: [lib_inc, root_inc],
    dependencies: [agent_dep, client_dep, memory_map_dep, heap_memory_map_dep, packet_loop_dep])
# The turns of a sequencer's parties in their steady state.
steady_turns_exe = executable('steady_turns', 'steady_turns.cc',
    cpp_args: counted_build_args,
    include_directories: [lib_inc, root_inc],
    dependencies: [agent_dep, backup_dep, client_dep, operator_client_dep, cluster_services_dep, sequencer_runtime_dep, memory_map_dep,
        heap_memory_map_dep, packet_loop_dep, storage_memory_dep])
# The example exchange compares its state.
comparison_calls_exe = executable('comparison_calls', 'comparison_calls.cc', dependencies: [exchange_dep, sequencer_application_dep])
# A sanitizer's own instructions would be counted, and cannot run below callgrind.
if get_option('b_sanitize') == 'none'
    test('instructions in series', find_program('python3'), args: ['-B', files('series.py'), hot_paths_exe],
        suite: 'perf', timeout: 300)
    test('instructions', find_program('python3'), args: [files('count.py'), hot_paths_exe, recording_calls_exe],
        suite: 'perf', timeout: 300)
    test('instruction gates', find_program('python3'), args: ['-B', files('gates.py'), gated_paths_exe],
        suite: 'perf', timeout: 300)
    test('instructions of the longest turns', find_program('python3'), args: ['-B', files('steady_turns.py'), steady_turns_exe],
        suite: 'perf', timeout: 300)
    test('instructions of a comparison', find_program('python3'), args: ['-B', files('comparison.py'), comparison_calls_exe],
        suite: 'perf', timeout: 300)
endif
# An echo over memif through the public interface, against fixed limits.
if find_program('valgrind', required: false).found() and cxx.has_header('valgrind/callgrind.h') and get_option('b_sanitize') == 'none'
    echo_calls_exe = executable('echo_calls', 'echo_calls.cc', dependencies: [driver_runtime_dep, dpdk_dep])
    test('instructions echo', find_program('python3'), args: [files('echo.py'), echo_calls_exe], suite: 'perf', timeout: 300)
    foreach cipher : has_ipsec_mb ? ['auto', 'openssl'] : ['openssl']
        test('instructions sealed echo' + (cipher == 'auto' ? '' : ' openssl'), find_program('python3'),
            args: ['-B', files('sealed_echo.py'), echo_calls_exe, '--cipher', cipher], suite: 'perf', timeout: 300)
    endforeach
endif
