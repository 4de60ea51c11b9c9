sequencer_client_sources = files(
    'replica/heartbeat_sender.cc', 'batch_sender.cc', 'end_check.cc', 'feed_live.cc', 'feed_reader.cc', 'feed_replay.cc', 'feed_spy.cc',
    'replica/follower.cc', 'replica/hosted_replica.cc', 'replica/replica_snapshots.cc', 'replica/replica_switches.cc',
    'replica/snapshot_taker.cc', 'gateway/gateway.cc', 'gateway/gateway_feed.cc', 'gateway/gateway_guard.cc',
    'gateway/gateway_trouble_counter.cc', 'gateway/gateway_start.cc', 'history_check.cc', 'history_guard.cc', 'gateway/inbox.cc',
    'locator.cc', 'member_news.cc', 'process_counters.cc', 'replica/replica_start.cc', 'replica/replica_writer.cc',
    'replica/snapshot_choice.cc', 'replica/snapshot_checker.cc', 'replica/snapshot_download.cc', 'replica/snapshot_upload.cc',
    'source_writer.cc', 'replica/standby_beacon.cc', 'replica/event_page.cc', 'replica/hang_watch.cc', 'replica/replica_parking.cc',
    'gateway/request_window.cc',
    'replica/own_member.cc', 'replica/tail_reader.cc', 'gateway/lasting_gateway.cc', 'gateway/open_requests.cc', 'gateway/inbox_reader.cc')
sequencer_client_deps = [sequencer_application_dep, cluster_client_dep, client_dep, config_dep]
sequencer_client_lib = static_library('fulmar_sequencer_client', sequencer_client_sources,
    include_directories: lib_inc,
    dependencies: sequencer_client_deps,
    build_by_default: not is_part)
sequencer_client_dep = declare_dependency(link_with: sequencer_client_lib, include_directories: lib_inc,
    dependencies: sequencer_client_deps)
