sequencer_bench_sources = files(
    'bench_group.cc', 'bench_log.cc', 'bench_switches.cc', 'sequencer_bench.cc')
sequencer_bench_deps = [sequencer_application_dep]
sequencer_bench_lib = static_library('fulmar_sequencer_bench', sequencer_bench_sources,
    include_directories: lib_inc,
    dependencies: sequencer_bench_deps,
    build_by_default: not is_part)
sequencer_bench_dep = declare_dependency(link_with: sequencer_bench_lib, include_directories: lib_inc,
    dependencies: sequencer_bench_deps)
