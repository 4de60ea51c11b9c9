# A cluster's members check logins with it too.
credentials_lib = static_library('fulmar_credentials', 'credentials.cc', include_directories: lib_inc, dependencies: [archive_dep, config_dep])
credentials_dep = declare_dependency(link_with: credentials_lib, include_directories: lib_inc, dependencies: [archive_dep, config_dep])
archive_server_sources = files(
    'channels.cc', 'control_session.cc', 'control_sessions.cc', 'counters.cc', 'event_stream.cc', 'listings.cc', 'mark_file.cc',
    'recorder.cc', 'recordings.cc', 'recordings_active.cc',
    'replayer.cc', 'replays.cc', 'replication.cc', 'replication_begin.cc', 'replications.cc', 'requests.cc', 'requests_replication.cc', 'responder.cc',
    'rights.cc', 'segment_ops.cc', 'segment_ops_poll.cc', 'server.cc', 'server_counters.cc', 'waiting_requests.cc',
    'fetches.cc', 'lasting_recording.cc', 'requests_topics.cc', 'time_lookups.cc', 'topic.cc', 'topic_notes.cc',
    'topic_answering.cc', 'topic_resends.cc', 'topic_retention.cc', 'topics.cc')
archive_server_lib = static_library('fulmar_archive_server', archive_server_sources,
    include_directories: lib_inc,
    dependencies: [credentials_dep, archive_streams_dep, archive_dep, archive_client_dep, client_dep, config_dep, observe_dep, ring_dep, base_dep, wire_dep])
archive_server_dep = declare_dependency(link_with: archive_server_lib, include_directories: lib_inc,
    dependencies: [credentials_dep, archive_streams_dep, archive_dep, archive_client_dep, client_dep, config_dep])
