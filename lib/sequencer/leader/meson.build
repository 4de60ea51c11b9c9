sequencer_leader_sources = files(
    'application_health.cc', 'batch_intake.cc', 'control_requests.cc', 'dispute_warnings.cc', 'feed_publisher.cc',
    'feed_replays.cc', 'gateway_shares.cc', 'input_guard.cc', 'leader.cc', 'leader_batches.cc', 'leader_replies.cc',
    'monitor.cc', 'openings.cc', 'replica_instructions.cc', 'service_warnings.cc', 'status.cc')
