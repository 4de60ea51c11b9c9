# The client with which scripts/bench loads NATS JetStream.
nats_dep = dependency('libnats', method: 'pkg-config', required: false)
if nats_dep.found()
    jetstream_load = executable('jetstream_load', 'jetstream_load.cc', dependencies: [perf_core_dep, nats_dep], build_by_default: false)
endif
alias_target('peer-programs', nats_dep.found() ? jetstream_load : fulmar_perf_exe)
