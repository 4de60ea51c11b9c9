# What a program links to use fulmar/sequencer.h: lib/sequencer/client with files for snapshots, and a main().
sequencer_runtime_deps = [sequencer_client_dep, client_runtime_dep, memory_map_dep, output_dep, cluster_file_dep, threads_dep]
sequencer_runtime_lib = static_library('fulmar_sequencer_runtime',
    'disk_file.cc', 'findings_json.cc', 'follow.cc', 'join.cc', 'rehearsal_flags.cc', 'replay.cc', 'snapshot_folder.cc', 'start.cc',
    'process_checker.cc', 'program_copy.cc', 'program_fork.cc', 'status_lines.cc',
    'tool_process.cc', 'build_identity.cc', 'event_file.cc', 'migration.cc',
    'connection_flags.cc', 'requester.cc', 'lasting_client.cc', 'replica_flags.cc', 'replica_program.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: [sequencer_runtime_deps, flags_dep],
    build_by_default: not is_part)
sequencer_runtime_dep = declare_dependency(link_with: sequencer_runtime_lib, include_directories: [lib_inc, root_inc],
    dependencies: sequencer_runtime_deps)
