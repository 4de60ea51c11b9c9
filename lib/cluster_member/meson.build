cluster_member_sources = files(
    'busy_images.cc', 'catchup_server.cc', 'channels.cc', 'client_connects.cc', 'client_service.cc', 'client_sessions.cc',
    'consensus_links.cc', 'egress.cc', 'file_fetch.cc', 'file_server.cc', 'ingress.cc', 'leader_transfer.cc', 'log_appender.cc',
    'log_appender_records.cc',
    'log_follower.cc', 'log_publisher.cc', 'log_replay.cc', 'log_streams.cc', 'member.cc', 'member_counters.cc',
    'member_leading.cc', 'member_opening.cc', 'member_operators.cc', 'member_rest.cc', 'member_snapshots.cc', 'member_view.cc',
    'member_slices.cc', 'member_zones.cc', 'standby_copy.cc',
    'membership_steps.cc', 'operator_desk.cc', 'peers.cc', 'pending_reads.cc', 'snapshot_fetch.cc', 'snapshot_keeper.cc',
    'snapshot_keeper_fetch.cc', 'snapshot_keeper_purge.cc', 'subscription_group.cc', 'succession.cc', 'tenants.cc',
    'health/backup_health.cc', 'health/cause_watch.cc', 'health/health_counters.cc', 'health/health_watch.cc',
    'health/commit_watch.cc', 'health/driver_watch.cc', 'health/view_exchange.cc', 'health/member_comparison.cc', 'health/zone_watch.cc',
    'health/peer_settings.cc', 'health/peer_vitals.cc', 'health/quorum_clock.cc', 'health/standings.cc', 'health/state_hashes.cc',
    'membership/address_book.cc', 'membership/former_members.cc', 'membership/founding.cc', 'membership/level_steps.cc',
    'membership/member_addresses.cc', 'membership/membership_commands.cc', 'membership/peer_histories.cc',
    'membership/denial_notices.cc', 'membership/mark_keeper.cc', 'membership/supersession.cc',
    'operators/operator_answers.cc', 'operators/operator_commands.cc', 'operators/question_relay.cc',
    'operators/remote_status.cc',
    'requests/backup_refusals.cc', 'requests/backup_requests.cc', 'requests/chunk_server.cc', 'requests/cluster_requests.cc',
    'requests/feed_passes.cc', 'requests/visit.cc', 'requests/visit_client.cc', 'requests/visit_log.cc', 'requests/visit_login.cc',
    'requests/visit_server.cc', 'requests/visit_tickets.cc')
cluster_member_deps = [health_dep, cluster_log_dep, cluster_dep, archive_streams_dep, raft_dep, client_dep]
cluster_member_lib = static_library('fulmar_cluster_member', cluster_member_sources,
    include_directories: lib_inc,
    dependencies: cluster_member_deps)
cluster_member_dep = declare_dependency(link_with: cluster_member_lib, include_directories: lib_inc,
    dependencies: cluster_member_deps)
