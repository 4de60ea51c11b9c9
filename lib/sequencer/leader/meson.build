sequencer_leader_sources = files(
    'control/acceptances.cc', 'admission_control.cc', 'status/application_health.cc', 'application_listing.cc',
    'control/control_requests.cc', 'status/dispute_warnings.cc', 'feed_publisher.cc', 'feed_replays.cc',
    'application_queues.cc', 'work_budget.cc', 'gateway_limits.cc', 'recent_inboxes.cc', 'inbox_router.cc', 'leader_names.cc', 'progress_sender.cc', 'tenant_rules.cc',
    'leader.cc', 'leader_batches.cc', 'leader_replies.cc', 'leader_applications.cc', 'status/loop_watch.cc', 'eager_replicas.cc',
    'status/monitor.cc', 'status/monitor_retention.cc', 'openings.cc', 'control/operator_commands.cc', 'order_layer.cc',
    'status/placements.cc', 'status/replica_places.cc',
    'control/replica_instructions.cc', 'retention_handler.cc', 'status/retention_status.cc', 'sequencer_layer.cc',
    'status/service_warnings.cc', 'status/status.cc', 'leader_versions.cc', 'control/switch_checks.cc', 'control/switch_commands.cc',
    'control/switch_handler.cc', 'status/switch_status.cc', 'version_gate.cc', 'control/fault_verdict.cc', 'control/hand_over_vote.cc',
    'status/service_troubles.cc', 'control/switch_faults.cc', 'control/switch_halts.cc', 'control/switch_ways_out.cc', 'status/unchecked.cc',
    'control/ways_out.cc', 'control/given_command.cc', 'control/operator_wire.cc',
    'leader_latency.cc', 'status/latency_sampler.cc', 'status/latency_status.cc', 'status/monitor_latency.cc')

# All of the sequencer that runs in a member is one library, because its folders include the same headers.
sequencer_layer_sources = [sequencer_state_sources, sequencer_snapshots_sources, sequencer_places_sources, sequencer_retention_sources,
    sequencer_leader_sources]
sequencer_leader_deps = [sequencer_order_dep, cluster_member_dep]
sequencer_leader_lib = static_library('fulmar_sequencer_leader', sequencer_layer_sources,
    include_directories: lib_inc,
    dependencies: sequencer_leader_deps)
sequencer_leader_dep = declare_dependency(link_with: sequencer_leader_lib, include_directories: lib_inc,
    dependencies: sequencer_leader_deps)
