unit_groups += {'wire': {
    'files': files('arp_test.cc', 'ethernet_test.cc', 'frame_golden_test.cc', 'frame_test.cc', 'icmp_test.cc', 'ipv4_test.cc',
        'message_assembler_test.cc', 'udp_test.cc'),
    'deps': [wire_dep],
}}
