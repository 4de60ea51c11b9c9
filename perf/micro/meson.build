# One Google Benchmark program per line: name, sources, dependencies, optional peers to stand beside.
# They stay in the build directory, build/perf/micro, and are not installed. Made on demand, as few who build Fulmar
# run them: scripts/build -- micro.
micro_peer_args = []
micro_peer_deps = []
boost_dep = dependency('boost', required: false)
if boost_dep.found()
    micro_peer_args += '-DFULMAR_PEER_BOOST=1'
    micro_peer_deps += boost_dep
endif
foreach peer : [['readerwriterqueue/readerwriterqueue.h', 'READERWRITERQUEUE'], ['concurrentqueue/concurrentqueue.h', 'CONCURRENTQUEUE']]
    if cxx.has_header(peer[0])
        micro_peer_args += '-DFULMAR_PEER_' + peer[1] + '=1'
    endif
endforeach

micro_benchmarks = [
    ['ring_bench', ['ring_bench.cc'], [ring_dep, dpdk_dep] + micro_peer_deps, micro_peer_args],
    ['recording_bench', ['recording_bench.cc'], [archive_dep, storage_file_dep], []],
    ['storage_bench', ['storage_bench.cc'], [storage_file_dep], []],
    ['seal_bench', ['seal_bench.cc'], [cluster_dep], []],
    ['sbe_bench', ['sbe_bench.cc', 'sbe_kernels.cc'], [fulmar_dep], []],
]
micro_programs = []
if benchmark_dep.found()
    foreach bench : micro_benchmarks
        micro_programs += executable(bench[0], bench[1],
            include_directories: root_inc,
            dependencies: [bench[2], benchmark_dep, threads_dep],
            cpp_args: bench[3],
            build_by_default: false)
    endforeach
endif
# Counted by sbe_instructions and recording_instructions, not timed.
recording_calls_exe = executable('recording_calls', 'recording_calls.cc', include_directories: root_inc,
    dependencies: [archive_dep, client_dep])
# The floors under a leader and under kernel sockets, for scripts/bench.
micro_programs += executable('bare_leader', 'bare_leader.cc', dependencies: archive_dep, build_by_default: false)
micro_programs += executable('socket_relay', 'socket_relay.cc', dependencies: [base_dep, liburing_dep], build_by_default: false)
micro_programs += executable('sbe_calls', 'sbe_calls.cc', 'sbe_kernels.cc', include_directories: root_inc,
    dependencies: fulmar_dep, build_by_default: false)
alias_target('micro', micro_programs)
