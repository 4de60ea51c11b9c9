unit_groups += {
    'restore': {'files': files('restorable_test.cc', 'restore_test.cc'), 'deps': [restore_dep, storage_memory_dep]},
    'export': {
        'files': files('export_test.cc'),
        'with': files('../../../apps/fulmar/stored/order_bound.cc',
            '../../../apps/fulmar/stored/order_events.cc', '../../../apps/fulmar/stored/order_export.cc',
            '../../../apps/fulmar/stored/order_formats.cc', '../../../apps/fulmar/stored/order_notes.cc', '../../../apps/fulmar/sbe_json.cc'),
        'deps': [restore_dep, sbe_dep, output_dep, fulmar_dep, json_dep, fmt_dep],
    },
}
