sequencer_retention_sources = files(
    'registered_replicas.cc', 'doubts.cc', 'holders.cc', 'log_limits.cc', 'registrar.cc', 'release.cc', 'replica_pace.cc',
    'retention.cc', 'retention_alarms.cc', 'snapshot_asks.cc', 'starts.cc', 'thinning.cc')
