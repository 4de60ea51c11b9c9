# One line a target: <name>_fuzz.cc holds FUZZ_TARGET(<name>), corpus/<name>/ its kept inputs, and the value is
# what it links. One program replays each corpus, which is a test. With clang and -Dfuzz=true each target
# is also a libFuzzer program:
#   scripts/build fuzz
#   build-fuzz/tests/fuzz/frame_fuzz -max_total_time=60 tests/fuzz/corpus/frame
fuzz_targets = {
    'aeron_state': [cluster_bridge_dep],
    'archive_files': [archive_dep],
    'bridge': [cluster_bridge_dep],
    'cluster_snapshot': [sequencer_leader_dep, cluster_services_dep],
    'cnc_open': [layout_dep],
    'commands': [layout_dep],
    'consensus_messages': [cluster_dep],
    'counters': [observe_dep],
    'error_log': [layout_dep],
    'fault_spec': [net_dep],
    'feed': [declare_dependency(include_directories: lib_inc)],
    'fetched_run': [archive_client_dep],
    'frame': [wire_dep],
    'ip_stack': [net_dep],
    'link_messages': [secure_dep],
    'link_notice': [layout_dep],
    'log_open': [layout_dep],
    'loss_report': [layout_dep],
    'member_auth': [cluster_dep],
    'pem': [secure_dir_dep],
    'port_spec': [config_dep],
    'replay': [archive_dep, storage_memory_dep],
    'roles': [secure_dep],
    'sbe_decode': [sbe_dep],
    'sbe_walk': [sbe_dep],
    'sbe_xml': [sbe_dep],
    'sealed_port': [stand_in_dep, packet_loop_dep],
    'sidecar': [archive_dep],
    'storage_fault_spec': [storage_fault_dep],
    'time_marks': [archive_dep, storage_memory_dep],
    'toml': [toml_keys_dep],
    'topic_cursor': [archive_client_dep],
    'topic_notes': [archive_server_dep],
    'uri': [config_dep],
}

if get_option('fuzz') and cxx.get_id() != 'clang'
    error('-Dfuzz=true needs clang: libFuzzer comes with it. Run scripts/build fuzz.')
endif

replay_sources = ['replay_main.cc']
replay_deps = [quick_link_dep]
foreach name, deps : fuzz_targets
    replay_sources += name + '_fuzz.cc'
    replay_deps += deps
endforeach
replay = executable('replay_corpus', replay_sources, include_directories: root_inc, dependencies: replay_deps,
    override_options: 'optimization=0')
foreach name, deps : fuzz_targets
    test('fuzz ' + name, replay,
        args: meson.current_source_dir() / 'corpus' / name,
        suite: 'fuzz-corpus', protocol: 'exitcode', timeout: 60)
    if get_option('fuzz')
        executable(name + '_fuzz', name + '_fuzz.cc', include_directories: root_inc, dependencies: deps,
            cpp_args: '-DFULMAR_LIBFUZZER', link_args: '-fsanitize=fuzzer')
    endif
endforeach
