# The commit is looked up at every build, and the file changes only when it does.
client_version = vcs_tag(input: 'version.cc.in', output: 'client_version.cc',
    command: ['git', 'rev-parse', '--short=10', 'HEAD'], fallback: 'unknown')
client_sources = files(
    'client.cc', 'client_watch.cc', 'conductor.cc', 'conductor_events.cc', 'conductor_requests.cc', 'counters_reader.cc',
    'driver_link.cc', 'fragment_assembler.cc', 'handles.cc', 'heartbeat.cc', 'hosts.cc', 'image.cc', 'image_set.cc',
    'listeners.cc', 'log_mappings.cc', 'waiter.cc', 'waiter_core.cc', 'wildcard_port.cc')
# It is a library of its own, so that a commit does not recompile the whole client.
client_version_lib = static_library('fulmar_client_version', client_version,
    cpp_args: '-DFULMAR_VERSION="' + meson.project_version() + '"',
    include_directories: lib_inc)
client_deps = [term_dep, ring_dep, layout_dep, port_dep, observe_dep, config_dep]
client_lib = static_library('fulmar_client', client_sources,
    link_whole: client_version_lib,
    include_directories: lib_inc,
    dependencies: client_deps)
client_dep = declare_dependency(link_with: client_lib, include_directories: lib_inc, dependencies: client_deps)
