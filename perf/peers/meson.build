# The clients with which scripts/bench loads a topic and NATS JetStream.
peer_programs = [executable('topic_load', 'topic_load.cc', dependencies: [perf_core_dep, client_runtime_dep], build_by_default: false)]
nats_dep = dependency('libnats', method: 'pkg-config', required: false)
foreach name : nats_dep.found() ? ['jetstream_load', 'jetstream_topic_load'] : []
    peer_programs += executable(name, name + '.cc', dependencies: [perf_core_dep, nats_dep], build_by_default: false)
endforeach
alias_target('peer-programs', peer_programs)
