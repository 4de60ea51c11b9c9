# These files are a library of their own, so that a change of them compiles nothing else.
embedded_files = []
foreach folder, names : {
    '../examples/bank': ['bank.h', 'bank.cc', 'teller.cc', 'bank_test.cc', 'Makefile', '.gitignore'],
    '../examples/bank-java': ['Bank.java', 'Teller.java', 'BankTest.java', 'build.sh', '.gitignore'],
    '../examples/bank-python': ['bank.py', 'teller.py', 'test_bank.py', '.gitignore'],
    '../examples/bank-rust': ['Cargo.toml', 'build.rs', 'src/main.rs', 'src/bin/teller.rs', '.gitignore'],
    '../examples/feed': ['mold.h', 'flags.h', 'handler.cc', 'exchange.cc', 'feed_test.cc', 'Makefile', '.gitignore'],
    '../examples/stream': ['quote.h', 'publisher.cc', 'subscriber.cc', 'stream_test.cc', 'Makefile', '.gitignore'],
    '../examples/stream-java': ['Quote.java', 'Publisher.java', 'Subscriber.java', 'StreamTest.java', 'build.sh', '.gitignore'],
    '../examples/stream-python': ['quote.xml', 'publisher.py', 'subscriber.py', 'test_stream.py', 'Makefile', '.gitignore'],
    '../examples/stream-rust': ['Cargo.toml', 'build.rs', 'src/lib.rs', 'src/bin/publisher.rs', 'src/bin/subscriber.rs', '.gitignore'],
    'site/files': ['deploy', 'driver.conf', 'gateway-ports.txt', 'install', 'member.conf', 'member-ports.txt', 'member.toml', 'replica.conf',
        'replica.service', 'roles', 'site.toml'],
    '../../scripts/packaging': ['fulmar-backup@.service', 'fulmar-node@.service', 'fulmard@.service', 'without-iommu.conf'],
}
    foreach name : names
        embedded_files += folder / name
    endforeach
endforeach
embedded_source = custom_target('embedded', input: embedded_files, output: 'embedded.cc',
    command: [find_program('python3'), files('embed.py'), '@OUTPUT@', '@INPUT@'])
embedded_lib = static_library('fulmar_embedded', embedded_source, include_directories: root_inc, override_options: ['unity=off'])
subdir('stored')
subdir('site')
# Each unit that includes CLI11 takes long to compile, so the verbs are only two: this library and the program.
verbs_deps = [site_machine_dep, site_core_dep, stored_dep, service_view_dep, sequencer_runtime_dep, sequencer_leader_dep, driver_runtime_dep,
    cluster_file_dep, schema_file_dep, health_dep, cli11_dep, fmt_dep, json_dep]
verbs_lib = static_library('fulmar_verbs',
    'site/executable.cc', 'site/init.cc', 'site/outcome.cc', 'site/secure_status.cc', 'site/secure_verbs.cc', 'site/verbs.cc',
    'site/machine/deploy_output.cc', 'site/machine/fleets.cc', 'site/machine/verbs.cc',
    'start/child.cc', 'start/dev.cc', 'start/dev_builds.cc', 'start/dev_cluster.cc', 'start/dev_folder.cc', 'start/dev_page.cc',
    'start/json_sbe.cc', 'start/new.cc', 'start/program.cc', 'start/send.cc',
    'status/redaction.cc', 'status/report.cc', 'status/service_screen.cc', 'status/service_watch.cc', 'status/status.cc',
    'cluster/takeover.cc', 'cluster/zone_hosts.cc', 'top.cc', 'top_screen.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: verbs_deps,
    override_options: lightly_optimized)
verbs_dep = declare_dependency(link_with: verbs_lib, dependencies: verbs_deps)
fulmar_exe = executable('fulmar',
    'archive.cc', 'archive_cut.cc', 'archive_du.cc', 'archive_dump.cc', 'archive_list.cc', 'archive_ls.cc', 'archive_record.cc',
    'archive_repair.cc', 'archive_replay.cc', 'archive_replicate.cc', 'archive_session.cc', 'archive_text.cc', 'topic_verbs.cc',
    'archive_verify.cc', 'cluster.cc', 'cluster_log.cc', 'cluster_option.cc', 'command.cc', 'doctor.cc', 'errors.cc', 'fault.cc', 'history.cc',
    'host_check.cc', 'log.cc', 'loss.cc', 'main.cc', 'message_text.cc', 'messages.cc', 'metrics.cc', 'ping.cc', 'sbe.cc',
    'sbe_decode.cc', 'sbe_export.cc', 'sbe_import.cc', 'sbe_schema.cc', 'stat.cc', 'stream_options.cc', 'streams.cc', 'table.cc',
    'backup/backup.cc', 'backup/list.cc', 'backup/members.cc', 'backup/prune.cc', 'backup/reporter.cc', 'backup/restore.cc',
    'backup/restore_report.cc', 'backup/retire.cc', 'backup/run.cc', 'backup/text.cc', 'backup/verify.cc',
    'cluster/aeron_directories.cc', 'cluster/import.cc',
    'cluster/best_copy.cc', 'cluster/leader_line.cc', 'cluster/member_search.cc', 'cluster/move.cc', 'cluster/move_view.cc',
    'cluster/held_applications.cc', 'cluster/kv.cc', 'cluster/member_line.cc', 'cluster/member_options.cc',
    'cluster/member_troubles.cc', 'cluster/operator_line.cc', 'cluster/recover.cc', 'cluster/remote_line.cc', 'cluster/status.cc',
    'cluster/status_history.cc', 'cluster/survivor.cc', 'cluster/tool_client.cc', 'cluster/verify.cc',
    'sequencer/control.cc', 'sequencer/log.cc', 'sequencer/log_backup.cc', 'sequencer/log_directory.cc',
    'sequencer/log_members.cc', 'sequencer/retention.cc', 'sequencer/sequencer.cc', 'sequencer/status.cc', 'sequencer/tape.cc',
    'sequencer/tape_source.cc', 'sequencer/versions.cc',
    cpp_args: ['-DFULMAR_VERSION="' + meson.project_version() + '"'],
    include_directories: [lib_inc, root_inc],
    dependencies: [verbs_dep, stored_dep, daemon_dep, archive_client_dep, archive_runtime_dep, cluster_bridge_dep, cluster_log_dep, cluster_dep, sequencer_client_dep, sequencer_leader_dep, operator_client_dep, storage_file_dep, client_runtime_dep, driver_runtime_dep, client_dep, archive_dep, config_dep, net_dep, ring_dep, schema_file_dep, wire_dep, layout_dep, memory_map_dep, metrics_dep, pmd_glue_dep, cluster_file_dep, service_view_dep, cli11_dep, fmt_dep, json_dep],
    override_options: lightly_optimized,
    install: true)
