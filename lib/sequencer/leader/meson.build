sequencer_leader_sources = files(
    'acceptances.cc',
    'admission_control.cc', 'application_health.cc', 'application_listing.cc', 'control_requests.cc', 'dispute_warnings.cc',
    'feed_publisher.cc', 'feed_replays.cc', 'gateway_shares.cc', 'leader.cc', 'leader_batches.cc', 'leader_replies.cc',
    'leader_applications.cc', 'loop_watch.cc', 'eager_replicas.cc',
    'monitor.cc', 'monitor_retention.cc', 'openings.cc', 'operator_commands.cc', 'order_layer.cc', 'placements.cc', 'replica_instructions.cc',
    'retention_desk.cc', 'retention_status.cc', 'sequencer_layer.cc', 'service_warnings.cc', 'status.cc',
    'leader_versions.cc', 'switch_checks.cc', 'switch_commands.cc', 'switch_desk.cc', 'switch_status.cc', 'version_gate.cc',
    'fault_verdict.cc', 'hand_over_vote.cc', 'service_troubles.cc', 'switch_faults.cc', 'switch_ways_out.cc', 'unchecked.cc', 'ways_out.cc')

# All of the sequencer that runs in a member is one library, because its folders include the same headers.
sequencer_layer_sources = [sequencer_state_sources, sequencer_snapshots_sources, sequencer_places_sources, sequencer_retention_sources,
    sequencer_leader_sources]
sequencer_leader_deps = [sequencer_order_dep, cluster_member_dep]
sequencer_leader_lib = static_library('fulmar_sequencer_leader', sequencer_layer_sources,
    include_directories: lib_inc,
    dependencies: sequencer_leader_deps)
sequencer_leader_dep = declare_dependency(link_with: sequencer_leader_lib, include_directories: lib_inc,
    dependencies: sequencer_leader_deps)
