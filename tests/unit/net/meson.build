unit_groups += {'net': {
    'files': files('address_claim_test.cc', 'bond_test.cc', 'fault_test.cc', 'igmp_host_test.cc', 'ip_stack_groups_test.cc', 'ip_stack_rx_test.cc', 'ip_stack_shared_test.cc',
        'ip_stack_tx_test.cc', 'name_exchange_test.cc', 'neighbour_table_test.cc'),
    'deps': [net_dep],
}}
