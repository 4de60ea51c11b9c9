sequencer_retention_sources = files(
    'attendees.cc', 'holders.cc', 'log_limits.cc', 'registrar.cc', 'release.cc', 'retention.cc', 'retention_alarms.cc',
    'snapshot_asks.cc', 'starts.cc', 'thinning.cc')
sequencer_retention_deps = [sequencer_order_dep, cluster_dep]
sequencer_retention_lib = static_library('fulmar_sequencer_retention', sequencer_retention_sources,
    include_directories: lib_inc,
    dependencies: sequencer_retention_deps)
sequencer_retention_dep = declare_dependency(link_with: sequencer_retention_lib, include_directories: lib_inc,
    dependencies: sequencer_retention_deps)
