archive_client_deps = [connecting_dep, client_dep, config_dep, wire_dep, base_dep]
archive_client_sources = files(
    'channels.cc', 'client.cc', 'client_queries.cc', 'client_recording.cc', 'client_replay.cc', 'client_storage.cc',
    'handshake.cc', 'persistent_subscription.cc', 'recording_position.cc', 'replay_merge.cc', 'request_writer.cc', 'response_replay.cc',
    'session.cc', 'texts.cc', 'client_topics.cc', 'topic_cursor.cc', 'topic_link.cc', 'topic_reading.cc', 'topic_track.cc',
    'topic_fetch.cc', 'topic_live.cc', 'topic_unconfirmed.cc', 'topic_writing.cc')
archive_client_lib = static_library('fulmar_archive_client', archive_client_sources,
    include_directories: lib_inc,
    dependencies: archive_client_deps)
archive_client_dep = declare_dependency(link_with: archive_client_lib, include_directories: lib_inc,
    dependencies: archive_client_deps)
