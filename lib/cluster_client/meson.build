# Of lib/cluster only messages, which are headers alone: a client links neither consensus nor archive.
cluster_client_deps = [connecting_dep, client_dep, config_dep, wire_dep, base_dep]
cluster_client_sources = files(
    'client.cc', 'handshake.cc', 'endpoints.cc', 'history_survey.cc',
    'ingress.cc', 'open_messages.cc', 'session.cc', 'session_wait.cc',
    'session_watch.cc', 'visit_download.cc', 'visit_link.cc', 'visit_log.cc', 'visitor.cc',
    'visitor_answers.cc', 'visitor_core.cc')
cluster_client_lib = static_library('fulmar_cluster_client', cluster_client_sources,
    include_directories: lib_inc,
    dependencies: cluster_client_deps)
cluster_client_dep = declare_dependency(link_with: cluster_client_lib, include_directories: lib_inc,
    dependencies: cluster_client_deps)
