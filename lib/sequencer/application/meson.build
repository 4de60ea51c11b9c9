sequencer_application_sources = files(
    'application_host.cc', 'call_guard.cc', 'comparison.cc', 'divergence.cc', 'group_agreement.cc', 'host_load.cc', 'host_snapshot.cc',
    'pipeline.cc', 'pipeline_state.cc', 'replica.cc', 'service_application.cc', 'snapshot_reader.cc', 'state_comparison.cc',
    'tape_player.cc', 'timers.cc', 'version_rules.cc')
sequencer_application_deps = [sequencer_order_dep]
sequencer_application_lib = static_library('fulmar_sequencer_application', sequencer_application_sources,
    include_directories: lib_inc,
    dependencies: sequencer_application_deps,
    build_by_default: not is_part)
sequencer_application_dep = declare_dependency(link_with: sequencer_application_lib, include_directories: lib_inc,
    dependencies: sequencer_application_deps)
