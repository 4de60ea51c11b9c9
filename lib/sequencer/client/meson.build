sequencer_client_sources = files(
    'attendant.cc', 'batch_sender.cc', 'end_check.cc', 'feed_live.cc', 'feed_reader.cc', 'feed_replay.cc', 'feed_spy.cc', 'follower.cc',
    'hosted_replica.cc', 'replica_snapshots.cc', 'replica_switches.cc', 'snapshot_taker.cc', 'gateway.cc', 'gateway_feed.cc',
    'gateway_guard.cc', 'gateway_signs.cc', 'gateway_start.cc', 'history_check.cc', 'history_guard.cc',
    'inbox.cc', 'locator.cc', 'member_news.cc', 'process_counters.cc', 'replica_start.cc', 'replica_writer.cc', 'snapshot_choice.cc',
    'snapshot_checker.cc', 'snapshot_download.cc', 'snapshot_upload.cc', 'source_writer.cc', 'standby_beacon.cc',
    'event_page.cc', 'hang_watch.cc', 'replica_parking.cc', 'tail_reader.cc', 'lasting_gateway.cc', 'open_requests.cc')
sequencer_client_deps = [sequencer_application_dep, cluster_client_dep, client_dep, config_dep]
sequencer_client_lib = static_library('fulmar_sequencer_client', sequencer_client_sources,
    include_directories: lib_inc,
    dependencies: sequencer_client_deps,
    build_by_default: not is_part)
sequencer_client_dep = declare_dependency(link_with: sequencer_client_lib, include_directories: lib_inc,
    dependencies: sequencer_client_deps)
