unit_groups += {'cluster_bridge': {
    'files': files('snapshot_parts_test.cc'),
    'deps': [cluster_bridge_dep],
}}
