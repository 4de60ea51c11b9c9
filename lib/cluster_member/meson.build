cluster_member_sources = files(
    'address_book.cc', 'backup_desk.cc', 'backup_health.cc', 'backup_refusals.cc', 'busy_images.cc', 'catchup_server.cc',
    'channels.cc', 'client_connects.cc', 'client_service.cc', 'client_sessions.cc', 'consensus_links.cc', 'egress.cc',
    'file_fetch.cc', 'file_server.cc', 'former_members.cc', 'founding.cc', 'hand_over.cc', 'health_counters.cc',
    'health_watch.cc', 'ingress.cc', 'level_steps.cc', 'log_appender.cc', 'log_follower.cc', 'log_publisher.cc', 'log_replay.cc',
    'log_streams.cc', 'member.cc', 'member_addresses.cc', 'member_comparison.cc', 'member_counters.cc', 'member_leading.cc',
    'member_opening.cc', 'member_operators.cc', 'member_rest.cc', 'member_snapshots.cc', 'membership_steps.cc',
    'operator_answers.cc', 'operator_commands.cc', 'operator_desk.cc', 'peer_histories.cc', 'peer_settings.cc', 'peer_vitals.cc',
    'pending_reads.cc', 'quorum_clock.cc', 'seat_desk.cc', 'snapshot_fetch.cc', 'snapshot_keeper.cc', 'snapshot_keeper_fetch.cc',
    'snapshot_keeper_purge.cc', 'standings.cc', 'state_hashes.cc', 'status_server.cc', 'subscription_group.cc', 'succession.cc',
    'supersession.cc', 'visit.cc', 'visit_chunks.cc', 'visit_guest.cc', 'visit_log.cc', 'visit_login.cc', 'visit_requests.cc',
    'visit_server.cc', 'visit_tickets.cc')
cluster_member_deps = [health_dep, cluster_log_dep, cluster_dep, archive_streams_dep, raft_dep, client_dep]
cluster_member_lib = static_library('fulmar_cluster_member', cluster_member_sources,
    include_directories: lib_inc,
    dependencies: cluster_member_deps)
cluster_member_dep = declare_dependency(link_with: cluster_member_lib, include_directories: lib_inc,
    dependencies: cluster_member_deps)
