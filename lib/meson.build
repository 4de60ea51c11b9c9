# What clients need.
foreach module : ['fulmar', 'base', 'ring', 'sbe', 'wire', 'layout', 'port', 'config', 'observe', 'term', 'client', 'connecting',
        'archive_client', 'cluster_client', 'sequencer']
    subdir(module)
endforeach
if with_drivers
    subdir('net')
    subdir('secure')
    subdir('transport')
    subdir('agent')
endif
if with_apps
    foreach module : ['archive', 'archive_streams', 'raft', 'cluster', 'cluster_services', 'archive_server', 'cluster_log', 'health', 'cluster_member',
            'cluster_bridge', 'sequencer/state', 'sequencer/snapshots', 'sequencer/places', 'sequencer/retention', 'sequencer/leader',
            'operator_client', 'backup', 'metrics']
        subdir(module)
    endforeach
endif
