unit_groups += {'cluster_bridge': {
    'files': files('empty_snapshots_test.cc', 'snapshot_parts_test.cc'),
    'deps': [cluster_bridge_dep],
}}
