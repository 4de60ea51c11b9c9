unit_groups += {'config': {
    'files': files('channel_test.cc', 'port_spec_test.cc', 'settings_test.cc', 'text_test.cc'),
    'deps': [settings_dep, wire_dep],
}}
# What each program can be told, by the tables that the programs themselves are built from.
unit_groups += {'settings': {
    'files': files('../settings/archive_settings_test.cc', '../settings/bypass_port_test.cc', '../settings/driver_settings_test.cc', '../settings/driver_wide_test.cc',
        '../settings/node_settings_test.cc', '../settings/runtime_test.cc'),
    'with': files('../../../apps/fulmar-archive/settings.cc', '../../../apps/fulmar-archive/topic_settings.cc',
        '../../../apps/fulmar-node/settings.cc', '../../../apps/fulmar-node/settings_checks.cc'),
    'deps': [agent_dep, archive_runtime_dep, driver_runtime_dep, node_runtime_dep, heap_memory_map_dep, packet_loop_dep, config_dep],
}}
